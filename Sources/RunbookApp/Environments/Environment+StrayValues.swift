import RunbookCore
import RunbookSystem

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

  /// The same for an edit that a run is about to adopt.
  package static func strayValues(in edited: EditedRunbook, of state: RunState) -> [String] {
    guard let environment = try? of(state) else { return [] }
    let given = edited.plan.inputs.filter(edited.binding.isGiven).map { ($0.name, "") }
    // `patroni/switchover` lies two levels below the directory of all runbooks.
    let directory = state.identity.name.split(separator: "/").reduce(edited.plan.origin.file) {
      path, _ in
      Path.directory(of: path)
    }
    return environment.strayValues(
      for: edited.plan, given: Dictionary(given) { $1 }, in: directory.isEmpty ? "." : directory)
  }

  /// An input that this environment sets, and that a run has with another value which nobody has typed.
  func firstInput(unlike plan: Plan, _ binding: Binding) -> String? {
    plan.inputs.first { input in
      !binding.isOwn(input)
        && inputs[input.name].map { input.value(of: $0) != binding.inputs[input.name] } == true
    }?.name
  }

  /// A secret that this environment sets, and that a run would take from another file or command. A prompt or a variable
  /// has the operator's own value.
  func firstSecret(unlike plan: Plan) -> String? {
    let directory: String = Path.directory(of: plan.origin.file)
    return plan.allSecrets.first { secret in
      switch (secret.source, secrets[secret.name]) {
      case (_, nil), (.prompt, _), (.environment, _): false
      case (.command(let used), .command(let own)?): used.text != own.text
      case (.file(let used, let key), .file(let own, let ownKey)?):
        key != ownKey
          || used != own && Path.absolute(Path.join(directory, used)) != Path.absolute(own)
      default: true
      }
    }?.name
  }

  /// An input or secret of the plan that the two environments set differently, or that only one of them sets.
  func firstValue(of plan: Plan, unlike other: Environment) -> String? {
    let input = plan.inputs.map(\.name).filter { inputs[$0] != other.inputs[$0] }.min()
    return input
      ?? plan.allSecrets.map(\.name).first { name in
        switch (secrets[name], other.secrets[name]) {
        case (.command(let own)?, .command(let theirs)?): own.text != theirs.text
        case (let own, let theirs): own != theirs
        }
      }
  }
}
