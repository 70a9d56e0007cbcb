import RunbookTestSupport

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal
@testable import RunbookReport

/// A generated runbook, run once without interruptions and once with them, and what the promise says
/// of both.
package struct Trial: Sendable {
  package enum Interruptions: Sendable {
    /// The engine is killed when so many events are in the journal, once after the other.
    case kills([Int])
    /// Drawn by seed: kills, full disks, broken connections, late and doubled frames, power cuts, lost
    /// directories, a hostile host, clock jumps, and another run that wants the same locks.
    case drawn(UInt64)
  }

  /// A fault of the journal or of the hosts, or a runbook that is not the one it should be.
  package enum Fault: Sendable {
    case journal(MemoryJournal.Fault)
    case world(SimulatedWorld.Fault)
    /// What is run is another runbook than what is judged.
    case runs(GeneratedRunbook)
    case fleet(SimulatedFleet.Fault)
    /// A host that nobody ever reaches.
    case losesAHost
  }

  package var runbook: GeneratedRunbook
  package var fault: Fault?

  package init(_ runbook: GeneratedRunbook, fault: Fault? = nil) {
    self.runbook = runbook
    self.fault = fault
  }

  package struct Report: Sendable {
    package var violations: [Violation]
    package var outcome: RunOutcome?
    package var marks: [String: Set<String>]
    /// Events of the whole run.
    package var length: Int
    /// Processes that drove it.
    package var engines: Int
    /// How it ended, and what the journal has of it.
    package var state: RunState
    package var facts: [Fact]
  }

  /// Runs it on one thread, so that the same seed does the same again.
  package func run(_ interruptions: Interruptions? = nil) async throws -> Report {
    try await OneThread.run { try await drive(interruptions) }
  }

  /// What the interrupted run did wrong.
  package func violations(_ interruptions: Interruptions) async throws -> [Violation] {
    let whole = try await run()
    guard whole.violations.isEmpty else { return whole.violations }
    let broken = try await run(interruptions)
    guard broken.violations.isEmpty else { return broken.violations }
    // A reboot that its host has forgotten fails once its time is up, and the failure policy applies.
    if !Self.blockedSteps(broken.state).isEmpty, broken.outcome != nil { return [] }
    guard broken.outcome == whole.outcome, broken.marks == whole.marks else {
      return [
        Violation(
          .outcome,
          "\(Self.text(broken)); without interruptions \(Self.text(whole))")
      ]
    }
    return []
  }

  /// The steps whose preceding reboot was lost, and has failed.
  private static func blockedSteps(_ state: RunState) -> Set<String> {
    let lost = state.attempts.values.filter { isLostReboot($0, state) && state.tasks[$0.task]?.hasFailed == true }
    return Set(lost.compactMap { $0.task.step.split(separator: "before-").last.map(String.init) })
  }

  /// A reboot that timed out after its host had lost the run's directory.
  private static func isLostReboot(_ attempt: AttemptState, _ state: RunState) -> Bool {
    guard attempt.end == .stopped(timedOut: true), case .reboot? = state.index.step(attempt.task.step)?.action
    else { return false }
    return attempt.directoryID != state.hosts[attempt.task.target]?.directoryID
  }

  private static func text(_ report: Report) -> String {
    let marks = report.marks.sorted { $0.key < $1.key }
      .map { "\($0.key) \($0.value.sorted().joined(separator: " "))" }.joined(separator: ", ")
    return "\(report.outcome.map { "\($0)" } ?? "no end") with \(marks)"
  }

  // MARK: - One run

  private func drive(_ interruptions: Interruptions?) async throws -> Report {
    let (plan, binding): (Plan, Binding)
    if case .runs(let other)? = fault {
      (plan, binding) = try other.compile()
    } else {
      (plan, binding) = try runbook.compile()
    }
    var choices = Choices(seed: 0)
    if case .drawn(let seed)? = interruptions { choices = Choices(seed: seed) }
    var journalFault: MemoryJournal.Fault?
    var worldFault: SimulatedWorld.Fault?
    var fleetFault: SimulatedFleet.Fault?
    if case .journal(let fault)? = fault { journalFault = fault }
    if case .world(let fault)? = fault { worldFault = fault }
    if case .fleet(let fault)? = fault { fleetFault = fault }
    let world = SimulatedWorld(runbook, fault: worldFault)
    // A sound journal keeps its state current, which saves a replay after every kill.
    let journal =
      journalFault == nil
      ? MemoryJournal(MemoryJournal.Contents(state: RunState(plan: plan, binding: binding)))
      : MemoryJournal(fault: journalFault)
    let hasReboots = runbook.steps.contains { $0.prelude == "reboot" }
    let fleet = SimulatedFleet(
      seed: choices.next(), fault: fleetFault, answer: { world.behave($0.plain, $1) }
    ) {
      call in
      world.witness(
        call.plain, isIntended: journal.contents.intents[call.key] != nil,
        blocked: hasReboots ? journal.contents.state.map(Self.blockedSteps) ?? [] : [])
    }
    if case .losesAHost? = fault { fleet.setReachable("db2", false) }
    var simulation = Simulation(plan, binding: binding, fleet: fleet)
    simulation.journal = journal
    simulation.files = SimulatedFiles()
    simulation.answerEverything()

    var violations: [Violation] = []
    var engines = 0
    var mendings = 0
    var resumeOptions = ResumeOptions()
    var outcome: RunOutcome?
    var kills: [Int] = []
    if case .kills(let events)? = interruptions { kills = events }
    while outcome == nil, engines < 60 {
      engines += 1
      if engines > 1 { world.resume() }
      var dies = false
      switch interruptions {
      case nil: break
      case .kills:
        dies = !kills.isEmpty
        await journal.crash(at: kills.isEmpty ? nil : kills.removeFirst())
      case .drawn:
        // In the end it is left in peace.
        let isLast = engines > 40
        fleet.setAccidents(isLast ? .init() : Self.accidents(&choices))
        let length = await journal.facts.count
        let at = length + Int.random(in: 1...30, using: &choices)
        await journal.crash(at: !isLast && choices.chance(3, in: 4) ? at : nil)
        dies = choices.chance(1, in: 2)
        if choices.chance(1, in: 5) {
          simulation.clock.advance(by: Int.random(in: -3_600_000...3_600_000, using: &choices))
        }
        let others = SimulatedWorld.hosts.filter { _ in !isLast && choices.chance(1, in: 10) }
        world.compete(for: Set(others))
        if !isLast, choices.chance(1, in: 10) {
          fleet.loseDirectory(of: SimulatedWorld.hosts.randomElement(using: &choices) ?? "")
        }
      }
      fleet.setEngineDead(false)
      // Weak, because the fleet holds the journal, which holds this closure.
      let kill: @Sendable () -> Void = { [weak fleet] in fleet?.setEngineDead(true) }
      await journal.setKills(dies ? kill : nil)
      let end: DriveEnd
      do {
        end = try await simulation.drive(resumeOptions)
      } catch let error as Simulation.StateDiffers {
        violations.append(Violation(.state, error.description))
        break
      }
      let state = await simulation.state
      outcome = state.outcome
      for task in state.tasks.values where task.isUndoneBadly { world.mend(task.id) }
      // An outer rollback may have made up for a failed one. A resume would then go forward again.
      let hasToBeMended =
        state.rollbacks.values.contains(.failed) && state.tasks.values.contains(where: \.isUndoneBadly)
        && !(outcome?.isFinal ?? true)
      if hasToBeMended, mendings < 10 {
        // Somebody mends what was in the way of the rollback, and has it go on.
        mendings += 1
        outcome = nil
      }
      resumeOptions = decisions(state, world)
      switch end {
      // Somebody knows that it is the same host without the run's directory.
      case .journalFailed(.forgotten): resumeOptions.overrides.insert(.reinstalledHost)
      case .stopped(.lockHeld): violations += lockViolations(world)
      case .ended, .stopped, .journalFailed: break
      }
    }
    let state = await simulation.state
    if outcome == nil {
      let stop = state.owner.stopReason.map { "\($0)" } ?? "no reason"
      violations.append(Violation(.endless, "no end after \(engines) engines: \(stop)"))
    }
    let facts = await journal.facts
    violations += world.now.violations
    violations += judge(facts, world, fleet)
    violations += try await outputViolations(state, journal, world)
    violations += leftovers(outcome, world)
    if outcome == .rolledBack { violations += previewViolations(facts, simulation, world) }
    if outcome != nil { violations += lockViolations(world) }
    return Report(
      violations: violations, outcome: outcome,
      marks: world.now.traces, length: facts.count, engines: engines,
      state: state, facts: facts)
  }

  private static func accidents(_ choices: inout Choices) -> SimulatedFleet.Accidents {
    SimulatedFleet.Accidents(
      dropsInHundred: [0, 5, 15].randomElement(using: &choices) ?? 0,
      powerCutsInHundred: [0, 0, 30].randomElement(using: &choices) ?? 0,
      lostDirectoriesInHundred: [0, 0, 20].randomElement(using: &choices) ?? 0,
      endsDuringLooks: choices.chance(1, in: 3),
      lateInHundred: [0, 50].randomElement(using: &choices) ?? 0,
      doubledInHundred: [0, 50].randomElement(using: &choices) ?? 0,
      signalsBeforeReboot: choices.chance(1, in: 2),
      hostileHost: choices.chance(1, in: 4)
        ? SimulatedWorld.hosts.randomElement(using: &choices) : nil)
  }

  /// A person who has looked at the host says how it is.
  private func decisions(_ state: RunState, _ world: SimulatedWorld) -> ResumeOptions {
    var resumeOptions = ResumeOptions()
    let now = world.now
    for id in state.unsettled {
      let isUndone = state.tasks[id].map { $0.undo != .none } ?? false
      let task = TaskName(id.description)
      let mark = SimulatedWorld.mark(id.step, item: state.items(at: id.instance).last)
      // Accepting a rollback that was bound to fail would give the run another course.
      let isDoomed =
        isUndone && !now.mended.contains([id.step, id.host ?? "local"])
        && runbook.steps.contains { $0.isStubborn && $0.name == state.index.step(id.step)?.name }
      if !isDoomed, now.isDone(mark, id.host ?? "local", isUndone: isUndone) {
        resumeOptions.accepted.append(task)
      } else {
        resumeOptions.rerun.append(task)
      }
    }
    return resumeOptions
  }

  // MARK: - Oracles

  /// Starts and doubts against what the journal says of them.
  private func judge(
    _ facts: [Fact], _ world: SimulatedWorld, _ fleet: SimulatedFleet
  ) -> [Violation] {
    struct Series: Hashable {
      var task: TaskID
      var purpose: Attempt.Purpose
    }
    var violations: [Violation] = []
    let started = world.now.started
    var series: [AttemptKey: Series] = [:]
    var last: [TaskID: AttemptKey] = [:]
    var allowed: [Series: Int] = [:]
    var doubted: Set<AttemptKey> = []
    var ended: Set<AttemptKey> = []
    var succeeded: Set<AttemptKey> = []
    var failedOrUndone: Set<TaskID> = []
    for fact in facts {
      switch fact.event {
      case .attemptStarted(let id, let attempt):
        let one = Series(task: id, purpose: attempt.purpose)
        series[attempt.key] = one
        last[id] = attempt.key
        guard started.contains(attempt.key), !world.now.onlyApplied.contains(attempt.key) else { break }
        let left = allowed[one, default: 1]
        allowed[one] = left - 1
        if left < 1 {
          violations.append(Violation(.startedTwice, "\(id) started again, and nobody had said so"))
        }
      case .retryScheduled(let id, _, _), .taskReopened(let id, _):
        allowed[Series(task: id, purpose: .forward), default: 1] += 1
      case .rollbackTaskEnded(let id, .failed):
        allowed[Series(task: id, purpose: .rollback), default: 1] += 1
      case .taskEnded(let id, .failed), .rollbackTaskEnded(let id, _),
        .doubtSettled(let id, .accept, _):
        failedOrUndone.insert(id)
      case .scopeReopened:
        for id in failedOrUndone {
          allowed[Series(task: id, purpose: .forward)] = 1
          allowed[Series(task: id, purpose: .rollback)] = 1
        }
      case .exchangeEnded(let key, let end, _):
        if case .notStarted = end.verdict { break }
        ended.insert(key)
        if end.status == 0, series[key]?.purpose == .forward { succeeded.insert(key) }
      case .doubtSettled(let id, .rerun, _):
        guard let key = last[id], let one = series[key] else { break }
        allowed[one, default: 1] += 1
      case .doubtRaised(let id, let doubt):
        guard let key = last[id] else { break }
        doubted.insert(key)
        let canBeKnown =
          switch doubt {
          case .rebooted: !fleet.cutShort.contains(key)
          case .rebootedBeforeClaim: started.contains(key) || fleet.powerCuts == 0
          case .directoryReplaced: !fleet.lostDirectories.contains(id.host ?? "local")
          case .actionUnfinished: succeeded.contains(key)
          case .unlessHolds, .wrapperDied, .claimTorn, .unreachable, .changed, .backupLost, .edited, .outputLost, .valueLost,
            .overdue, .cancelled, .undrainsLostHost:
            true
          }
        if canBeKnown {
          violations.append(Violation(.doubt, "\(id) is in doubt for nothing (\(doubt))"))
        }
      default: break
      }
    }
    let untold = [
      (fleet.cutShort.subtracting(doubted), "was cut short by a power cut"),
      (fleet.forgotten.subtracting(doubted).subtracting(ended), "is forgotten by its host"),
    ]
    for (keys, what) in untold {
      for key in keys.sorted() {
        let task = series[key].map { "\($0.task)" } ?? key
        violations.append(Violation(.doubt, "\(task) \(what), and nobody is told"))
      }
    }
    return violations
  }

  private func outputViolations(
    _ state: RunState, _ journal: MemoryJournal, _ world: SimulatedWorld
  ) async throws -> [Violation] {
    var violations: [Violation] = []
    let restarts = world.now.restarts
    for (key, attempt) in state.attempts {
      guard let end = attempt.end, end.status != nil, !attempt.mayLackOutput else { continue }
      let name = attempt.task.step.split(separator: "/").last.map(String.init) ?? ""
      let printed = SimulatedWorld.output(name, attempt.task.host ?? "local")
      let kept = String(
        decoding: try await journal.output(of: key, .output, limit: 1 << 20), as: UTF8.self)
      if Self.isLostReboot(attempt, state), kept.isEmpty { continue }
      // The output of an earlier start is kept if it was collected before the host lost it.
      let starts = 1...restarts[key, default: 0] + 1
      if !starts.contains(where: { kept == String(repeating: printed, count: $0) }) {
        violations.append(
          Violation(.output, "\(attempt.task) printed «\(printed)», kept «\(kept)»"))
      }
    }
    // However a task came to count as done, a default must not replace what its action printed.
    for task in state.tasks.values where task.isTouched && task.outcome?.isGood ?? false {
      for output in state.index.step(task.id.step)?.outputs ?? []
      where !task.outputsSet.contains(output.name) {
        violations.append(Violation(.output, "\(task.id) is done without its \(output.name)"))
      }
    }
    return violations
  }

  private func leftovers(_ outcome: RunOutcome?, _ world: SimulatedWorld) -> [Violation] {
    let now = world.now
    var violations: [Violation] = []
    switch outcome {
    case .succeeded?:
      let missing = runbook.missing(in: now.marks)
      if !missing.isEmpty {
        let text = "it succeeded without \(missing.joined(separator: ", "))"
        violations.append(Violation(.skipped, text))
      }
    case .rolledBack?:
      let kept = Set(runbook.steps.filter(\.isKept).map(\.name))
      let left = now.traces.flatMap { host, names in
        names.subtracting(kept).map { "\($0)@\(host)" }
      }
      if !left.isEmpty {
        let text = "\(left.sorted().joined(separator: ", ")) not undone"
        violations.append(Violation(.rollback, text))
      }
    case .failed?, .cancelled?, .closed?, .rollbackFailed?, nil: return []
    }
    if !now.notApplied.isEmpty {
      let text = "not applied: \(now.notApplied.joined(separator: ", "))"
      violations.append(Violation(.apply, text))
    }
    return violations
  }

  /// When the rollback began, its preview named all that would stay, and nothing that was then left alone.
  private func previewViolations(_ facts: [Fact], _ simulation: Simulation, _ world: SimulatedWorld)
    -> [Violation]
  {
    let before = Array(facts.prefix { $0.event != .rollbackStarted(Instance("")) })
    let entries = RollbackPreview(simulation.fold(before)).entries
    let announced = entries.filter { $0.verdict == .cannotUndo }.flatMap(\.tasks)
      .map { "\($0.step.split(separator: "/").last ?? "")@\($0.host ?? "local")" }
    let left = world.now.traces.flatMap { host, names in names.map { "\($0)@\(host)" } }
    let end = simulation.fold(facts)
    let promised = entries.filter { $0.verdict == .wouldUndo }.flatMap(\.tasks)
    let wrong =
      left.filter { !announced.contains($0) }
      + promised.filter { end.tasks[$0]?.isUndoneWell != true }.map(\.description)
    return wrong.sorted().map {
      Violation(.rollback, "\($0) stays, and the preview did not say so")
    }
  }

  /// A run that is over, or that stops for another one, has given its locks back.
  private func lockViolations(_ world: SimulatedWorld) -> [Violation] {
    let locked = world.now.locked.sorted()
    return locked.isEmpty
      ? [] : [Violation(.locks, "it keeps its lock on \(locked.joined(separator: ", "))")]
  }
}

extension Trial {
  /// Takes away from the runbook what is not needed to break the same promise.
  package func smallest(
    _ interruptions: Interruptions, violating oracle: Violation.Oracle
  ) async throws -> (runbook: GeneratedRunbook, violation: Violation) {
    var best = self
    var violation =
      try await violations(interruptions).first { $0.oracle == oracle }
      ?? Violation(oracle, "not seen again")
    search: while true {
      for runbook in best.runbook.smaller {
        let trial = Trial(runbook, fault: fault)
        guard let found = try? await trial.violations(interruptions),
          let same = found.first(where: { $0.oracle == oracle })
        else { continue }
        (best, violation) = (trial, same)
        continue search
      }
      return (best.runbook, violation)
    }
  }
}
