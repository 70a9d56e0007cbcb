import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite("A change is undone inside the temporary changes that it was made in")
struct ReinstatementTests {
  private static let body = """
    step drain on db { run `drain` rollback at end `-drain` }
    step stop on db { run `stop` rollback at end `-stop` }
    step switch on db { run `slow switch` rollback `-switch` }
    """

  private let world = ChangingWorld()

  private func undoing(_ hosts: String...) -> [String] {
    hosts.flatMap { host in ["drain", "stop", "-switch", "-stop", "-drain"].map { "\($0)@\(host)" }
    }
  }

  private func finished(_ body: String, hosts: Int = 2) async throws -> Simulation {
    let run = try world.simulate(body, hosts: hosts)
    try #require(try await run.drive() == .ended(.succeeded))
    return run
  }

  @Test(arguments: ["rolling db by 1", "rolling db by 1 in parallel up to 2"])
  func oneBatchAtATime(loop: String) async throws {
    let run = try await finished(
      "\(loop) { \(Self.body) step tag on db { run `tag` rollback `-tag` } }")
    let actions = try await world.actions { () async throws in
      #expect(try await run.rollBack() == .ended(.rolledBack))
    }
    let others = actions.filter { !$0.hasPrefix("-tag") }
    #expect(others == undoing("db2", "db1") || others == undoing("db1", "db2"), "\(actions)")
  }

  @Test func aDrainThatWasMadeAgainIsStillTakenBackLast() async throws {
    let run = try world.simulate(
      """
      phase p {
        step drain on db { run `drain` rollback at end `-drain` }
        step stop on db { run `stop` rollback `-stop` }
        step start on db { run `start` rollback `-start` }
      }
      step gate { check `open` }
      """, hosts: 1)
    world.fail("open@local")
    _ = try await run.drive()
    _ = try await run.resume(run.correction(nil, to: "start"))
    let actions = try await world.actions { _ = try await run.rollBack() }
    #expect(actions == ["drain@db1", "-start@db1", "-stop@db1", "-drain@db1"])
  }

  @Test func aDrainThatIsHalfTakenBackIsMadeAgain() async throws {
    let (world, run) = try await Simulation.killed(
      {
        let world = ChangingWorld()
        let body = """
          step drain on db { run `drain` rollback at end `slow undrain` }
          step start on db { run `start` rollback `-start` }
          """
        return (world, try world.simulate(body, hosts: 1))
      },
      after: {
        if case .attemptStarted(_, let one) = $0 { one.purpose == .rollback } else { false }
      })
    #expect(try await run.resume(run.correction(nil, to: "start")) == .ended(.succeeded))
    let actions = ["slow undrain", "drain", "-start", "start", "slow undrain"]
    #expect(Array(world.log.dropFirst(2)) == actions.map { $0 + "@db1" })
  }

  /// If only its check has failed, the host is back in service. Otherwise nobody knows, until the rollback succeeds.
  @Test(arguments: ["on failure rollback", ""], ["-drain", "serving"])
  func aDrainWhoseRollbackHasFailedIsMadeAgainOnceItIsGone(policy: String, failing: String)
    async throws
  {
    let run = try world.simulate(
      """
      \(policy)
      step drain on db { run `drain` rollback at end { run `-drain` check `serving` } }
      step start on db { run `start` rollback `-start` }
      """, hosts: 1)
    world.fail(failing + "@db1")
    _ = try await run.drive()
    world.fail()
    #expect(try await run.rollBack() == .ended(.rolledBack))
    let actions =
      ["drain", "start", "-drain"] + (failing == "-drain" ? ["-drain"] : []) + [
        "drain", "-start", "-drain",
      ]
    #expect(Array(world.log.prefix(actions.count)) == actions.map { $0 + "@db1" })
  }

  @Test func soItIsBeforeARerun() async throws {
    let run = try world.simulate(Self.body, hosts: 1)
    world.fail("-drain@db1")
    _ = try await run.drive()
    let refused = try await world.actions { () async throws in
      #expect(try await run.resume(rerun: ["switch"]) == .ended(.failed))
    }
    #expect(refused == ["-drain@db1"])
    world.fail()
    let actions = try await world.actions { () async throws in
      #expect(try await run.resume() == .ended(.succeeded))
    }
    #expect(
      actions == ["-drain", "drain", "stop", "slow switch", "-stop", "-drain"].map { $0 + "@db1" })
  }

  @Test func aDrainIsMadeAgainAlthoughItsConditionNoLongerHolds() async throws {
    func text(_ host: String) -> String {
      """
      input chosen = "\(host)"
      phase p {
        step drain on db where name == chosen { run `drain` rollback at end `-drain` }
        step start on db where name == chosen { run `start` rollback `-start` }
      }
      step go { confirm "Go on?" }
      """
    }
    let run = try world.simulate(text("db1"), hosts: 1)
    _ = try await run.drive()
    let names = ["p/drain", "p/start"]
    _ = try await run.resume(run.correction(text("db9"), hosts: 1, accept: names), accept: names)
    #expect(
      try await world.actions { _ = try await run.rollBack() } == [
        "drain@db1", "-start@db1", "-drain@db1",
      ])
  }

  @Test func aPhaseToo() async throws {
    let run = try await finished("phase p { \(Self.body) }", hosts: 1)
    #expect(try await world.actions { _ = try await run.rollBack() } == undoing("db1"))
  }

  @Test func aTemporaryFileIsAppliedAfterItIsTakenBack() async throws {
    let run = try await finished(
      """
      phase p {
        step page on db { write "/page" { content "x" } rollback at end }
        step conf on db { write "/conf" { content "x" } }
        apply `reload`
      }
      """, hosts: 1)
    #expect(world.log.last?.contains("reload") == true, "\(world.log)")
    let actions = try await world.actions { () async throws in
      #expect(try await run.rollBack() == .ended(.rolledBack))
    }
    #expect(actions.last?.contains("reload") == true, "\(actions)")
  }

  @Test func aBlockWithNothingToUndoIsLeftAlone() async throws {
    let run = try await finished(
      """
      rolling db by 1 {
        step drain on db { run `drain` rollback at end `-drain` }
        step restart on db { run `restart` no rollback "harmless" }
      }
      """)
    #expect(try await world.actions { _ = try await run.rollBack() } == [])
  }

  @Test(arguments: [true, false])
  func aFailedDrainStopsTheRollbackUntilItWorksOrIsSkipped(skips: Bool) async throws {
    let run = try await finished("phase p { \(Self.body) }", hosts: 1)
    world.fail("drain@db1")
    let first = try await world.actions { () async throws in
      #expect(try await run.rollBack() == .ended(.rollbackFailed))
    }
    #expect(first == ["drain@db1"])
    #expect(await run.situation.next.all.contains(.skipRollback(["drain"])))
    var options = ResumeOptions()
    if skips { options.skippedRollbacks = [TaskName("drain")] } else { world.fail() }
    let rest = try await world.actions { () async throws in
      #expect(try await run.drive(options) == .ended(.rolledBack))
    }
    #expect(rest == undoing("db1").filter { !skips || !$0.contains("drain") })
  }

  @Test func anAddedHostWorksUnderATemporaryChangeOnAnyHost() async throws {
    let body = """
      phase maintain {
        step pause on any db { run `pause` rollback at end `-pause` }
        step work on db { run `work` no rollback "a test" }
      }
      step go { confirm "Continue?" }
      """
    let run = try world.simulate(body, hosts: 2)
    _ = try await run.drive()
    let review = try await run.correction(body, hosts: 3, accept: ["pause", "work"])
    let actions = try await world.actions { _ = try await run.resume(review) }
    #expect(actions == ["pause@db1", "work@db3", "-pause@db1"])
  }
}
