import RunbookTestSupport
import Synchronization
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("Outputs and groups in batches and alternatives")
struct ReadingTests {
  /// Runs a runbook on three hosts. `told` has the variables of each script that begins with `told`.
  private func run(
    _ body: String, behave: @escaping @Sendable (SimulatedFleet.Call) -> SimulatedFleet.Result
  ) async throws -> (DriveEnd, SimulatedFleet, told: [[String: String]]) {
    let told = Mutex<[[String: String]]>([])
    let fleet = SimulatedFleet(answer: { call, _ in
      if call.script.hasPrefix("told") { told.withLock { $0.append(call.values) } }
      return behave(call)
    })
    let end = try await Simulation(body, fleet: fleet).drive()
    return (end, fleet, told.withLock { $0 })
  }

  @Test func aRollbackReadsTheOutputOfItsOwnBatch() async throws {
    let (end, _, told) = try await run(
      """
      on failure rollback
      rolling db by 1 {
        step id { check `true` output target from `id $db` }
        step out { run `out $target` rollback `told $db $target` }
        step work { run `work $db` no rollback "a test" }
      }
      """
    ) { call in
      let host = call.values["db"] ?? ""
      return SimulatedFleet.Result(
        status: call.script.hasPrefix("work") && host == "db2" ? 1 : 0, output: "id-of-\(host)")
    }
    #expect(end == .ended(.rolledBack))
    #expect(told.map { $0["target"] } == ["id-of-db2", "id-of-db1"])
  }

  @Test func aStepOnAFoundGroupRunsOnlyInTheBatchOfItsHost() async throws {
    let (end, fleet, told) = try await run(
      """
      step ask { check `true` output leader from `leader` }
      hosts primary in db from output leader
      rolling db by 1 {
        step join on db { run `told $primary` no rollback "a test" }
        step promote on primary { run `promote` no rollback "a test" }
      }
      """
    ) { _ in SimulatedFleet.Result(output: "db2") }
    #expect(end == .ended(.succeeded))
    #expect(told.map { $0["primary"] } == ["db2", "db2", "db2"])
    #expect(fleet.started.filter { $0.key.hasPrefix("promote") } == ["promote@db2": 1])
  }

  @Test func anOutputOfSeveralAlternativesHasTheLastValue() throws {
    var state = try TestRunbook(
      """
      first of {
        phase one { step find { check `true` output value from `one` } }
        phase two { step find { check `true` output value from `two` } }
      }
      """
    ).initialState
    for name in ["one", "two"] {
      state.apply(
        Fact(
          time: Timestamp(milliseconds: 1),
          event: .outputSet(TaskID("\(name)/find"), name: "value", value: .string(name))))
    }
    let reference = OutputReference(
      writers: ["one/find", "two/find"], name: "value", isByHost: false)
    #expect(state.value(of: reference, host: nil, at: nil) == .string("two"))
  }
}
