import RunbookTestSupport
import Synchronization
import Testing

@testable import RunbookCore
@testable import RunbookRehearsal

@Suite("`unless` after an action that may have run")
struct UnlessTests {
  /// `install` makes `installed` hold, even if it then fails. `healthy` holds when the test says so.
  private final class Machine: Sendable {
    let isInstalled = Atomic(false)
    let isHealthy = Atomic(false)

    func fleet(installExitsWith status: Int) -> SimulatedFleet {
      SimulatedFleet { [self] _, script, _ in
        switch script {
        case "install":
          isInstalled.store(true, ordering: .relaxed)
          return .init(status: status, output: "v2")
        case "installed": return .init(status: isInstalled.load(ordering: .relaxed) ? 0 : 1)
        case "healthy": return .init(status: isHealthy.load(ordering: .relaxed) ? 0 : 1)
        default: return .init()
        }
      }
    }
  }

  private let machine = Machine()

  private func simulation(_ options: String = "", status: Int = 0) throws -> Simulation {
    try Simulation(
      """
      step upgrade on db {
        unless `installed` run `install` check `healthy` \(options) rollback `undo`
      }
      step next on db { run `next` rollback `undo` }
      """, hosts: 1, fleet: machine.fleet(installExitsWith: status))
  }

  @Test(arguments: ["", "retry 3", "within 5s", "within 5s retry 2", "for 3s"], [0, 1])
  func skipsOnlyTheAction(options: String, status: Int) async throws {
    let simulation = try simulation(options, status: status)
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(simulation.fleet.started == ["install@db1": 1])
    machine.isHealthy.store(true, ordering: .relaxed)
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(simulation.fleet.started == ["install@db1": 1, "next@db1": 1])
  }

  @Test func skipsTheChecksOfATaskThatNeverActed() async throws {
    machine.isInstalled.store(true, ordering: .relaxed)
    let simulation = try simulation()
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(simulation.fleet.started == ["next@db1": 1])
  }

  @Test(arguments: [(0, "v2"), (1, nil)] as [(Int, String?)])
  func takesAValueOnlyFromAnActionThatSucceeded(status: Int, value: String?) async throws {
    let simulation = try simulation(#"output version = "none""#, status: status)
    #expect(try await simulation.drive() == .ended(.failed))
    machine.isHealthy.store(true, ordering: .relaxed)
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(await simulation.state.outputs.values.first == value.map(Value.string))
  }

  @Test func noCrashHidesTheFailedCheck() async throws {
    let whole = try simulation("retry 2")
    _ = try await whole.drive()
    for crash in 3..<(await whole.journal.facts.count) {
      machine.isInstalled.store(false, ordering: .relaxed)
      let simulation = try simulation("retry 2")
      await simulation.journal.crash(at: crash)
      _ = try? await simulation.drive()
      await simulation.journal.crash(at: nil)
      #expect(try await simulation.drive() == .ended(.failed), "crash at event \(crash)")
      #expect(simulation.fleet.started == ["install@db1": 1], "crash at event \(crash)")
    }
  }
}
