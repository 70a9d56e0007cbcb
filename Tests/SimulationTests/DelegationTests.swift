import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite("A step that runs on one host for others")
struct DelegationTests {
  private static let body = """
    hosts lb is "db3"
    hosts web is "db1", "db2"
    rolling web by 2 {
      on failure continue up to 1
      step drain on lb for web { run `out $host $host_role` check `idle $host` rollback at end `in $host` }
      step restart on web { run `restart` rollback `-restart` }
    }
    """
  private let world = ChangingWorld()

  @Test func readsTheColumnsOfEachHost() async throws {
    #expect(try await world.simulate(Self.body).drive() == .ended(.succeeded))
    #expect(
      [0, 2, 4].map { world.log[$0...$0 + 1].sorted() } == [
        ["out db1 db@db3", "out db2 db@db3"], ["restart@db1", "restart@db2"],
        ["in db1@db3", "in db2@db3"],
      ])
  }

  @Test func survivesALimit() async throws {
    let run = try world.simulate(Self.body, limit: ["db2"])
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(world.log == ["out db2 db@db3", "restart@db2", "in db2@db3"])
    #expect(await Narrowing(run.state).skippedSteps == [])
  }

  @Test(arguments: [("restart@db1", true), ("idle db1@db3", false)])
  func aFailureIsThatOfTheHostItRunsFor(_ failing: String, isRestarted: Bool) async throws {
    world.fail(failing)
    let run = try world.simulate(Self.body)
    #expect(try await run.drive() == .ended(.failed))
    #expect(world.log.contains("restart@db1") == isRestarted && world.log.contains("restart@db2"))
    #expect(world.log.filter { $0.hasPrefix("in") } == ["in db2@db3"])
    world.fail()
    var options = ResumeOptions()
    options.only = ["db1"]
    #expect(try await run.drive(options) == .ended(.succeeded) && world.log.last == "in db1@db3")
  }

  @Test func stopsForItsDelegateAndSaysWhatDoingWithoutItSkips() async throws {
    let run = try world.simulate(
      Self.body.replacing("on failure continue up to 1", with: ""), limit: ["db1"])
    run.fleet.setReachable("db3", false)
    #expect(try await run.drive() == .stopped(.hostUnreachable([.host("db3")])) && world.log == [])
    #expect(await run.state.stepsWithNoOtherHost(than: ["db3"]) == ["drain"])
    #expect(
      try await run.drive(ResumeOptions(without: ["db3"])) == .ended(.succeeded)
        && world.log == ["restart@db1"])
  }

  @Test func drainsNoDispensableHostThatIsDown() async throws {
    let run = try world.simulate(
      Self.body.replacing("hosts web is", with: "hosts web dispensable is"))
    run.fleet.setReachable("db1", false)
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(world.log == ["out db2 db@db3", "restart@db2", "in db2@db3"])
  }

  @Test func startsEachActionOnceWhereverTheEngineIsKilled() async throws {
    let whole = try ChangingWorld().simulate(Self.body)
    _ = try await whole.drive()
    for event in await 1..<whole.journal.facts.count {
      let world = ChangingWorld()
      let run = try world.simulate(Self.body)
      await run.journal.crash(at: event)
      _ = try await run.drive()
      await run.journal.crash(at: nil)
      if await run.state.outcome == nil {
        #expect(try await run.drive() == .ended(.succeeded), "killed at \(event)")
      }
      #expect(world.log.count == 6 && Set(world.log).count == 6, "killed at \(event)")
    }
  }

  @Test func anEditCannotMoveItOnceItHasRun() async throws {
    world.fail("restart@db1")
    let run = try world.simulate(Self.body)
    _ = try await run.drive()
    let review = try await run.review(
      Self.body.replacing(#"is "db3""#, with: #"is "db2""#), accept: ["drain"])
    #expect(review.problems == [.redelegated("drain")])
  }

  @Test(arguments: [
    ("step s for db on one { check `c` }", "`on` must come before `for`"),
    ("step s for db { reboot }", "`reboot` can't be delegated"),
    ("step s on any one for db { check `c` }", "can't be `on any`"),
    (#"step s on one for db { write "/etc/x" { content "x" } }"#, "`write` can't be delegated"),
    (
      "step a on one { output o from `o` } hosts f in db from output o step s on f for db { check `c` }",
      "known only during the run"
    ),
  ])
  func isRefused(_ steps: String, because reason: String) {
    #expect { _ = try TestRunbook(#"hosts one is "db1" "# + steps) } throws: {
      "\($0)".contains(reason)
    }
  }
}
