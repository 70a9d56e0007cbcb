import RunbookTestSupport

@testable import RunbookCore
@testable import RunbookLanguage

/// The parts of an `EffectRunbook`'s site that depend on where it runs.
package struct EffectSetting: Sendable {
  /// Defines the verbs. Modelled hosts need none.
  var shell: String?
  /// Where the steps write their files.
  var directory = ""
  var ports = [22, 22]
  /// The simulated clock jumps to each timer, and would pass a short one before a question is answered.
  var timeout = "2m"

  package init() {}

  package init(shell: String, directory: String, ports: [Int]) {
    self.shell = shell
    self.directory = directory
    self.ports = ports
    timeout = "5s"
  }
}

/// The runbook as files. Its code is `VERB STEP WORD…`, which the venue's hosts execute.
extension EffectRunbook {
  package static let name = "effects"

  /// The texts by their file names.
  package func files(_ setting: EffectSetting) -> [String: String] {
    var files = [
      "\(Self.name).runbook": "runbook \(Self.name) {\n\(body(setting))\n}\n",
      "site.runbook": """
      inventory "hosts.tsv"
      secret token from env "TOKEN"
      \(setting.shell.map { "shell ```\n\($0)\n```" } ?? "")

      """,
      "hosts.tsv": "name\taddress\tport\trole\n"
        + zip(Self.hosts, setting.ports).map { "\($0)\t127.0.0.1\t\($1)\tdb\n" }.joined()
        + (has(.delegated) ? "lb\t127.0.0.1\t22\tlb\n" : "")
        + (has(.twoDelegates) ? "lb2\t127.0.0.1\t22\tlb\n" : ""),
    ]
    for step in steps where step.has(.inPart) {
      files["parts/u\(step.id).runbook"] = step.part(setting)
    }
    return files
  }

  package func compile(_ setting: EffectSetting = .init()) throws -> RunState {
    let files = files(setting)
    func file(_ name: String) -> SourceFile { SourceFile(name: name, text: files[name] ?? "") }
    let compiled = Compiler.compile(
      file: file("\(Self.name).runbook"), site: file("site.runbook"),
      parts: { file("parts/\($0).runbook") })
    guard let plan = compiled.plan, let declaration = plan.inventory else {
      throw TestFailure(DiagnosticRenderer.render(compiled.diagnostics))
    }
    let inventory = Inventory.parse(file("hosts.tsv"), declaration: declaration).inventory
    let bound = Binder.bind(plan, inventory: inventory, inputs: [:], sources: compiled.sources)
    guard let binding = bound.binding else {
      throw TestFailure(DiagnosticRenderer.render(bound.diagnostics))
    }
    let only = try (pattern ?? limit).map {
      try RunState(plan: plan, binding: binding).hosts(named: [$0])
    }
    return RunState(
      plan: plan, binding: try (only.map(binding.limited) ?? binding).selecting(selection, of: plan)
    )
  }

  /// The runbook and its parts, for a person.
  var text: String {
    (selection.arguments + [body(.init())]
      + steps.filter { $0.has(.inPart) }.map { $0.part(.init()) }).joined(
        separator: "\n")
  }

  private func body(_ setting: EffectSetting) -> String {
    let needsLeader = has(.readsLeader) || has(.onLeader) || has(.onFiltered)
    let head: [String?] = [
      "input tag = \"\(tag)\"",
      "hosts g\(has(.dispensable) ? " dispensable" : "") where role == \"db\"",
      steps.contains { $0.delegateGroup == "lb" } ? "hosts lb is \"lb\"" : nil,
      has(.twoDelegates) ? "hosts lbs where role == \"lb\"" : nil,
      has(.runRollsBack) ? "on failure rollback" : nil,
      has(.runContinues) ? "on failure continue" : nil,
      has(.lock)
        ? "lock \"cluster\(setting.directory)\" on g\(has(.yieldingLock) ? " yielding" : "")" : nil,
      needsLeader ? "step find on any g { output leader from `leader 0` lasting }" : nil,
      prelude,
    ]
    // The last step keeps the run open until the operator is done with it.
    let last = "step last on any g { check `opened 0 $tag` }"
    return
      (head.compactMap(\.self) + steps.compactMap(\.declaration)
      + blocks.map { text(of: $0, setting) } + [last])
      .joined(separator: "\n")
  }

  private func text(of block: [Step], _ setting: EffectSetting) -> String {
    let first = block[0]
    var text = block.map { step in
      let after = step.has(.after) && step.id != first.id ? " after \(first.statementName)" : ""
      return step.has(.inPart) ? step.use + after : step.text(setting, after: after)
    }.joined(separator: "\n")
    func wrap(_ head: String, _ last: String = "") {
      text = "\(head) {\n  " + (text + last).replacing("\n", with: "\n  ") + "\n}"
    }
    func prefix(_ line: String?) { if let line { text = line + "\n" + text } }
    if first.has(.parallel) { wrap("parallel") }
    for step in block where !step.has(.inPart) { prefix(step.reading) }
    if first.has(.rollsBack) { prefix("on failure rollback") }
    if first.has(.continues) { prefix("on failure continue") }
    wrap(
      "phase p\(first.id)" + (first.has(.phaseWhen) ? Step.condition : ""),
      first.has(.phaseApply) ? "\napply `reload \(first.id)`" : "")
    if first.has(.firstOf) {
      wrap("first of", "\nphase q\(first.id) { step other on g { check `instead \(first.id)` } }")
    }
    if first.has(.loopContinues) { prefix("on failure continue") }
    if first.has(.items) { wrap("for item in \(Self.items)") }
    if first.has(.mayFail) { prefix("on failure continue up to 1") }
    if first.has(.mayFailShare) { prefix("on failure continue up to 50%") }
    if first.has(.rolling) {
      wrap(
        "rolling g by 1" + (first.has(.batchSizes) ? ", 50%" : "")
          + (first.has(.parallelBatches) ? " in parallel up to 2" : ""))
    }
    return text
  }
}
