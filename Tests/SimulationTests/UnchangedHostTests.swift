import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine

@Suite("Dispensable hosts and yielding locks")
struct UnchangedHostTests {
  private static let steps = """
    step look on db { check `look` }
    step go { confirm "Go on?" }
    step install on db { run `slow` rollback `-install` }
    """
  private static let tolerant =
    #"hosts all dispensable where name != "" lock "db" on all yielding "# + steps
  private let world = ChangingWorld()

  @Test(arguments: [false, true])
  func anUnchangedHostIsLeftBehind(wasReached: Bool) async throws {
    let run = try world.simulate(Self.tolerant)
    run.fleet.setReachable("db2", wasReached)
    #expect(try await run.drive() == .stopped(.waitingForPerson))
    run.fleet.setReachable("db2", false)
    #expect(try await run.drive(ResumeOptions(approving: ["go"])) == .ended(.succeeded))
    #expect(world.log.sorted() == ["slow@db1", "slow@db3"])
    #expect(await run.state.hostsLeftBehind.map(\.by) == ["the runbook"])
  }

  @Test func aHostIsLeftBehindInTheMiddleOfAStep() async throws {
    let run = try world.simulate(
      #"hosts all dispensable where name != "" step look on all { check `look` } step fix on all { run `fix` rollback `-fix` }"#
    )
    run.fleet.setReachable("db2", false)
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(world.log.sorted() == ["fix@db1", "fix@db3"])
  }

  @Test func aHostThatWasChangedIsLeftToAPerson() async throws {
    let body = Self.tolerant.replacing(#"step go { confirm "Go on?" }"#, with: "")
    let state = try await ChangingWorld.losingAHost(body).1.state
    #expect(state.owner.stopReason == .hostUnreachable(["db2"]))
    #expect(state.hostsLeftBehind.isEmpty && state.lockNames == ["db"])
  }

  @Test func aRunThatReachesNobodyStopsWithoutItsLock() async throws {
    let run = try world.simulate(Self.tolerant)
    for host in ["db1", "db2", "db3"] { run.fleet.setReachable(host, false) }
    #expect(try await run.drive() == .stopped(.hostUnreachable(["db1", "db2", "db3"])))
    let state = await run.state
    #expect(state.lockNames.isEmpty && state.hostsLeftBehind.isEmpty)
  }

  @Test(arguments: ["", "yielding"])
  func onlyAYieldingLockIsReleasedAndThenTakenAgain(_ option: String) async throws {
    let run = try world.simulate(#"lock "db" on db \#(option) "# + Self.steps)
    run.fleet.setReachable("db2", false)
    #expect(try await run.drive() == .stopped(.hostUnreachable(["db2"])))
    let stopped = await run.state
    #expect(stopped.lockNames.isEmpty == !option.isEmpty)
    #expect(stopped.unreleasedHosts.isEmpty == !option.isEmpty)
    run.fleet.setReachable("db2", true)
    #expect(try await run.drive() == .stopped(.waitingForPerson))
    let resumed = await run.state
    #expect(resumed.lockNames.isEmpty == !option.isEmpty)
    #expect(resumed.owner.lockedHosts.count == (option.isEmpty ? 3 : 0))
    #expect(try await run.drive(ResumeOptions(approving: ["go"])) == .ended(.succeeded))
    #expect(await run.state.owner.unlockedHosts.count == 3)
  }
}
