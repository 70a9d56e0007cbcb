import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("A run needs only the hosts that have work")
struct UnneededHostTests {
  private let world = ChangingWorld()

  @Test(arguments: [[], ["db1"]])
  func anotherHostReadsALastingOutputAgain(without: [String]) async throws {
    world.answer("leader", "db1")
    let run = try world.simulate(
      """
      step find on any db { output leader from `leader` lasting }
      hosts primary in db from output leader
      step go { confirm "Continue?" }
      step work on primary { run `work` no rollback "a test" }
      """)
    #expect(try await run.drive() == .stopped(.waitingForPerson))
    run.fleet.setReachable("db1", false)
    world.answer("leader", "db3")
    #expect(
      try await run.drive(ResumeOptions(without: without, approving: ["go"])) == .ended(.succeeded))
    #expect(world.log == ["work@db3"])
  }

  @Test func aLimitDefersTheCheckThatAHostOutsideItWouldRepeat() async throws {
    world.fail("work@db3")
    let run = try world.simulate(
      """
      hosts voters is "db1", "db2"
      hosts worker is "db3"
      step quorum on any voters { check `quorum` lasting }
      step work on worker { run `work` rollback `undo` }
      """)
    _ = try await run.drive()
    #expect(try await run.drive(ResumeOptions(without: ["db1"])) == .ended(.failed))
    run.fleet.setReachable("db2", false)
    world.fail()
    var options = ResumeOptions()
    options.only = ["db3"]
    #expect(try await run.drive(options) == .ended(.succeeded))
  }

  @Test func aStepThatLosesItsAnyReachesTheOtherHosts() async throws {
    func body(_ any: String) -> String {
      "step flush on \(any) db { run `flush` no rollback \"a test\" } step verify { check `ready` }"
    }
    world.fail("ready@local")
    let run = try world.simulate(body("any"))
    _ = try await run.drive()
    world.fail()
    let review = try await run.review(body(""), accept: ["flush"])
    #expect(try await run.drive(ResumeOptions(review: review)) == .ended(.succeeded))
    #expect(world.log.sorted() == ["flush@db1", "flush@db2", "flush@db3"])
  }

  @Test func anApplyNeedsNoHostWithoutAFile() async throws {
    let run = try world.simulate(
      #"phase conf { step set on any db { write "/etc/a" { content "a" } } apply `reload` }"#)
    run.fleet.setReachable("db1", false)
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(world.log.map { $0.suffix(3) } == ["db2", "db2"])
  }

  @Test(arguments: ["stop", "continue"])
  func aDispensableHostIsLeftBehindInTheFirstBatch(policy: String) async throws {
    let run = try world.simulate(
      """
      hosts g dispensable where role == "db"
      rolling g by 1 { on failure \(policy) step patch on g { run `patch` no rollback "a test" } }
      """)
    run.fleet.setReachable("db1", false)
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(world.log == ["patch@db2", "patch@db3"])
  }

  @Test func noHostIsLeftBehindIfNoneAnswers() async throws {
    let run = try world.simulate(
      """
      hosts g dispensable where role == "db"
      rolling g by 1 { step patch on g { run `patch` no rollback "a test" } }
      """)
    for host in ["db1", "db2", "db3"] { run.fleet.setReachable(host, false) }
    #expect(try await run.drive() == .stopped(.hostUnreachable([.host("db1")])))
    #expect(await run.state.namesLeftBehind == [])
  }
}
