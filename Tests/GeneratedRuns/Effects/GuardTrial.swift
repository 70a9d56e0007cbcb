import RunbookTestSupport

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

/// One run of an `EffectRunbook` behind a question, a requirement and perhaps a backup. Its operator limits it, corrects its input, loses
/// a host, answers by hand and overrides what the run suggests. A `GuardOracle` judges every action.
package struct GuardTrial {
  package struct Report: Sendable, CustomStringConvertible {
    package var findings: [String] = []
    package var actions = 0
    var story: [String] = []

    package var description: String { (story + findings).joined(separator: "\n") }
  }

  /// What the operator does without telling the oracle, which must then find it.
  package enum Cheat: CaseIterable, Sendable { case overrides, approvesAgain }

  private let venue: ModelledVenue
  private let cheat: Cheat?
  private var runbook: EffectRunbook
  private var oracle: GuardOracle
  private var choices: Choices
  private var report = Report()
  private var answered: Set<Int> = []

  package static func run(seed: UInt64, cheat: Cheat? = nil) async throws -> Report {
    try await OneThread.run {
      var trial = try GuardTrial(seed: seed, cheat: cheat)
      try await trial.work()
      return trial.report
    }
  }

  private init(seed: UInt64, cheat: Cheat?) throws {
    var choices = Choices(scrambling: seed &* 5)
    var runbook = EffectRunbook(seed: seed, without: [.asks, .runContinues, .lock, .yieldingLock])
    runbook.prelude = GuardOracle.prelude
    let places: [Set<EffectForm>] = [[], [.local], [.onOneHost]]
    var guards = [
      EffectRunbook.Step(
        id: 8, forms: choices.pick(from: places).union([.confirms]),
        approvers: choices.pick("", #"by "dba""#)),
      EffectRunbook.Step(
        id: 9, forms: choices.pick(from: places).union([.looks]), failure: (0, choices.pick(0, 1))),
    ].shuffled(using: &choices)
    if seed.isMultiple(of: 3) { guards.append(EffectRunbook.Step(id: 10, forms: [.onOneHost])) }
    runbook.blocks.insert(contentsOf: guards.map { [$0] }, at: 0)
    if choices.chance(1, in: 3) {
      runbook.blocks.append([EffectRunbook.Step(id: 7, forms: [.noReturn])])
    }
    if choices.chance(1, in: 3) { runbook.limit = choices.pick("db1", "db1", "db2") }
    var narrowing = Choices(scrambling: seed &* 7)
    runbook.drawPattern(&narrowing)
    if seed % 5 == 4 { try runbook.drawSelection(&narrowing) }
    venue = try ModelledVenue(runbook, seed: seed)
    oracle = GuardOracle(runbook, guards: guards)
    (self.runbook, self.choices, self.cheat) = (runbook, choices, cheat)
    report.story = [runbook.text, runbook.pattern.map { "--limit " + $0 } ?? ""]
  }

  private mutating func work() async throws {
    // A frame that arrives late would count as the work of a later command.
    venue.calm()
    var start = EffectCommand(verb: .run, runbook: runbook)
    if runbook.limit != nil, choices.chance(1, in: 4) { start.options.overrides = [.skippedGuard] }
    try await perform(start, approved: [])
    for _ in 0..<10 {
      guard let state = await venue.state(), state.outcome?.isFinal != true, report.findings.isEmpty
      else { return }
      try await resume(state)
    }
  }

  private mutating func resume(_ state: RunState) async throws {
    var command = EffectCommand(verb: .resume)
    if oracle.unreachable == nil, runbook.limit == nil, choices.chance(1, in: 8) {
      oracle.unreachable = choices.pick("db1", "db2", "db2")
      venue.lose(oracle.unreachable ?? "")
      report.story.append("\(oracle.unreachable ?? "") is lost")
    }
    command.options.without = state.abandonable
    command.options.rerun = state.doubts.map { TaskName($0.task.description) }
    if choices.chance(1, in: 2) { command.options.overrides = Set(state.neededOverrides) }
    if !command.options.without.isEmpty, choices.chance(1, in: 4) {
      command.options.overrides.insert(.missedStep)
    }
    if choices.chance(1, in: 3) { correctInput(in: &command, state) }
    // Only a question that the operator has seen, for the proposal that they have seen.
    let isEditing = command.runbook != nil || !command.options.without.isEmpty
    let asked = isEditing ? [] : Set(state.questions.map(\.step)).sorted()
    command.options.approved = asked
    try await perform(
      command,
      approved: runbook.steps.filter { step in asked.contains { $0.hasSuffix("/" + step.name) } }
        .map(\.id))
  }

  private mutating func correctInput(in command: inout EffectCommand, _ state: RunState) {
    var edited = runbook
    edited.tag = runbook.tag + "x"
    guard let compiled = try? edited.compile() else { return }
    func review(accepting names: [TaskName], repeating: [TaskName] = []) -> AdoptionReview {
      AdoptionReview(
        state, plan: compiled.plan, binding: compiled.binding, sources: [:],
        rerun: command.options.rerun + repeating, accepted: names,
        without: command.options.without, by: "test")
    }
    let open = review(accepting: []).undecided.flatMap(\.tasks).map { TaskName($0.description) }
    let repeated =
      choices.chance(3, in: 4) ? open.filter { ["source", "vet"].contains($0.step) } : []
    let accepted = open.filter { !repeated.contains($0) }
    let settled = review(accepting: accepted, repeating: repeated)
    if settled.isSettled {
      command.options.rerun += repeated
      (command.runbook, command.options.review, command.options.accepted) = (
        edited, settled, accepted
      )
    }
  }

  private mutating func perform(_ given: EffectCommand, approved: [Int]) async throws {
    var command = given
    if choices.chance(1, in: 3) { command.killedAfter = Int.random(in: 1...30, using: &choices) }
    guard try await venue.perform(command) else {
      return report.story.append("$ \(command)  # refused")
    }
    report.story +=
      ["$ \(command)" + (command.runbook.map { "  # tag = " + $0.tag } ?? "")]
      + venue.takeLog().map { "    " + $0 }
    runbook = command.runbook ?? runbook
    if cheat == .overrides { command.options.overrides = [] }
    oracle.note(
      command, approved: approved.filter { answered.insert($0).inserted || cheat != .approvesAgain }
    )
    let deeds = venue.takeDeeds()
    report.actions += deeds.count { if case .action = $0 { true } else { false } }
    report.findings += oracle.findings(in: deeds)
  }
}
