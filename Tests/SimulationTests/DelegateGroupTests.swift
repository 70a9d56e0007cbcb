import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite("A step that runs on several hosts, or on the engine's machine, for others")
struct DelegateGroupTests {
  private static let body = """
    hosts lb is "db3", "db4"
    hosts web is "db1", "db2"
    rolling web by 1 {
      step drain on lb for web { run `out $host` rollback at end anytime `in $host` }
      step restart on web { run `restart` rollback `-restart` }
    }
    """
  private static let hosts = ["db1", "db2", "db3", "db4", "db5"]
  private let world = ChangingWorld()

  private func on(_ host: String) -> [String] {
    world.log.filter { $0.hasSuffix("@" + host) }.map { String($0.dropLast(4)) }
  }

  @Test func drainsEachServerOnEveryBalancer() async throws {
    #expect(try await world.simulate(Self.body, hosts: 4).drive() == .ended(.succeeded))
    #expect(
      world.log.map { $0.prefix { $0 != "@" } } == [
        "out db1", "out db1", "restart", "in db1", "in db1", "out db2", "out db2", "restart",
        "in db2", "in db2",
      ])
    #expect(on("db3") == on("db4"))
  }

  @Test func aResumeRepeatsOnlyThePairThatFailed() async throws {
    world.fail("out db1@db4")
    let run = try world.simulate(Self.body, hosts: 4)
    #expect(try await run.drive() == .ended(.failed) && on("db1") == [])
    let state = await run.state
    #expect(state.reopenable.map(\.description) == ["drain@db1@db4#1"])
    #expect(state.place(state.reopenable) == " on db4 for db1")
    world.fail()
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(
      on("db3") == ["out db1", "in db1", "out db2", "in db2"]
        && on("db4") == ["out db1"] + on("db3"))
  }

  @Test func aLimitDropsNoBalancer() async throws {
    #expect(
      try await world.simulate(Self.body, hosts: 4, limit: ["db2", "db3"]).drive()
        == .ended(.succeeded))
    #expect(on("db3") == ["out db2", "in db2"] && on("db4") == on("db3"))
  }

  @Test func goesOnWithoutALostBalancer() async throws {
    let run = try world.simulate(Self.body, hosts: 4)
    run.fleet.setReachable("db4", false)
    #expect(try await run.drive() == .stopped(.hostUnreachable(["db4"])) && on("db1") == [])
    #expect(await run.state.stepsWithNoOtherHost(than: ["db4"]) == [])
    #expect(try await run.drive(ResumeOptions(without: ["db4"])) == .ended(.succeeded))
    #expect(on("db3") == ["out db1", "in db1", "out db2", "in db2"] && on("db2") == ["restart"])
  }

  @Test func eachBalancerReadsItsOwnOutputAndOtherStepsTheFirst() async throws {
    world.answer("weight@db3", "30")
    world.answer("weight@db4", "40")
    let run = try world.simulate(
      """
      hosts lb is "db3", "db4"
      hosts web is "db1"
      step drain on lb for web { run `out` output w from `weight` check `was $w` rollback at end `set $w $reprise_delegate` }
      step note on lb for web { run `note $w` rollback `:` }
      step tell on web { run `tell $w` rollback `:` }
      """, hosts: 4)
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(
      on("db3") == ["out", "note 30", "set 30 db3"]
        && on("db4") == ["out", "note 40", "set 40 db4"])
    #expect(
      on("db1") == ["tell 30"]
        && world.probes.filter { $0.hasPrefix("was") }.sorted() == ["was 30@db3", "was 40@db4"])
  }

  @Test(arguments: [#""db3""#, #""db3", "db4""#])
  func anAddedBalancerDrainsTheServerBeforeItsWorkGoesOn(before: String) async throws {
    world.fail("restart@db1")
    let run = try world.simulate(Self.body.replacing(#""db3", "db4""#, with: before), hosts: 5)
    #expect(try await run.drive() == .ended(.failed))
    world.fail()
    let review = try await run.review(
      Self.body.replacing(#""db4""#, with: #""db5""#), hosts: Self.hosts, accept: ["drain"])
    #expect(review.problems == [])
    let count = world.log.count
    #expect(try await run.drive(ResumeOptions(review: review)) == .ended(.succeeded))
    #expect(world.log[count...].prefix(2) == ["out db1@db5", "restart@db1"])
    #expect(on("db3") == ["out db1", "in db1", "out db2", "in db2"] && on("db5") == on("db3"))
    // The removed one ends its drain, and gets no other.
    #expect(on("db4") == (before.contains("db4") ? ["out db1", "in db1"] : []))
  }

  @Test func aBalancerMayBeAddedBeforeTheOnlyOneHasAnswered() async throws {
    let run = try world.simulate(Self.body.replacing(#""db3", "db4""#, with: #""db4""#), hosts: 4)
    run.fleet.setReachable("db4", false)
    #expect(try await run.drive() == .stopped(.hostUnreachable(["db4"])))
    run.fleet.setReachable("db4", true)
    let review = try await run.review(Self.body, hosts: Self.hosts.dropLast())
    #expect(try await run.drive(ResumeOptions(review: review)) == .ended(.succeeded))
    #expect(on("db3") == ["out db1", "in db1", "out db2", "in db2"] && on("db4") == on("db3"))
  }

  @Test func startsEachActionOnceWhereverTheEngineIsKilled() async throws {
    let whole = try ChangingWorld().simulate(Self.body, hosts: 4)
    _ = try await whole.drive()
    for event in await 1..<whole.journal.facts.count {
      let world = ChangingWorld()
      let run = try world.simulate(Self.body, hosts: 4)
      await run.journal.crash(at: event)
      _ = try await run.drive()
      await run.journal.crash(at: nil)
      if await run.state.outcome == nil {
        #expect(try await run.drive() == .ended(.succeeded), "killed at \(event)")
      }
      #expect(world.log.count == 10 && Set(world.log).count == 10, "killed at \(event)")
    }
  }

  @Test func onTheEngineItNeedsNoHostAndFewTasksAreAtWorkAtOnce() async throws {
    let run = try world.simulate(
      "step leave for db { run `slow $host` rollback at end `join $host` }", hosts: 80)
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(
      Set(world.log) == Set((1...80).flatMap { ["slow db\($0)@local", "join db\($0)@local"] }))
    #expect(await Array(run.state.hosts.keys) == [.local])
    var (running, most) = (0, 0)
    for fact in await run.journal.facts {
      if case .attemptStarted = fact.event { running += 1 }
      if case .exchangeEnded = fact.event { running -= 1 }
      most = max(most, running)
    }
    #expect(most == Limits.tasksOnEngine)
  }
}
