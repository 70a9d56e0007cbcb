import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookRehearsal

@Suite("Locks on hosts")
struct LockTests {
  @Test func locksAreTakenBeforeAnyActionAndReleasedOnceBeforeTheRunEnds() async throws {
    let runbook = """
      lock "cluster" on db
      step a on db { run `a` no rollback "a test" }
      """
    let simulation = try Simulation(runbook)
    #expect(try await simulation.drive() == .ended(.succeeded))
    let names = await simulation.journal.facts.compactMap { fact -> String? in
      switch fact.event {
      case .hostLocked: return "locked"
      case .attemptStarted: return "started"
      case .hostUnlocked: return "unlocked"
      case .runEnded: return "ended"
      default: return nil
      }
    }
    #expect(
      names == Array(repeating: "locked", count: 3) + Array(repeating: "started", count: 3)
        + Array(repeating: "unlocked", count: 3) + ["ended"])
  }

  @Test func theLockOfAPartIsNamedByItsParameters() async throws {
    let part = """
      part locked(cluster) {
        lock "cluster:$cluster" on db
        step a on db { run `a` no rollback "a test" }
      }
      """
    let runbook = try TestRunbook(#"use locked(cluster: "one")"#, hosts: 1, parts: ["locked": part])
    let state = runbook.initialState
    #expect(state.lockNamesOfPlan == ["cluster:one"])
    #expect(state.lockNames(on: "db1") == ["cluster:one"])
  }
}
