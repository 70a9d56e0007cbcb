import RunbookTestSupport

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

/// One run of an `EffectRunbook`. An operator disturbs it, takes it to its end, and may roll it back.
package struct EffectTrial {
  package struct Report: Sendable, CustomStringConvertible {
    package var findings: [String] = []
    package var outcomes: [RunOutcome] = []
    package var omitsSteps = false
    var story: [String] = []

    package var description: String { (story + findings).joined(separator: "\n") }
  }

  private let venue: any EffectVenue
  private var runbook: EffectRunbook
  private var choices: Choices
  private var report = Report()
  private var state: RunState?
  /// The host that never answers again.
  private var lost: String?
  private var past = EffectOracle.Past()

  /// Runs on one thread, so that the same seed does the same again.
  package static func run(seed: UInt64) async throws -> Report {
    try await OneThread.run {
      var runbook = EffectRunbook(seed: seed)
      var choices = Choices(scrambling: seed &* 7)
      if seed % 5 == 4 { try runbook.drawSelection(&choices) }
      return try await run(runbook, seed: seed, at: ModelledVenue(runbook, seed: seed))
    }
  }

  package static func run(_ runbook: EffectRunbook, seed: UInt64, at venue: any EffectVenue)
    async throws -> Report
  {
    var trial = EffectTrial(venue: venue, runbook: runbook, choices: Choices(scrambling: ~seed))
    trial.report.story = [runbook.text]
    trial.report.omitsSteps = !runbook.omitted.isEmpty
    do {
      try await trial.work()
    } catch {
      trial.report.story += try venue.takeLog().prefix(30)
      trial.report.findings.append("\(error)")
    }
    return trial.report
  }

  private var isOver: Bool { state?.outcome?.isFinal == true || !report.findings.isEmpty }

  private mutating func work() async throws {
    if choices.chance(1, in: 5) { try lose() }
    var start = EffectCommand(verb: .run, runbook: runbook, agrees: choices.chance(1, in: 2))
    if !runbook.selection.isEmpty { start.options.overrides = [.skippedGuard] }
    try await perform(start, killed: lost == nil)
    if let lost, state?.owner.stopReason == .hostUnreachable([.host(lost)]), !needs(lost) {
      report.findings.append("the run has stopped for a host that it does not need")
    }
    for _ in 0..<choices.pick(1, 2, 3) where !isOver { try await move() }
    if !isOver, choices.chance(1, in: 3) { try await rollBack(killed: true) }
    try venue.calm()
    try await finish()
    guard report.findings.isEmpty, report.outcomes.last == .succeeded else { return }
    try await rollBack(killed: true)
    try await finish()
  }

  /// Whether the run has come to something that only this host can do.
  private func needs(_ host: String) -> Bool {
    let own = runbook.steps.filter {
      !$0.has(.local) && !$0.isChosen && (host == "db2" || !$0.has(.onOneHost))
    }
    let alone = runbook.steps.filter {
      host == "db2" && $0.has(.onOneHost) || $0.has(.rolling) && !$0.has(.local)
    }
    let names = (own + alone).flatMap { [$0.name, "before\($0.id)"] } + ["other"]
    let hasReached =
      state?.steps.keys.contains { step in names.contains { step.path.hasSuffix("/" + $0) } }
      == true
    return !runbook.has(.dispensable)
      && (runbook.has(.lock) || hasReached || alone.contains { $0.has(.onAny) })
  }

  private mutating func move() async throws {
    if lost == nil, choices.chance(1, in: 10) { try lose() }
    if lost == nil, choices.chance(1, in: 6) { try elect(choices.pick("db2", "db2", "db1")) }
    if choices.chance(1, in: 4) { try await perform(EffectCommand(verb: .cancel)) }
    if isOver { return }
    var command = try resumption(adopting: choices.chance(2, in: 3) ? drawEdit() : nil)
    command.agrees = command.runbook != nil || choices.chance(1, in: 2)
    if lost == nil, choices.chance(1, in: 10) {
      command.options.only = [choices.pick(from: EffectRunbook.hosts)]
    }
    try await perform(command, killed: true)
  }

  private mutating func lose() throws {
    let host = choices.pick("db1", "db1", "db2")
    lost = host
    venue.lose(host)
    report.story.append("\(host) is lost")
    try elect(host == "db1" ? "db2" : "db1")
  }

  private mutating func elect(_ host: String) throws {
    try venue.elect(host)
    past.hasWorldChanged = true
    report.story.append("\(host) leads")
  }

  private mutating func drawEdit() -> EffectRunbook {
    var edited = runbook
    let step = choices.pick(from: runbook.steps)
    if step.has(.onAny), !step.has(.value), choices.chance(1, in: 2) {
      edited.edit(step.id) { $0.forms.remove(.onAny) }
    } else if step.user != "root", choices.chance(1, in: 2) {
      edited.edit(step.id) { $0.user = "root" }
    } else {
      edited.tag = choices.pick(
        from: ["x", "y", EffectRunbook.skippingTag].filter { $0 != runbook.tag })
    }
    return edited
  }

  private mutating func rollBack(killed: Bool = false, insisting: Bool = false) async throws {
    var command = EffectCommand(verb: .rollback)
    command.options.without = [lost].compactMap(\.self)
    command.passesNoReturn = runbook.has(.noReturn) && (insisting || choices.chance(1, in: 2))
    try await perform(command, killed: killed)
  }

  /// Resumes until the run is over. An `apply` that keeps failing gets its rights, and a dead end is rolled back.
  private mutating func finish() async throws {
    for round in 0..<16 where !isOver {
      guard let state else { break }
      if state.isDeadEnd || round >= 10 && round.isMultiple(of: 2) {
        // A run may be unable to go forward, but only if it has lost a value or the one host of a step.
        let hasLostMeans = lost != nil && (state.lacksOnlyLostValues || runbook.has(.onOneHost))
        if !state.isDeadEnd, state.rollbacks.isEmpty, !hasLostMeans { break }
        try await rollBack(insisting: true)
        continue
      }
      // The user of a step that has been rolled back can't be changed.
      if round == 6 { try venue.grantRights() }
      var edited = runbook
      for step in runbook.steps where step.has(.applyNeedsRoot) && step.isApplied {
        edited.edit(step.id) { $0.user = "root" }
      }
      // An action that `unless` skips can't make its checks hold.
      if round > 2, edited.tag == EffectRunbook.skippingTag { edited.tag = "x" }
      var command = try resumption(
        adopting: round > 0 && edited.text != runbook.text ? edited : nil)
      command.agrees = true
      command.options.skippedRollbacks += state.tasks { round > 2 && cannotBeUndone($0, in: state) }
        .map { TaskName($0.id.description) }
      if round > 3 {
        command.options.overrides.formUnion(Safeguard.ofOneCommand.union([.missedStep]))
      }
      try await perform(command)
    }
    if !isOver { report.findings.append("the run does not end") }
  }

  private func cannotBeUndone(_ task: TaskState, in state: RunState) -> Bool {
    guard let step = runbook.steps.first(where: { task.id.step.hasSuffix("/" + $0.name) }) else {
      return false
    }
    // A temporary change that a rollback makes again may be halted by its `unless`.
    if state.reinstated.contains(task.id), task.outcome == .failed(.unfinished) { return true }
    switch task.undo {
    // A secret output that can't be read again keeps its rollback from starting.
    case .ended(.failed(.notStarted)): return step.has(.secretOutput)
    default: return false
    }
  }

  /// A task in doubt runs again, or stays as it is if its rollback lacks a value. The operator vouches for it only
  /// if `unless` keeps it from printing its output again. An edit that the engine refuses is dropped.
  private mutating func resumption(adopting edited: EffectRunbook?) throws -> EffectCommand {
    var plain = EffectCommand(verb: .resume)
    guard let state else { return plain }
    plain.options.without = [lost].compactMap(\.self)
    for (id, doubt) in state.doubts.sorted(by: { $0.task.description < $1.task.description }) {
      let name = TaskName(id.description)
      switch doubt {
      case .valueLost: plain.options.skippedRollbacks.append(name)
      case .outputLost:
        plain.options.accepted.append(name)
        past.vouched.formUnion(runbook.steps.filter { id.step.hasSuffix("/" + $0.name) }.map(\.id))
      default: plain.options.rerun.append(name)
      }
    }
    plain.options.rerun += state.leftOutByResume.filter {
      state.tasks[$0]?.outcome == .failed(.unfinished) || choices.chance(1, in: 4)
    }
    .map { TaskName($0.description) }
    guard let edited, let compiled = try? edited.compile(venue.setting) else { return plain }
    var command = plain
    func review() -> AdoptionReview {
      AdoptionReview(
        state, plan: compiled.plan, binding: compiled.binding, sources: [:],
        rerun: command.options.rerun,
        accepted: command.options.accepted, without: command.options.without, by: "test")
    }
    let first = review()
    for open in first.undecided {
      let names = open.tasks.map { TaskName($0.description) }
      if choices.chance(1, in: 2) {
        command.options.accepted += names
      } else {
        command.options.rerun += names
      }
    }
    (command.runbook, command.options.review) = (edited, first.undecided.isEmpty ? first : review())
    if command.options.review?.isSettled == true { return command }
    report.story.append("an edit is refused: \(command.options.review?.problems ?? [])")
    return plain
  }

  /// - Parameter killed: half of these commands are.
  private mutating func perform(_ given: EffectCommand, killed: Bool = false) async throws {
    var command = given
    if killed, choices.chance(1, in: 2) {
      command.killedAfter = Int.random(in: 0...40, using: &choices)
    }
    guard try await venue.perform(command) else {
      return report.story.append("$ \(command)  # refused")
    }
    if let edited = command.runbook {
      let old = runbook.text.split(separator: "\n")
      report.story += edited.text.split(separator: "\n").filter { !old.contains($0) }.map {
        "edit: \($0)"
      }
      runbook = edited
      past.hasWorldChanged = true
      if edited.tag == EffectRunbook.skippingTag { past.mayHaveSkipped = true }
    }
    let skipped = command.options.skippedRollbacks.map(\.description)
    past.skipped.formUnion(
      state?.tasks.keys.filter { skipped.contains($0.description) }.map(\.step) ?? [])
    state = try await venue.state()
    report.story +=
      try ["$ \(command)"]
      + (venue.takeLog() + ["→ \(state.map(Self.end) ?? "")"]).map { "    " + $0 }
    if let state, runbook.has(.orFailure),
      state.outcome.map({ !$0.isFinal }) ?? (state.owner.stopReason?.isSetback == true)
    {
      past.isLimited = state.owner.only != nil
      report.findings += EffectOracle(runbook, try venue.aftermath(), state, past).afterSetback
    }
    guard let state, let outcome = state.outcome, outcome.isFinal else { return }
    past.doubted = state.attempts.values.filter(\.wasInDoubt).map(\.task)
    past.troubled = state.attempts.values.filter {
      $0.attempt.purpose == .forward && ($0.attempt.number > 1 || $0.end?.verdict != .complete)
    }.map(\.task)
    let oracle = EffectOracle(runbook, try venue.aftermath(), state, past)
    report.outcomes.append(outcome)
    report.findings += outcome == .succeeded ? oracle.afterSuccess : oracle.afterRollback
  }

  private static func end(of state: RunState) -> String {
    let failures = state.tasks { $0.hasFailed || $0.isUndoneBadly }
      .map { "\($0.id) \($0.isUndoneBadly ? "undo \($0.undo)" : "\($0.phase)")" }
    let steps = state.steps.compactMap { step, known in known.failure.map { "\(step.path) \($0)" } }
    let how = state.outcome.map { "\($0)" } ?? state.owner.stopReason.map { "\($0)" } ?? "killed"
    return ([how] + (failures + steps + state.doubts.map { "\($0) \($1)" }).sorted()).joined(
      separator: "; "
    )
    .replacing(/Runbook\w+\.\w+\./, with: "")
  }
}
