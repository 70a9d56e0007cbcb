import RunbookTestSupport
import Synchronization
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("Outcomes that can't be known, and people who decide")
struct DoubtTests {
  /// Kills the engine and reboots the host while `long` runs, then resumes.
  private func interrupted(
    with clauses: String = "", checkStatus: Int = 1
  ) async throws -> (Simulation, SimulatedFleet, DriveEnd) {
    let runbook = """
      step long on db { run `long` \(clauses) no rollback "a test" }
      step after on db { run `after` no rollback "a test" }
      """
    let fleet = SimulatedFleet { _, script, before in
      if script == "long" {
        return SimulatedFleet.Result(output: "abcd", looks: before == 0 ? 100 : 0)
      }
      return SimulatedFleet.Result(status: script == "look" ? checkStatus : 0)
    }
    let simulation = try Simulation(runbook, hosts: 1, fleet: fleet)
    await simulation.journal.crash(at: 6)
    _ = try await simulation.drive()
    #expect(fleet.started["long@db1"] == 1)
    fleet.powerCut("db1")
    await simulation.journal.crash(at: nil)
    return (simulation, fleet, try await simulation.drive())
  }

  @Test func aRebootInMidActionLeavesTheTaskInDoubtUntilItIsAccepted() async throws {
    let (simulation, fleet, end) = try await interrupted()
    #expect(end == .stopped(.inDoubt))
    #expect(fleet.started["long@db1"] == 1)
    #expect(await simulation.state.unsettled.map(\.description) == ["long@db1"])
    var resumeOptions = ResumeOptions()
    resumeOptions.accepted = [TaskName("long@db1")]
    #expect(try await simulation.drive(resumeOptions) == .ended(.succeeded))
    #expect(fleet.started["long@db1"] == 1)
    #expect(fleet.started["after@db1"] == 1)
  }

  @Test func aTaskInDoubtStartsAgainOnlyWhenTheOperatorSaysRerun() async throws {
    let (simulation, fleet, _) = try await interrupted()
    #expect(try await simulation.drive() == .stopped(.inDoubt))
    #expect(fleet.started["long@db1"] == 1)
    var resumeOptions = ResumeOptions()
    resumeOptions.rerun = [TaskName("long")]
    #expect(try await simulation.drive(resumeOptions) == .ended(.succeeded))
    #expect(fleet.started["long@db1"] == 2)
  }

  @Test func aDecisionForOneHostOverridesTheDecisionForItsStep() async throws {
    let (simulation, fleet, _) = try await interrupted()
    var resumeOptions = ResumeOptions()
    resumeOptions.accepted = [TaskName("long@db1")]
    resumeOptions.rerun = [TaskName("long@db1")]
    let refused = resumeOptions
    await #expect(throws: ResumeProblem.contradiction(TaskID("long", host: "db1"))) {
      try await simulation.drive(refused)
    }
    resumeOptions.rerun = [TaskName("long")]
    #expect(try await simulation.drive(resumeOptions) == .ended(.succeeded))
    #expect(fleet.started["long@db1"] == 1)
  }

  @Test func aCheckThatDoesNotHoldLeavesTheDoubt() async throws {
    let (_, fleet, end) = try await interrupted(with: "check `look`")
    #expect(end == .stopped(.inDoubt))
    #expect(fleet.started["long@db1"] == 1)
  }

  /// The host knows how far the action came, so a person's answer would change nothing.
  @Test(arguments: [
    ("conf", #"step conf on db { write "/a" { content "a" } }"#),
    ("work/apply", #"phase work { step conf on db { write "/a" { content "a" } } apply `load` }"#),
  ])
  func aWriteOrApplyInDoubtIsRolledBackWithoutAsking(_ step: String, _ runbook: String) async throws
  {
    let fleet = SimulatedFleet { _, _, before in
      SimulatedFleet.Result(output: "abcd", looks: before == 0 ? 100 : 0)
    }
    let simulation = try Simulation(runbook, hosts: 1, fleet: fleet)
    // The engine dies with the first output of that step.
    await simulation.journal.setWatch { contents, _ in
      let sinceStart = contents.facts.drop {
        if case .attemptStarted(let id, _) = $0.event { id.step != step } else { true }
      }
      return !sinceStart.contains { if case .outputReceived = $0.event { true } else { false } }
    }
    _ = try await simulation.drive()
    fleet.powerCut("db1")
    await simulation.journal.setWatch(nil)
    #expect(try await simulation.rollBack() == .ended(.rolledBack))
    #expect(await simulation.state.attempts.values.filter(\.wasInDoubt).map(\.task.step) == [step])
  }

  @Test func aRerunOfATaskThatIsNotInDoubtIsRefused() async throws {
    let (simulation, _, _) = try await interrupted()
    var resumeOptions = ResumeOptions()
    resumeOptions.rerun = [TaskName("after")]
    await #expect(throws: ResumeProblem.self) { try await simulation.drive(resumeOptions) }
  }

  @Test func ifInterruptedRerunRestartsTheActionWithoutAsking() async throws {
    let (_, fleet, end) = try await interrupted(with: "if interrupted rerun")
    #expect(end == .ended(.succeeded))
    #expect(fleet.started["long@db1"] == 2)
  }

  /// An overdue action could not be ended: a second one would run beside it.
  @Test(arguments: [Doubt.wrapperDied, .overdue])
  func ifInterruptedRerunDoesNotRestartAnActionThatMayStillRun(_ doubt: Doubt) throws {
    let runbook = try TestRunbook(
      #"step long { run `long` no rollback "a test" if interrupted rerun }"#, hosts: 1)
    let now = Timestamp(milliseconds: 1)
    var state = RunOpening(
      beginning: RunDescription(
        id: "sim", runbook: "test", title: nil, operator: "test", machine: "here"),
      plan: runbook.plan, binding: runbook.binding,
      by: RunOpening.Opener(process: 1, epoch: 1, operator: "test", now: now)
    ).state
    func starts(after event: Event) -> Bool {
      state.apply(Fact(time: now, event: event))
      return Scheduler.advance(&state, at: now).facts.contains {
        if case .attemptStarted = $0.event { true } else { false }
      }
    }
    #expect(
      starts(after: .hostGreeted(host: .local, bootID: "1", directoryID: "1", freeBytes: 1 << 30)))
    #expect(starts(after: .doubtRaised(TaskID("long"), doubt)) == (doubt == .wrapperDied))
  }

  /// This also holds after two kills: one during the step's check, one while the host was asked.
  @Test(arguments: [Attempt.Purpose.forward, .rollback])
  func anOverdueActionIsLookedForOnItsHostBeforeARerun(_ purpose: Attempt.Purpose) throws {
    let runbook = try TestRunbook(
      "step long { run `long` check `look` rollback { run `undo` check `look` } }", hosts: 1)
    let now = Timestamp(milliseconds: 1)
    func opener(_ epoch: Int) -> RunOpening.Opener {
      RunOpening.Opener(process: 1, epoch: epoch, operator: "test", now: now)
    }
    var state = RunOpening(
      beginning: RunDescription(
        id: "sim", runbook: "test", title: nil, operator: "test", machine: "here"),
      plan: runbook.plan, binding: runbook.binding, by: opener(1)
    ).state
    let id = TaskID("long")
    var events: [Event] = [.stepStarted(Instance("long"), hosts: [.local])]
    if purpose == .rollback { events += [.taskEnded(id, .done), .rollbackStarted(Instance(""))] }
    events += [
      .attemptStarted(id, Attempt(key: "1.1", number: 1, purpose: purpose)),
      .doubtRaised(id, .overdue),
    ]
    for event in events { state.apply(Fact(time: now, event: event)) }
    #expect(state.inFlight.isEmpty)
    var resumeOptions = ResumeOptions()
    resumeOptions.rerun = [TaskName("long")]
    for epoch in 2...3 {
      state = try RunOpening(resuming: state, resumeOptions, by: opener(epoch)).state
      #expect(state.inFlight == ["1.1"])
    }
    resumeOptions.rerun = []
    resumeOptions.accepted = [TaskName("long")]
    #expect(try RunOpening(resuming: state, resumeOptions, by: opener(4)).state.inFlight.isEmpty)
  }

  /// An earlier engine has already waited the two hours.
  @Test func aResumeGivesAnOverdueActionNoNewTimeout() async throws {
    let runbook = #"step long on db { run `long` no rollback "a test" timeout 2h }"#
    let fleet = SimulatedFleet { _, _, _ in
      SimulatedFleet.Result(output: "abcd", looks: 100_000)
    }
    var simulation = try Simulation(runbook, hosts: 1, fleet: fleet)
    await simulation.journal.crash(at: 6)
    _ = try await simulation.drive()
    #expect(fleet.started["long@db1"] == 1)
    var contents = simulation.journal.contents
    let doubt = Event.doubtRaised(TaskID("long", host: "db1"), .overdue)
    contents.append(JournalEntry(Fact(time: simulation.clock.now(), event: doubt)))
    simulation.journal = MemoryJournal(contents)
    let before = simulation.clock.now()
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(simulation.clock.now() < before + 60_000)
  }

  @Test func aConfirmWaitsForAPerson() async throws {
    let runbook = """
      step ask { confirm "go on?" }
      step after on db { run `after` no rollback "a test" }
      """
    let fleet = SimulatedFleet()
    let simulation = try Simulation(runbook, fleet: fleet)
    #expect(try await simulation.drive() == .stopped(.waitingForPerson))
    #expect(fleet.started.isEmpty)
    await simulation.journal.request(.deny(Instance("ask")), by: "eve")
    #expect(try await simulation.drive() == .stopped(.waitingForPerson))
    var resumeOptions = ResumeOptions()
    resumeOptions.approved = ["ask"]
    #expect(try await simulation.drive(resumeOptions) == .ended(.succeeded))
  }

  @Test func anAnswerToAQuestionThatNobodyAskedIsDropped() async throws {
    let fleet = SimulatedFleet { _, _, _ in SimulatedFleet.Result(looks: 20) }
    let simulation = try Simulation(
      #"step long on db { run `long` no rollback "a test" }"#, fleet: fleet)
    await simulation.journal.request(.approve(Instance("long")), by: "eve")
    await simulation.journal.request(.deny(Instance("nowhere")), by: "eve")
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(try await simulation.journal.requests().isEmpty)
  }

  /// Two people say yes to the same question: the second yes begins no batch that nobody has seen.
  @Test func anAnswerIsForTheBatchThatWasAskedAbout() async throws {
    var simulation = try Simulation(#"rolling db by 1 { step ask { confirm "go on?" } }"#)
    simulation.options.isAttended = true
    await simulation.journal.request(.approve(Instance("ask", batch: [2])), by: "eve")
    await simulation.journal.request(.cancel, by: "eve")
    #expect(try await simulation.drive() == .ended(.cancelled))
    #expect(await simulation.state.tasks.values.allSatisfy { $0.confirmedBy == nil })
  }

  @Test func aFullHostStartsNoActionButItsRunningActionIsFollowed() async throws {
    let runbook = """
      step a on db { run `a` rollback `undo-a` }
      step b on db { run `b` no rollback "a test" }
      """
    let fleet = SimulatedFleet { _, _, before in SimulatedFleet.Result(looks: before == 0 ? 3 : 0) }
    fleet.setFree((1 << 20) - 1, on: "db2")
    let simulation = try Simulation(runbook, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(fleet.started == ["a@db1": 1, "a@db3": 1])
    fleet.setFree(1 << 20, on: "db2")
    // The engine dies while the action runs; when it comes back the disk is full.
    await simulation.journal.crash(at: await simulation.journal.facts.count + 7)
    #expect(try await simulation.drive() == .journalFailed(.other("crash")))
    #expect(fleet.started["a@db2"] == 1)
    await simulation.journal.crash(at: nil)
    fleet.setFree(0, on: "db2")
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(fleet.started["a@db2"] == 1)
    #expect(await simulation.state.tasks[TaskID("a", host: "db2")]?.outcome == .done)
    #expect(fleet.started["b@db2"] == nil)
    fleet.setFree(1 << 30, on: "db2")
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(fleet.started.values.allSatisfy { $0 == 1 })
  }

  /// The step to undo may be the one that filled the disk.
  @Test func aRollbackStartsOnAHostWithoutSpace() async throws {
    let runbook = "step a on db { run `a` rollback `undo-a` }"
    let fleet = SimulatedFleet()
    let simulation = try Simulation(runbook, hosts: 1, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.succeeded))
    fleet.setFree(0, on: "db1")
    #expect(try await simulation.rollBack() == .ended(.rolledBack))
    #expect(fleet.started["undo-a@db1"] == 1)
  }

  @Test func aHostThatCannotBeReachedIsTriedAgainAfterEverLongerPauses() async throws {
    let fleet = SimulatedFleet()
    fleet.setReachable("db2", false)
    var simulation = try Simulation(#"step a on db { run `a` no rollback "a test" }"#, fleet: fleet)
    let pauses = Mutex<[Int]>([])
    simulation.observe = { update in
      if case .reconnecting(_, _, let pause, _) = update { pauses.withLock { $0.append(pause) } }
    }
    // The clock does not wait for a connection that takes long: on a busy machine there are fewer tries.
    var known: [Int] = []
    for _ in 0..<50 where known.isEmpty {
      #expect(try await simulation.drive() == .stopped(.hostUnreachable(["db2"])))
      known = pauses.withLock { $0 }
    }
    #expect(!known.isEmpty)
    #expect(known == Array([500, 1000, 2000, 4000, 8000].prefix(known.count)))
  }

  @Test func anUnreachableHostStopsTheRunAndNothingIsLost() async throws {
    let runbook = """
      step a on db { run `a` no rollback "a test" }
      step b on db { run `b` no rollback "a test" }
      """
    let fleet = SimulatedFleet()
    fleet.setReachable("db2", false)
    let simulation = try Simulation(runbook, fleet: fleet)
    #expect(try await simulation.drive() == .stopped(.hostUnreachable(["db2"])))
    fleet.setReachable("db2", true)
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(fleet.started.values.allSatisfy { $0 == 1 })
    #expect(fleet.started.count == 6)
  }
}
