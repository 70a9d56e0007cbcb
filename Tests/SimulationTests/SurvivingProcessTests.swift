import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookReport

@Suite("Processes that a timeout could not end")
struct SurvivingProcessTests {
  @Test(arguments: [[], ["4711 (sleep)"]])
  func preventARetryAndAreNamed(_ survivors: [String]) throws {
    var end = ExchangeEnd(verdict: .actionFailed, status: 143, timedOut: true)
    end.survivors = survivors
    let id = TaskID("s", host: "db1")
    let runbook = try TestRunbook(
      #"step s on db { run `s` timeout 2s retry 3 no rollback "a test" }"#, hosts: 1)
    var state = runbook.initialState.assuming([
      .runStarted(
        RunDescription(id: "sim", runbook: "test", title: nil, operator: "", machine: "")),
      .ownerTook(epoch: 1, process: 1, operator: "test"),
      .stepStarted(id.instance, hosts: ["db1"]),
      .attemptStarted(id, Attempt(key: "1.1", number: 1, purpose: .forward)),
      .exchangeEnded(key: "1.1", end, mayLackOutput: false),
    ])
    _ = Scheduler.advance(&state, at: Timestamp(milliseconds: 1))
    #expect(state.outcome == (survivors.isEmpty ? nil : .failed))
    let text = LeftBehindText(RunSituation(asJournaled: state), state).lines.flatMap(\.spans).map(
      \.text
    ).joined()
    #expect(
      text.contains("s on db1 could not be ended: still running: 4711 (sleep)") == !survivors
        .isEmpty)
  }

  @Test(arguments: [[], ["4711 (sleep)"]])
  func holdARollbackBackEvenAfterARefusedAttempt(_ survivors: [String]) throws {
    var end = ExchangeEnd(verdict: .actionFailed, status: 143, timedOut: true)
    end.survivors = survivors
    let id = TaskID("s", host: "db1")
    let runbook = try TestRunbook(
      #"on failure rollback step s on db { run `s` timeout 2s rollback `-s` }"#, hosts: 1)
    var state = runbook.initialState.assuming([
      .runStarted(
        RunDescription(id: "sim", runbook: "test", title: nil, operator: "", machine: "")),
      .ownerTook(epoch: 1, process: 1, operator: "test"),
      .stepStarted(id.instance, hosts: ["db1"]),
      .attemptStarted(id, Attempt(key: "1.1", number: 1, purpose: .forward)),
      .exchangeEnded(key: "1.1", end, mayLackOutput: false),
      .attemptStarted(id, Attempt(key: "2.1", number: 2, purpose: .forward)),
      .exchangeEnded(key: "2.1", ExchangeEnd(verdict: .notStarted("busy")), mayLackOutput: false),
    ])
    _ = Scheduler.advance(&state, at: Timestamp(milliseconds: 1))
    #expect(state.rollbacks.isEmpty == !survivors.isEmpty)
    #expect(survivors.isEmpty || !state.isDeadEnd && state.reopenable == [id])
    #expect(state.survivors.flatMap(\.processes) == survivors)
  }
}
