import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("A step on any one host")
struct AnyHostTests {
  private static let body = """
    step look on any db { output leader from `who` }
    step act on any db { run `act $leader` rollback `undo` }
    """

  @Test func theFirstHostIsEnoughAndGivesASingleValue() async throws {
    let world = ChangingWorld()
    world.answer("who", "db3")
    let run = try world.simulate(Self.body)
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(world.log == ["act db3@db1"])
    #expect(await run.state.hosts.keys.sorted() == ["db1"])
  }

  @Test func hostsThatDoNotAnswerArePassedOver() async throws {
    let world = ChangingWorld()
    let run = try world.simulate(Self.body)
    for host in ["db1", "db2"] { run.fleet.setReachable(host, false) }
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(world.log == ["act @db3", "undo@db3"])
  }

  @Test func withNoHostTheRunStopsAndAResumeTakesTheOneThatIsBack() async throws {
    let world = ChangingWorld()
    let run = try world.simulate(Self.body)
    for host in ["db1", "db2", "db3"] { run.fleet.setReachable(host, false) }
    #expect(try await run.drive() == .stopped(.hostUnreachable(["db1"])))
    run.fleet.setReachable("db2", true)
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(world.log == ["act @db2"])
  }

  private func losingTheHost(of step: String, _ body: String) async throws -> (
    ChangingWorld, Simulation
  ) {
    let (world, run) = try await Simulation.killed {
      let world = ChangingWorld()
      return (world, try world.simulate(body))
    } after: {
      if case .attemptStarted(let id, _) = $0 { id.step == step } else { false }
    }
    run.fleet.setReachable("db1", false)
    return (world, run)
  }

  @Test func aReadOnlyStepMovesAwayFromALostHost() async throws {
    let (world, run) = try await losingTheHost(of: "look", Self.body)
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(world.log == ["act @db2"])
  }

  @Test func anActionThatMayHaveRunNeverMoves() async throws {
    let (world, run) = try await losingTheHost(of: "act", Self.body)
    #expect(try await run.drive() == .stopped(.hostUnreachable(["db1"])))
    #expect(try await run.drive(ResumeOptions(without: ["db1"])) == .ended(.succeeded))
    #expect(!world.log.contains { !$0.hasSuffix("db1") })
    #expect(await run.state.hostsLeftBehind.first?.unknown.map(\.name) == ["act@db1"])
  }

  @Test func aFailedActionMovesOnlyWithoutItsHost() async throws {
    let world = ChangingWorld()
    world.fail("act @db1")
    let run = try world.simulate(Self.body)
    #expect(try await run.drive() == .ended(.failed))
    run.fleet.setReachable("db1", false)
    #expect(try await run.drive() == .stopped(.hostUnreachable(["db1"])))
    #expect(try await run.drive(ResumeOptions(without: ["db1"])) == .ended(.succeeded))
    #expect(world.log == ["act @db1", "act @db2"])
  }

  @Test func whereAndEarlierFailuresNarrowTheChoice() async throws {
    let world = ChangingWorld()
    world.fail("prepare@db1")
    let run = try world.simulate(
      """
      on failure continue
      step prepare on db { run `prepare` rollback `undo` }
      step act on any db where host != "db2" { run `act` rollback `undo` }
      """)
    #expect(try await run.drive() == .ended(.failed))
    #expect(world.log.filter { $0.hasPrefix("act") } == ["act@db3"])
  }

  @Test func anAddedHostDoesNotGetTheStepToo() async throws {
    let world = ChangingWorld()
    let body = Self.body + " step last { check `last` }"
    world.fail("last@local")
    let run = try world.simulate(body)
    #expect(try await run.drive() == .ended(.failed))
    world.fail()
    let review = try await run.review(
      body, hosts: ["db0", "db1", "db2", "db3"], accept: ["look", "act"])
    #expect(try await run.drive(ResumeOptions(review: review)) == .ended(.succeeded))
    #expect(world.log == ["act @db1"])
  }

  @Test func aForecastAsksAHostThatAnswers() async throws {
    let (runbook, fleet) = (try TestRunbook(Self.body), SimulatedFleet())
    fleet.setReachable("db1", false)
    let forecast = try await Forecaster(
      runbook.plan, runbook.binding, name: "plan", directory: "/", startsThere: false,
      transport: fleet, clock: FrozenClock(), secrets: nil
    ).forecast()
    #expect(
      forecast.items.map { "\($0.task) \($0.verdict)" } == ["look@db2 holds", "act@db2 wouldRun"])
  }
}
