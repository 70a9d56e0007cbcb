import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookRehearsal

/// A cancel or a rollback starts no action that the person did not ask for.
@Suite("Cancelled and undone runs")
struct CancelTests {
  /// A fleet on which the named script takes many looks the first time.
  private func fleet(long: String, failing: Set<String> = []) -> SimulatedFleet {
    SimulatedFleet { _, script, before in
      SimulatedFleet.Result(
        status: failing.contains(script) ? 1 : 0, looks: script == long && before == 0 ? 50 : 0)
    }
  }

  private func cancel(_ simulation: Simulation, during step: StepPath? = nil) async throws {
    await simulation.journal.request(.cancel, by: "eve", during: step)
    #expect(try await simulation.drive() == .ended(.cancelled))
  }

  @Test func aCancelDoesNotTriggerOnFailureRollback() async throws {
    let runbook = """
      on failure rollback
      step one on db { run `one` rollback `undo-one` }
      step two on db { run `two` rollback `undo-two` }
      """
    let fleet = fleet(long: "two")
    let simulation = try Simulation(runbook, hosts: 1, fleet: fleet)
    try await cancel(simulation, during: "two")
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(fleet.started == ["one@db1": 1, "two@db1": 2])
  }

  @Test func aCancelDoesNotStartTheNextAlternative() async throws {
    let runbook = """
      first of {
        phase a { step x on db { run `a/x` rollback `undo-a` } }
        phase b { step x on db { run `b/x` rollback `undo-b` } }
      }
      """
    let fleet = fleet(long: "a/x")
    let simulation = try Simulation(runbook, hosts: 1, fleet: fleet)
    try await cancel(simulation, during: "a/x")
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(fleet.started == ["a/x@db1": 2])
  }

  /// The first resume finishes the cancel; the second one goes on with the run.
  @Test func aCrashDuringACancelDoesNotTriggerARollback() async throws {
    let runbook = """
      on failure rollback
      step one on db { run `one` rollback `undo-one` }
      step two on db { run `two` rollback `undo-two` }
      """
    let whole = try Simulation(runbook, hosts: 1, fleet: fleet(long: "two"))
    try await cancel(whole, during: "two")
    let facts = await whole.journal.facts
    let asked = facts.firstIndex { if case .cancelRequested = $0.event { true } else { false } }
    for crash in (try #require(asked) + 1)..<facts.count {
      let fleet = fleet(long: "two")
      let simulation = try Simulation(runbook, hosts: 1, fleet: fleet)
      await simulation.journal.request(.cancel, by: "eve", during: "two")
      await simulation.journal.crash(at: crash)
      #expect(try await simulation.drive() == .journalFailed(.other("crash")))
      await simulation.journal.crash(at: nil)
      #expect(try await simulation.drive() == .ended(.cancelled), "crash at event \(crash)")
      #expect(try await simulation.drive() == .ended(.succeeded), "crash at event \(crash)")
      #expect(fleet.started["undo-one@db1"] == nil, "crash at event \(crash)")
    }
  }

  @Test func aCancelledRollbackUndoesNoFurtherStepUntilItIsResumed() async throws {
    let runbook = """
      on failure rollback
      step one on db { run `one` rollback anytime `undo-one` }
      step two on db { run `two` rollback anytime `undo-two` }
      step three on db { run `three` rollback anytime `undo-three` }
      """
    let fleet = fleet(long: "undo-three", failing: ["three"])
    let simulation = try Simulation(runbook, hosts: 1, fleet: fleet)
    try await cancel(simulation)
    #expect(fleet.started["undo-two@db1"] == nil)
    #expect(try await simulation.drive() == .ended(.rolledBack))
    #expect(fleet.started["undo-two@db1"] == 1)
    #expect(fleet.started["undo-one@db1"] == 1)
  }

  /// The action had ended well when `cancel` ended its check.
  @Test func aCancelledCheckIsAskedAgainWithoutRepeatingTheAction() throws {
    let runbook = try TestRunbook(
      #"step one { run `one` check `look` no rollback "a test" }"#, hosts: 1)
    var state = runbook.initialState
    let description = RunDescription(
      id: "sim", runbook: "test", title: nil, operator: "test", machine: "here")
    let id = TaskID("one")
    for event in [
      Event.runStarted(description), .ownerTook(epoch: 1, process: 1, operator: "test"),
      .hostGreeted(host: .local, bootID: "b", directoryID: "d", freeBytes: 1 << 30),
      .stepStarted(Instance("one"), hosts: [.local]),
      .attemptStarted(id, Attempt(key: "1.1", number: 1, purpose: .forward)),
      .cancelRequested(by: "eve"),
      .exchangeEnded(
        key: "1.1", ExchangeEnd(verdict: .checkFailed(0), status: 0, cancelled: true),
        mayLackOutput: false),
    ] { state.apply(Fact(time: Timestamp(milliseconds: 1), event: event)) }
    _ = Scheduler.advance(&state, at: Timestamp(milliseconds: 2))
    #expect(state.outcome == .cancelled)
    #expect(state.tasks[id]?.outcome == nil)
    state.apply(
      Fact(
        time: Timestamp(milliseconds: 3),
        event: .ownerTook(epoch: 2, process: 1, operator: "test")))
    state.apply(
      Fact(
        time: Timestamp(milliseconds: 3),
        event: .hostGreeted(host: .local, bootID: "b", directoryID: "d", freeBytes: 1 << 30)))
    let decisions = Scheduler.advance(&state, at: Timestamp(milliseconds: 4))
    #expect(decisions.effects == [.poll(id)])
  }

  @Test func aRollbackDropsAPendingRetry() async throws {
    let runbook = """
      step one on db { run `one` rollback anytime `undo-one` }
      step two on db { run `two` rollback anytime `undo-two` retry 5 every 1m }
      """
    let whole = try Simulation(runbook, hosts: 1, fleet: fleet(long: "", failing: ["two"]))
    #expect(try await whole.drive() == .ended(.failed))
    let pause = await whole.journal.facts.firstIndex {
      if case .retryScheduled = $0.event { true } else { false }
    }
    let fleet = fleet(long: "", failing: ["two"])
    let simulation = try Simulation(runbook, hosts: 1, fleet: fleet)
    await simulation.journal.crash(at: try #require(pause) + 1)
    _ = try await simulation.drive()
    await simulation.journal.crash(at: nil)
    #expect(try await simulation.rollBack() == .ended(.rolledBack))
    #expect(
      fleet.started == ["one@db1": 1, "two@db1": 1, "undo-two@db1": 1, "undo-one@db1": 1])
  }

  /// The step's host loses its power in mid-action.
  private func interrupted(_ runbook: String) async throws -> (Simulation, SimulatedFleet) {
    let fleet = SimulatedFleet { _, script, before in
      let isLong = (script == "long" || script == "undo") && before == 0
      return SimulatedFleet.Result(output: "abcd", looks: isLong ? 50 : 0)
    }
    let simulation = try Simulation(runbook, hosts: 1, fleet: fleet)
    // The sixth event is the first output of `long`.
    await simulation.journal.crash(at: 6)
    _ = try await simulation.drive()
    #expect(fleet.started["long@db1"] == 1)
    fleet.powerCut("db1")
    await simulation.journal.crash(at: nil)
    return (simulation, fleet)
  }

  @Test func aRollbackDoesNotRerunAnInterruptedAction() async throws {
    let (simulation, fleet) = try await interrupted(
      "step long on db { run `long` rollback `undo-long` if interrupted rerun }")
    #expect(try await simulation.rollBack() == .ended(.rolledBack))
    #expect(fleet.started == ["long@db1": 1, "undo-long@db1": 1])
  }

  @Test func anInterruptedRollbackStaysInDoubtAlthoughItsCheckHolds() async throws {
    let (simulation, fleet) = try await interrupted(
      """
      step long on db { run `long` rollback { run `undo` check `look` } if interrupted rerun }
      """)
    // Six events on, `undo` has started and printed its first output.
    await simulation.journal.crash(at: await simulation.journal.facts.count + 6)
    _ = try await simulation.rollBack()
    #expect(fleet.started["undo@db1"] == 1)
    fleet.powerCut("db1")
    await simulation.journal.crash(at: nil)
    #expect(try await simulation.rollBack() == .stopped(.inDoubt))
    #expect(fleet.started["undo@db1"] == 1)
    let undo = await simulation.state.tasks[TaskID("long", host: "db1")]?.undo
    #expect(undo == .inDoubt(.rebooted))
  }
}
