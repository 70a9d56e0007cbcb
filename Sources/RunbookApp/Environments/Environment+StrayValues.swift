import RunbookCore

extension Environment {
  /// A warning for each value that none of its runbooks takes, if this run falls back on a value of its own. An input or a
  /// secret has then probably been renamed.
  ///
  /// - Parameter given: the inputs that have a value from the operator or from here.
  package func strayValues(for plan: Plan, given: [String: String], in directory: String)
    -> [String]
  {
    var strayInputs: Set<String> =
      plan.inputs.allSatisfy { given[$0.name] != nil } ? [] : Set(inputs.keys)
    var straySecrets: Set<String> =
      plan.allSecrets.allSatisfy { secrets[$0.name] != nil } ? [] : Set(secrets.keys)
    func isAllTaken(after plan: Plan?) -> Bool {
      strayInputs.subtract(plan?.inputs.map(\.name) ?? [])
      straySecrets.subtract(plan?.allSecrets.map(\.name) ?? [])
      return strayInputs.isEmpty && straySecrets.isEmpty
    }
    if isAllTaken(after: plan) { return [] }
    for runbook in RunbookDirectory(path: directory).startableNames where offers(runbook) {
      if isAllTaken(after: try? RunbookDirectory.load(runbook, in: directory).plan) { return [] }
    }
    return
      (strayInputs.sorted().map { "input `\($0)`" } + straySecrets.sorted().map { "secret `\($0)`" })
      .map {
        "\(name) sets the \($0), which none of its runbooks has, so this run may use a default instead: correct \(file)"
      }
  }
}
