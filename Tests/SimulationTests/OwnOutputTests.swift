import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("Checks and rollbacks that read the outputs of their own step")
struct OwnOutputTests {
  private static let create = """
    step create { run `create` output id check `inspect $id` rollback `remove $id` }
    """

  @Test func bothGetWhatTheActionPrinted() async throws {
    let world = ChangingWorld()
    world.answer("create", "c1")
    world.fail("inspect c1@local")
    let run = try world.simulate("on failure rollback " + Self.create)
    #expect(try await run.drive() == .ended(.rolledBack))
    #expect(world.probes == ["inspect c1@local"])
    #expect(world.log == ["create@local", "remove c1@local"])
  }

  @Test func aRollbackDoesNotRunWithoutTheValue() async throws {
    let world = ChangingWorld()
    world.fail("create@local")
    let run = try world.simulate("on failure rollback " + Self.create)
    #expect(try await run.drive() == .stopped(.inDoubt))
    #expect(world.log == ["create@local"])
    #expect(
      TaskValues(of: TaskID("create"), in: await run.state).lostOutputs.map(\.cause) == [.neverSet])
  }

  @Test func aRollbackGetsTheValueAlthoughAnEarlierCheckFailed() async throws {
    let world = ChangingWorld()
    world.answer("read", "c1")
    world.fail("ready@local")
    let run = try world.simulate(
      "on failure rollback step create { run `create` check `ready` output id from `read` rollback `remove $id` }"
    )
    #expect(try await run.drive() == .ended(.rolledBack))
    #expect(world.log.last == "remove c1@local")
  }

  @Test(arguments: ["lag < 10", "`small $lag`"])
  func withinReadsTheOutputAgain(_ check: String) async throws {
    let world = ChangingWorld()
    world.answer("lag@local", inTurn: ["30", "20", "5", "99"])
    world.fail("small 30@local", "small 20@local")
    let run = try world.simulate(
      "step wait { output lag: int from `lag` check \(check) within 1h }")
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(await Array(run.state.outputs.values) == [.int(5)])
  }

  @Test(arguments: ["lag < 10", "`small $lag`"])
  func withinEnds(_ check: String) async throws {
    let world = ChangingWorld()
    world.answer("lag", "30")
    world.fail("small 30@local")
    let run = try world.simulate(
      "step wait { output lag: int from `lag` check \(check) within 1m every 20s }")
    #expect(try await run.drive() == .ended(.failed))
    #expect(await run.outcome(of: "wait") == .failed(.check(0)))
    #expect((2...5).contains(world.probes.count { $0 == "lag@local" }))
  }

  @Test(arguments: [(["NULL", "30", "NULL", "5"], RunOutcome.succeeded), (["NULL"], .failed)])
  func withinOutlastsAnUnreadableOutput(_ answers: [String], _ outcome: RunOutcome) async throws {
    let world = ChangingWorld()
    world.answer("lag@local", inTurn: answers)
    let run = try world.simulate(
      "step wait { output lag: int from `lag` check lag < 10 within 1m every 10s }")
    #expect(try await run.drive() == .ended(outcome))
    #expect((4...8).contains(world.probes.count))
  }

  @Test func withinOutlastsAnOutputWhoseCodeFails() async throws {
    let world = ChangingWorld()
    world.answer("lag", "5")
    world.fail("lag@local")
    let run = try world.simulate(
      "step wait { output lag: int from `lag` check lag < 10 within 1m every 20s }")
    #expect(try await run.drive() == .ended(.failed))
    #expect((3...6).contains(world.probes.count))
  }

  @Test func aFunctionThatACheckCallsGetsTheValueToo() async throws {
    let run = try ChangingWorld().simulate(
      "shell `small() { test $lag -lt 10; }` step wait { output lag: int = 0 from `lag` check `small` }"
    )
    #expect(await run.state.index.step("wait")?.checks.map(\.ownOutputs) == [["lag"]])
  }

  @Test func suchACheckSettlesNoDoubt() async throws {
    let (world, run) = try await ChangingWorld.losingAHost(
      "step install on db { run `slow` output id from `read` check `inspect $id` rollback `undo` }")
    run.fleet.powerCut("db2")
    run.fleet.setReachable("db2", true)
    #expect(try await run.drive() == .stopped(.inDoubt))
    #expect(!world.probes.contains { $0.hasSuffix("db2") })
  }

  @Test func aForecastRunsThem() async throws {
    let trial = try await ForecastTrial(
      TestRunbook("step look on db { output n from `echo x` check `on $n db1` }", hosts: 2))
    #expect(trial["look@db2"] == .stops(.check, 0, .doesNotHold))
    #expect(trial.contradictions == [])
  }
}
