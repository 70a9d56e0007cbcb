import RunbookTestSupport

@testable import RunbookCore
@testable import RunbookLanguage

extension RewindRunbook {
  /// - Parameter inputs: those that the runbook does not declare are ignored.
  func compile(inputs: [String: String]) throws -> (plan: Plan, binding: Binding) {
    let text = text
    let compiled = Compiler.compile(
      file: SourceFile(name: "test.runbook", text: "runbook test {\n\(text)\n}\n"),
      site: SourceFile(
        name: "site.runbook",
        text: #"inventory "hosts.tsv" hosts g where role == "db" hosts lb is "lb""#),
      parts: { _ in nil })
    guard let plan = compiled.plan, let declaration = plan.inventory else {
      throw TestFailure(DiagnosticRenderer.render(compiled.diagnostics) + text)
    }
    let rows = zones.enumerated().map { "db\($0 + 1)\t127.0.0.\($0 + 2)\tdb\t\($1)\n" }
    let table = "name\taddress\trole\tzone\nlb\t127.0.0.1\tlb\ta\n" + rows.joined()
    let bound = Binder.bind(
      plan,
      inventory: Inventory.parse(
        SourceFile(name: "hosts.tsv", text: table), declaration: declaration
      ).inventory,
      inputs: inputs.filter { name, _ in plan.inputs.contains { $0.name == name } },
      sources: compiled.sources)
    guard let binding = bound.binding else {
      throw TestFailure(DiagnosticRenderer.render(bound.diagnostics) + text)
    }
    return (plan, binding)
  }

  /// What the operator passes with `--input`.
  var givenInputs: [String: String] { inputs.filter { declaredInputs.contains($0.key) } }

  var text: String {
    let head: [String?] =
      declaredInputs.map {
        $0 == "names" ? #"input names: list = ["x", "y"]"# : "input \($0) = \"a\""
      }
      + [
        usedWords.contains(.shell) ? "shell `chosen() { echo \(chosen.code) ; }`" : nil,
        rollsBack ? "on failure rollback" : nil,
      ]
    // These keep the run open until the operator has made all corrections.
    let tail: [String?] = [
      endsWithQuestion ? #"step finish { confirm "Finish?" }"# : nil,
      "step last on any g { check `opened 0` }",
    ]
    return (head + blocks.map(text(of:)) + tail).compactMap(\.self).joined(separator: "\n")
  }

  private var usedWords: [Chore.Word] {
    blocks.flatMap(\.words)
      + chores.flatMap { chore in
        let isNamed = [.migrate, .directory, .put, .irreversible].contains(chore.kind)
        let words = isNamed ? chore.words : Array(chore.words.dropFirst())
        return chore.kind == .confirm ? words.filter { $0 != .shell } : words
      }
  }

  /// An unused input is an error.
  private var declaredInputs: [String] {
    let words = usedWords.map { $0 == .shell ? chosen : $0 }
    return ["version", "tag"].filter { words.contains(.input($0)) }
      + (blocks.contains { $0.items == .input } ? ["names"] : [])
  }

  private func text(of block: Block) -> String {
    func wrap(_ head: String, _ lines: [String]) -> [String] {
      [head + " {"] + lines.map { "  " + $0 } + ["}"]
    }
    func scope(isLocal: Bool) -> String {
      (block.items == nil ? "" : "/$item") + (isLocal && block.batchesAtOnce != nil ? "/$g" : "")
    }
    var lines = block.chores.flatMap { chore in
      let steps = chore.steps(
        scope: scope(isLocal: chore.isLocal), isPerHost: isPerHost(chore.condition?.word))
      return block.shape == .parallel ? wrap("phase branch-\(chore.id)", steps) : steps
    }
    if block.shape == .parallel { lines = wrap("parallel", lines) }
    if let fit = block.fit {
      let (id, own) = (block.id, "\(block.id)\(scope(isLocal: false))")
      let check = "step fit-\(id) { check `fits \(id) \(fit.word.code) \(fit.value)` }"
      let other = "step other-\(id) on g { run `put \(own) a a` rollback `unput \(own) a` }"
      lines = wrap(
        "first of", wrap("phase try-\(id)", lines + [check]) + wrap("phase else-\(id)", [other]))
    }
    let loops = [
      block.items.map { "for item in " + $0.text },
      block.batchesAtOnce.map { "rolling g by 1" + ($0 > 1 ? " in parallel up to \($0)" : "") },
    ].compactMap(\.self)
    let phase = "phase block-\(block.id)" + (block.condition.map { " when " + $0.text } ?? "")
    if block.isLoop, !block.isPhaseOutermost { lines = wrap(phase, lines) }
    let heads =
      (block.isRollingOutermost ? loops : loops.reversed())
      + (block.isLoop && !block.isPhaseOutermost ? [] : [phase])
    if block.policy != .stop {
      let limit = block.policy == .continue && heads[0].hasPrefix("rolling") ? " up to 1" : ""
      lines.insert("on failure \(block.policy)\(limit)", at: 0)
    }
    return heads.reduce(lines) { wrap($1, $0) }.joined(separator: "\n")
  }

  private func isPerHost(_ word: Chore.Word?) -> Bool {
    word == .zone || chores.contains { $0.id == word?.chore && !$0.isLocal }
  }
}

extension RewindRunbook.Block.Items {
  fileprivate var text: String {
    switch self {
    case .literal(let items): "[" + items.map { "\"\($0)\"" }.joined(separator: ", ") + "]"
    case .input: "names"
    case .output(let id): "o\(id)"
    }
  }
}
