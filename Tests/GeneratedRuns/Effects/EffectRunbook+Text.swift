/// The runbook as text. Its code is `VERB STEP WORD`, which `ModelledHosts` executes.
extension EffectRunbook {
  static let items = ["a", "b"]

  /// What stands between the braces of `runbook test { … }`.
  var body: String {
    var lines = [
      "input tag = \"\(tag)\"",
      "hosts g\(isDispensable ? " dispensable" : "") where role == \"db\"",
    ]
    if rollsBack { lines.append("on failure rollback") }
    if steps.contains(where: { $0.has(.readsLeader) }) {
      lines.append("step find on any g { output leader from `leader 0` lasting }")
    }
    // The last step keeps the run open until the operator is done with it.
    return (lines + blocks.map(text) + ["step last on any g { check `open 0 $tag` }"]).joined(
      separator: "\n")
  }

  private func text(of block: [Step]) -> String {
    let first = block[0]
    var text = block.map(\.text).joined(separator: "\n")
    func wrap(_ head: String, _ last: String = "") {
      text = "\(head) {\n  " + (text + last).replacing("\n", with: "\n  ") + "\n}"
    }
    if first.has(.parallel) { wrap("parallel") }
    if first.has(.rollsBack) { text = "on failure rollback\n" + text }
    if first.has(.continues) { text = "on failure continue\n" + text }
    wrap("phase p\(first.id)", first.has(.phaseApply) ? "\napply `reload \(first.id)`" : "")
    if first.has(.firstOf) {
      wrap("first of", "\nphase q\(first.id) { step other on g { check `instead \(first.id)` } }")
    }
    if first.has(.items) { wrap("for item in \(Self.items)") }
    if first.has(.rolling) { wrap("rolling g by 1") }
    if first.has(.parallelBatches) { wrap("rolling g by 1 in parallel up to 2") }
    return text
  }
}

extension EffectRunbook.Step {
  fileprivate var text: String {
    let object = makesItsOwnName ? "$o\(id)" : "$tag"
    let leader = has(.readsLeader) ? " $leader" : ""
    let parts: [String?] = [
      has(.unless) ? "unless `has \(id) \(makesItsOwnName ? "any" : "$tag")`" : nil,
      has(.file)
        ? "write \"/\(id)\(has(.items) ? "$item" : "")\" { content \"$tag\(leader)\" }"
        : "run `make \(id) \(makesItsOwnName ? "new" : "$tag")\(leader)`",
      has(.stepApply) ? "apply `reload \(id)`" : nil,
      has(.printedOutput) ? "output o\(id)" : nil,
      has(.fetchedOutput) ? "output o\(id) from `newest \(id)`" : nil,
      has(.check) ? "check `healthy \(id)`" : nil,
      has(.within) ? "check `healthy \(id)` within 2s every 1s" : nil,
      rollback(of: object), has(.retry) ? "retry 2" : nil,
      has(.rerunIfInterrupted) ? "if interrupted rerun" : nil, user.map { "as \"\($0)\"" },
    ]
    return
      "step \(name) on \(has(.onAny) ? "any " : "")g { \(parts.compactMap(\.self).joined(separator: " ")) }"
  }

  private func rollback(of object: String) -> String? {
    if has(.noRollback) { return "no rollback \"a test\"" }
    let head = has(.atEnd) ? "rollback at end" : "rollback"
    if has(.file) { return has(.atEnd) ? head : nil }
    let code =
      has(.partialRollback) ? "`keep \(id) \(object) $reprise_partly`" : "`drop \(id) \(object)`"
    return has(.rollbackCheck)
      ? "\(head) { run \(code) check not `has \(id) \(object)` }" : "\(head) \(code)"
  }
}
