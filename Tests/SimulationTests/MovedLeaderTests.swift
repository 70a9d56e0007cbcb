import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("Adopting after values have changed")
struct MovedLeaderTests {
  private let world = ChangingWorld()

  private func body(_ filter: String) -> String {
    """
    step find on db { output lead: bool from `lead` lasting }
    step stop on db \(filter) { run `stop` rollback `-stop` }
    step go { confirm "Go on?" }
    """
  }

  /// A run that has stopped db1, the leader, and waits for approval. db3 leads by now.
  private func afterAFailover(_ filter: String, isSeen: Bool) async throws -> Simulation {
    world.answer("lead", "false")
    world.answer("lead@db1", "true")
    let run = try world.simulate(body(filter))
    #expect(try await run.drive() == .stopped(.waitingForPerson))
    world.answer("lead@db1", "false")
    world.answer("lead@db3", "true")
    if isSeen { #expect(try await run.drive() == .stopped(.waitingForPerson)) }
    return run
  }

  private func adopt(
    _ body: String, in run: Simulation, hosts: [String] = ["db1", "db2", "db3"], accept: [String]
  )
    async throws -> DriveEnd
  {
    let review = try await run.review(body, hosts: hosts, accept: accept)
    let end = try await run.drive(ResumeOptions(approving: ["go"], review: review))
    return end == .stopped(.waitingForPerson)
      ? try await run.drive(ResumeOptions(approving: ["go"])) : end
  }

  @Test(arguments: ["where lead when 1 < 2", #"where lead and host != "db2""#], [false, true])
  func theNewLeaderDoesNotGetAnAcceptedStep(_ edited: String, isSeen: Bool) async throws {
    let run = try await afterAFailover("where lead", isSeen: isSeen)
    #expect(try await adopt(body(edited), in: run, accept: ["stop"]) == .ended(.succeeded))
    #expect(world.log == ["stop@db1"])
  }

  @Test(arguments: [false, true])
  func theNewLeaderGetsAStepThatIsNowForAll(isSeen: Bool) async throws {
    let run = try await afterAFailover("where lead", isSeen: isSeen)
    #expect(try await adopt(body(""), in: run, accept: ["stop"]) == .ended(.succeeded))
    #expect(world.log.sorted() == ["stop@db1", "stop@db2", "stop@db3"])
  }

  @Test func anAddedHostGetsAllOfAPhaseThatIsUnderway() async throws {
    let body = """
      step look { output bad: bool from `bad` lasting }
      phase p when bad {
        step backup on db { run `backup` rollback `-backup` }
        step go { confirm "Go on?" }
        step wipe on db { run `wipe` rollback `-wipe` }
      }
      """
    world.answer("bad", "true")
    let run = try world.simulate(body, hosts: 1)
    _ = try await run.drive()
    world.answer("bad", "false")
    _ = try await run.drive()
    let review = try await run.review(body, hosts: ["db1", "db2"], accept: ["p/backup"])
    _ = try await run.drive(ResumeOptions(review: review))
    #expect(try await run.drive(ResumeOptions(approving: ["p/go"])) == .ended(.succeeded))
    #expect(world.log.filter { $0.hasSuffix("db2") } == ["backup@db2", "wipe@db2"])
  }

  @Test func aUseOfAPartWithAnotherOutputIsNoRename() throws {
    func runbook(_ use: String) throws -> TestRunbook {
      try TestRunbook(
        "step find { output x from `x` output y from `y` } " + use,
        parts: ["svc": "part svc(name) { step stop { run `stop $name` rollback `start $name` } }"])
    }
    let (old, new) = try (runbook("use svc(name: x) as one"), runbook("use svc(name: y) as two"))
    let difference = PlanDifference(from: old.plan, old.binding, to: new.plan, new.binding)
    #expect(difference.removed == ["one/stop"] && difference.added == ["two/stop"])
  }

  @Test func anUnusedAnswerDoesNotOutliveItsQuestion() async throws {
    func body(_ database: String) -> String {
      """
      input name = "\(database)"
      step q { ask days: int "Days to keep in $name?" }
      step other { run `other` rollback `-other` }
      step go { confirm "Go on?" }
      step wipe { run `wipe $name $days` rollback `-wipe` }
      """
    }
    var run = try world.simulate(body("one"))
    run.options.answers = [PresetAnswer(.next(name: "days"), text: "3", by: "test")]
    _ = try await run.drive()
    run.options.answers = []
    #expect(try await adopt(body("two"), in: run, accept: ["q"]) == .stopped(.waitingForPerson))
    #expect(world.log == ["other@local"])
  }
}
