import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

/// Which outputs later steps get from a task that was interrupted and then counted as done.
@Suite("Outputs of tasks whose outcome can't be known")
struct SettlingTests {
  /// The engine dies and the power fails while `long` runs. `clauses` declare its output `colour`.
  private func interrupted(with clauses: String) async throws -> (Simulation, SimulatedFleet) {
    let runbook = """
      step long { run `long` \(clauses) no rollback "a test" }
      step red when colour == "red" { run `red` no rollback "a test" }
      step other when not colour == "red" { run `other` no rollback "a test" }
      """
    let fleet = SimulatedFleet { _, script, before in
      switch script {
      case "long": SimulatedFleet.Result(output: "redred", looks: before == 0 ? 100 : 0)
      case "origin": SimulatedFleet.Result(output: "red\n")
      default: SimulatedFleet.Result()
      }
    }
    let simulation = try Simulation(runbook, fleet: fleet)
    await simulation.journal.crash(at: 6)
    _ = try await simulation.drive()
    #expect(fleet.started["long@local"] == 1)
    fleet.powerCut("local")
    await simulation.journal.crash(at: nil)
    return (simulation, fleet)
  }

  @Test func aCheckSettlesNoDoubtWhenThePrintedOutputMayBeIncomplete() async throws {
    let (simulation, fleet) = try await interrupted(with: "check `look` output colour")
    #expect(try await simulation.drive() == .stopped(.inDoubt))
    #expect(fleet.started == ["long@local": 1])
    #expect(
      await simulation.state.steps[Instance("other")] == nil, "no guess")
  }

  @Test func aCheckSettlesNoDoubtEvenIfTheOutputHasItsOwnCode() async throws {
    let (simulation, fleet) = try await interrupted(
      with: "check `look` output colour from `origin`")
    #expect(try await simulation.drive() == .stopped(.inDoubt))
    #expect(fleet.started == ["long@local": 1])
  }

  @Test func aDefaultDoesNotReplaceALostValue() async throws {
    let (simulation, fleet) = try await interrupted(with: #"check `look` output colour = "blue""#)
    #expect(try await simulation.drive() == .stopped(.inDoubt))
    #expect(fleet.started == ["long@local": 1])
  }

  @Test func anAcceptedTaskHasTheOutputThatWasKept() async throws {
    let (simulation, fleet) = try await interrupted(with: "output colour")
    #expect(try await simulation.drive() == .stopped(.inDoubt))
    var resumeOptions = ResumeOptions()
    resumeOptions.accepted = [TaskName("long")]
    #expect(try await simulation.drive(resumeOptions) == .ended(.succeeded))
    let state = await simulation.state
    #expect(state.tasks[TaskID("long")]?.outcome == .accepted(by: "test"))
    #expect(state.outputs[OutputSlot(step: "long", name: "colour", host: nil)] == .string("red"))
    #expect(fleet.started == ["long@local": 1, "red@local": 1])
  }

  @Test func theOutputCodeOfAnAcceptedTaskRunsEvenAfterAKill() async throws {
    for crash in 0..<6 {
      let (simulation, fleet) = try await interrupted(with: "output colour from `origin`")
      #expect(try await simulation.drive() == .stopped(.inDoubt))
      var resumeOptions = ResumeOptions()
      resumeOptions.accepted = [TaskName("long")]
      let known = await simulation.journal.facts.count
      // The owner's first events are one commit: a later kill does not lose the decision.
      await simulation.journal.crash(at: known + 2 + crash)
      var end = try await simulation.drive(resumeOptions)
      await simulation.journal.crash(at: nil)
      if end != .ended(.succeeded) { end = try await simulation.drive() }
      #expect(end == .ended(.succeeded), "killed \(crash) events after the decision")
      #expect(fleet.started == ["long@local": 1, "red@local": 1], "killed after \(crash)")
    }
  }

  @Test func aConditionOnAMissingOutputFailsItsStep() throws {
    let runbook = try TestRunbook(
      """
      step long { run `long` output colour no rollback "a test" }
      step red when colour == "red" { run `red` no rollback "a test" }
      """, hosts: 1)
    var state = runbook.initialState
    let description = RunDescription(
      id: "sim", runbook: "test", title: nil, operator: "test", machine: "here")
    for event in [
      Event.runStarted(description), .ownerTook(epoch: 1, process: 1, operator: "test"),
      .stepStarted(Instance("long"), hosts: [.local]),
      .taskEnded(TaskID("long"), .accepted(by: "test")),
    ] { state.apply(Fact(time: Timestamp(milliseconds: 1), event: event)) }
    _ = Scheduler.advance(&state, at: Timestamp(milliseconds: 2))
    #expect(
      state.steps[Instance("red")]?.failure
        == .output("colour", "it has no value, so `colour == \"red\"` can't be decided (`long` was skipped)"))
    #expect(state.outcome == .failed)
  }

  /// A true expression says nothing of what the host did. Nor does a false one.
  @Test(arguments: [false, true])
  func anExpressionSettlesNoDoubt(_ hasCheckOnHost: Bool) throws {
    let checks = hasCheckOnHost ? "check `look` check not sure" : "check sure"
    let runbook = try TestRunbook(
      """
      input sure = true
      step long { run `long` \(checks) no rollback "a test" }
      """)
    var state = runbook.initialState
    let description = RunDescription(
      id: "sim", runbook: "test", title: nil, operator: "test", machine: "here")
    let id = TaskID("long")
    var events: [Event] = [
      .runStarted(description), .ownerTook(epoch: 1, process: 1, operator: "test"),
      .hostGreeted(host: .local, bootID: "b", directoryID: "d", freeBytes: 1 << 30),
      .stepStarted(Instance("long"), hosts: [.local]),
      .attemptStarted(id, Attempt(key: "1.1", number: 1, purpose: .forward)),
      .doubtRaised(id, .wrapperDied),
    ]
    if hasCheckOnHost { events.append(.polled(id, ExchangeEnd(verdict: .complete), answers: [])) }
    for event in events { state.apply(Fact(time: Timestamp(milliseconds: 1), event: event)) }
    let decisions = Scheduler.advance(&state, at: Timestamp(milliseconds: 2))
    #expect(decisions.stop == .inDoubt)
  }
}
