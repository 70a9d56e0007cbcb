import RunbookTestSupport
import Synchronization
import Testing

@testable import RunbookCore
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite("The iterations of loops")
struct LoopTests {
  @Test func nestedIterationsRunOnceAndAreUndoneInReverseAfterAnyKill() async throws {
    let runbook = """
      hosts peers where role == "db"
      rolling db by 1 { rolling peers by 1 { step a { run `do $db $peers` rollback `undo $db $peers` } } }
      """
    let pairs = ["db1 db1", "db1 db2", "db2 db1", "db2 db2"]
    for crash in 3..<22 {
      let seen = Mutex<[String]>([])
      let fleet = SimulatedFleet(answer: { call, _ in
        seen.withLock { $0.append("\(call.values["db"] ?? "") \(call.values["peers"] ?? "")") }
        return .init()
      })
      let simulation = try Simulation(runbook, hosts: 2, fleet: fleet)
      await simulation.journal.crash(at: crash)
      _ = try await simulation.drive()
      await simulation.journal.crash(at: nil)
      #expect(try await simulation.drive() == .ended(.succeeded))
      #expect(try await simulation.rollBack() == .ended(.rolledBack))
      #expect(seen.withLock { $0 } == pairs + pairs.reversed(), "killed at event \(crash)")
    }
  }

  @Test func aGroupOutsideTheBatchIsNotBlamedOnALimit() async throws {
    let simulation = try Simulation(
      """
      step find { check `true` output who from `who` }
      hosts leader in db from output who
      rolling db by 1 { step drain on leader { run `drain` no rollback "a test" } }
      """, hosts: 2, fleet: SimulatedFleet { _, _, _ in .init(output: "db1") })
    _ = try await simulation.drive()
    let (state, drain) = (await simulation.state, Instance("drain", batch: [2]))
    #expect(state.steps[drain]?.hosts == [])
    #expect(state.reasonForNoHosts(drain) == "no host of leader (db1) is in this batch")
  }
}
