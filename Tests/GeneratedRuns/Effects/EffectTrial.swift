import RunbookTestSupport

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

/// One run of an `EffectRunbook`. An operator disturbs it, takes it to its end, and may roll it back.
package struct EffectTrial {
  package struct Report: Sendable, CustomStringConvertible {
    package var findings: [String] = []
    package var outcomes: [RunOutcome] = []
    var story: [String] = []

    package var description: String { (story + findings).joined(separator: "\n") }
  }

  private enum Verb { case resume, rollback, cancel }

  private var runbook: EffectRunbook
  private var choices: Choices
  private let hosts: ModelledHosts
  private var simulation: Simulation
  private var report = Report()
  /// The host that never answers again.
  private var lost: String?

  /// Runs on one thread, so that the same seed does the same again.
  package static func run(seed: UInt64) async throws -> Report {
    try await OneThread.run {
      var trial = try EffectTrial(seed: seed)
      try await trial.work()
      return trial.report
    }
  }

  private init(seed: UInt64) throws {
    runbook = EffectRunbook(seed: seed)
    choices = Choices(scrambling: ~seed)
    let hosts = ModelledHosts(runbook)
    self.hosts = hosts
    let accidents = SimulatedFleet.Accidents(
      dropsInHundred: choices.pick(0, 0, 8), powerCutsInHundred: 40)
    let fleet = SimulatedFleet(
      seed: seed, accidents: accidents, answer: { call, _ in hosts.run(call) })
    simulation = try Simulation(runbook.body, hosts: 2, fleet: fleet)
    simulation.journal = MemoryJournal(
      MemoryJournal.Contents(state: RunState(plan: simulation.plan, binding: simulation.binding)))
    simulation.options.reconnectFor = 2000
    report.story = [runbook.body]
  }

  private mutating func work() async throws {
    if choices.chance(1, in: 5) { lose() }
    let first = try await perform(.resume, killed: choices.chance(1, in: 2))
    let reached = await simulation.state.steps.keys.compactMap {
      $0.path.split(separator: "/").last
    }
    let onAllHosts = runbook.steps.filter { !$0.has(.onAny) }.map(\.name) + ["other"]
    let needsLostHost =
      !runbook.isDispensable && reached.contains { onAllHosts.contains(String($0)) }
    if case .stopped(.hostUnreachable(let hosts))? = first, hosts.map(\.name) == [lost],
      !needsLostHost
    {
      report.findings.append("the run has stopped for a host that it does not need")
    }
    for _ in 0..<choices.pick(1, 2, 3) where await !isOver {
      if lost == nil, choices.chance(1, in: 10) { lose() }
      if choices.chance(1, in: 4) { try await perform(.cancel) }
      try await perform(
        .resume, edited: choices.chance(2, in: 3) ? drawEdit() : nil,
        killed: choices.chance(1, in: 2))
    }
    if await !isOver, choices.chance(1, in: 3) {
      try await perform(.rollback, killed: choices.chance(1, in: 2))
    }
    hosts.world.withLock { $0.isOpen = true }
    try await finish()
    guard report.findings.isEmpty, report.outcomes.last == .succeeded else { return }
    try await perform(.rollback, killed: choices.chance(1, in: 2))
    try await finish()
  }

  private var isOver: Bool {
    get async { await simulation.state.outcome?.isFinal == true || !report.findings.isEmpty }
  }

  private mutating func lose() {
    let host = choices.pick("db1", "db1", "db2")
    lost = host
    simulation.fleet.setReachable(host, false)
    hosts.world.withLock { $0.leader = host == "db1" ? "db2" : "db1" }
    report.story.append("\(host) is lost")
  }

  private mutating func drawEdit() -> EffectRunbook {
    var edited = runbook
    let step = choices.pick(from: runbook.steps)
    if step.has(.onAny), choices.chance(1, in: 2) {
      edited.edit(step.id) { $0.forms.remove(.onAny) }
    } else if step.user != "root", choices.chance(1, in: 2) {
      edited.edit(step.id) { $0.user = "root" }
    } else {
      edited.tag = choices.pick(from: ["x", "y", "z"].filter { $0 != runbook.tag })
    }
    return edited
  }

  /// Resumes until the run is over. An `apply` that keeps failing gets its rights, and a dead end is rolled back.
  private mutating func finish() async throws {
    simulation.fleet.setAccidents(.init())
    for round in 0..<14 where await !isOver {
      let state = await simulation.state
      var edited = runbook
      for step in runbook.steps where step.has(.applyNeedsRoot) && step.isApplied {
        edited.edit(step.id) { $0.user = "root" }
      }
      let isStuck =
        state.isDeadEnd || round >= 9 && !state.rollbacks.isEmpty && round.isMultiple(of: 2)
      let needsRights = round > 0 && edited.body != runbook.body
      if isStuck {
        try await perform(.rollback)
      } else {
        try await perform(.resume, edited: needsRights ? edited : nil)
      }
    }
    if await !isOver { report.findings.append("the run does not end") }
  }

  /// Nil if the command was refused.
  @discardableResult
  private mutating func perform(_ verb: Verb, edited: EffectRunbook? = nil, killed: Bool = false)
    async throws
    -> DriveEnd?
  {
    let state = await simulation.state
    let opener = RunOpening.Opener(
      process: 1, epoch: state.owner.epoch + 1, operator: "test", now: simulation.clock.now())
    let without = state.description == nil ? [] : [lost].compactMap(\.self)
    var options = try options(in: state, adopting: edited, without: without)
    if options.review?.isSettled == false {
      options = try self.options(in: state, adopting: nil, without: without)
    }
    let opening: RunOpening? =
      switch verb {
      case .resume where state.description == nil:
        RunOpening(
          beginning: RunDescription(
            id: "sim", runbook: "test", title: nil, operator: "test", machine: "here",
            leavesNotes: true),
          plan: state.plan, binding: state.binding, by: opener)
      case .resume: try? RunOpening(resuming: state, options, by: opener)
      case .rollback: try? RunOpening(rollingBack: state, without: without, by: opener)
      case .cancel: try? RunOpening(cancelling: state, by: opener)
      }
    guard let opening else { return nil }
    if let edited, options.review != nil {
      let old = runbook.body.split(separator: "\n")
      report.story += edited.body.split(separator: "\n").filter { !old.contains($0) }.map {
        "edit: \($0)"
      }
      runbook = edited
      hosts.world.withLock { $0.runbook = edited }
    }
    report.story.append(
      verb == .resume
        ? "$ resume accept \(options.accepted) rerun \(options.rerun) skip \(options.skippedRollbacks)"
        : "$ \(verb)")
    return try await drive(
      opening, killedAfter: killed ? Int.random(in: 0...40, using: &choices) : nil)
  }

  /// Nobody vouches for a task in doubt: it runs again, or stays as it is if its rollback lacks a value.
  private mutating func options(
    in state: RunState, adopting edited: EffectRunbook?, without: [String]
  ) throws
    -> ResumeOptions
  {
    var options = ResumeOptions()
    options.without = without
    for (id, doubt) in state.doubts.sorted(by: { $0.task.description < $1.task.description }) {
      let name = TaskName(id.description)
      if let step = runbook.steps.first(where: { id.step.hasSuffix("/" + $0.name) }) {
        hosts.noteDoubt(about: step, on: id.host ?? "")
      }
      if doubt == .valueLost {
        options.skippedRollbacks.append(name)
      } else {
        options.rerun.append(name)
      }
    }
    guard let edited else { return options }
    let compiled = try TestRunbook(edited.body, hosts: 2)
    func review() -> AdoptionReview {
      AdoptionReview(
        state, plan: compiled.plan, binding: compiled.binding, sources: [:], rerun: options.rerun,
        accepted: options.accepted, without: without, by: "test")
    }
    for open in review().undecided {
      let names = open.tasks.map { TaskName($0.description) }
      if choices.chance(1, in: 2) { options.accepted += names } else { options.rerun += names }
    }
    options.review = review()
    return options
  }

  private mutating func drive(_ opening: RunOpening, killedAfter: Int?) async throws -> DriveEnd {
    let (journal, fleet) = (simulation.journal, simulation.fleet)
    await journal.crash(
      at: killedAfter.map { journal.contents.facts.count + opening.facts.count + $0 })
    await journal.setKills { fleet.setEngineDead(true) }
    fleet.setEngineDead(false)
    let end = try await simulation.drive(opening)
    await journal.crash(at: nil)
    let world = hosts.world.withLock { world in
      defer { world.log = [] }
      return world
    }
    let state = await simulation.state
    report.story +=
      world.log.map { "    " + $0 } + [
        "    → \(state.outcome.map { "\($0)" } ?? "\(end)".prefix(60) + "")"
      ]
    if let outcome = state.outcome, outcome.isFinal {
      let oracle = EffectOracle(world, state)
      report.outcomes.append(outcome)
      report.findings += outcome == .succeeded ? oracle.afterSuccess : oracle.afterRollback
    }
    return end
  }
}
