import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite("A temporary change that is undone even when the run fails")
struct LiftingTests {
  private static let grant = "step allow { run `grant` rollback at end or failure `revoke` }\n"
  private static let body =
    grant + """
      step drain on db { run `out` rollback at end `in` }
      step migrate on db { run `migrate` rollback anytime `unmigrate` }
      """
  private let world = ChangingWorld()

  private var log: [String] { Self.log(of: world) }

  private static func log(of world: ChangingWorld) -> [String] {
    world.log.map { String($0.prefix { $0 != "@" }) }
  }

  private func exposed(in run: Simulation) async -> [String] {
    RunSituation(asJournaled: await run.state).stillChanged.exposed.map {
      "\($0.task): \($0.why.english)"
    }
  }

  private func end(_ run: Simulation, _ open: (RunState, RunOpening.Opener) throws -> RunOpening)
    async throws -> DriveEnd
  {
    let state = await run.state
    let opener = RunOpening.Opener(
      process: 1, epoch: state.owner.epoch + 1, operator: "test", now: run.clock.now())
    return try await run.drive(open(state, opener))
  }

  @Test func isUndoneAfterAFailureAndMadeAgainByAResumeWhileADrainStays() async throws {
    world.fail("migrate@db1")
    let run = try world.simulate(Self.body, hosts: 1)
    #expect(
      try await run.drive() == .ended(.failed) && log == ["grant", "out", "migrate", "revoke"])
    world.fail()
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(log.dropFirst(4) == ["grant", "migrate", "in", "revoke"])
  }

  @Test(arguments: [
    "rolling db by 1 { on failure continue up to 1\n phase work { STEPS } }",
    "rolling db by 1 in parallel up to 1 { on failure continue up to 1\n phase work { STEPS } }",
  ])
  func doesNotLastForTheRestOfARollout(_ loop: String) async throws {
    let steps = """
      step allow on db { run `grant` rollback at end or failure `revoke` }
      step migrate on db { run `migrate` rollback anytime `unmigrate` }
      """
    world.fail("migrate@db1")
    let run = try world.simulate(loop.replacing("STEPS", with: steps), hosts: 2)
    #expect(try await run.drive() == .ended(.failed))
    #expect(log == ["grant", "migrate", "revoke", "grant", "migrate", "revoke"])
    world.fail()
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(world.log.dropFirst(6) == ["grant@db1", "migrate@db1", "revoke@db1"])
  }

  @Test func aRollbackMakesItAgainAndUndoesItAfterwards() async throws {
    world.fail("migrate@db1", "unmigrate@db1")
    let run = try world.simulate(Self.body, hosts: 1)
    _ = try await run.drive()
    #expect(
      try await end(run) { try RunOpening(rollingBack: $0, by: $1) } == .ended(.rollbackFailed))
    world.fail()
    #expect(try await run.drive() == .ended(.rolledBack))
    #expect(
      log.dropFirst(4) == ["grant", "unmigrate", "revoke", "grant", "unmigrate", "in", "revoke"])
  }

  @Test func noCheckUnderItIsAskedBeforeItIsMadeAgain() async throws {
    let run = try world.simulate(
      Self.grant + """
        step first on db { check `reach` lasting }
        step second on db { run `work` check `works` rollback `undo` }
        """, hosts: 1)
    world.fail("works@db1")
    #expect(try await run.drive() == .ended(.failed))
    world.fail("grant@local")
    let asked = world.probes
    #expect(try await run.drive() == .ended(.failed) && world.probes == asked)
    world.fail()
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(
      world.probes.dropFirst(asked.count) == ["reach@db1", "works@db1"]
        && log.count { $0 == "work" } == 1)
  }

  @Test func isUndoneIfItsOwnCheckFails() async throws {
    let run = try world.simulate(
      "step allow { run `grant` check `open` rollback at end or failure `revoke` }")
    world.fail("open@local")
    #expect(try await run.drive() == .ended(.failed))
    world.fail()
    #expect(
      try await run.drive() == .ended(.succeeded) && log == ["grant", "revoke", "grant", "revoke"])
  }

  @Test(arguments: [true, false])
  func afterItsOwnActionHasFailedItIsUndoneOnlyIfThatIsSafe(isAnytime: Bool) async throws {
    world.fail("grant@local")
    let run = try world.simulate(
      Self.grant.replacing("failure", with: isAnytime ? "failure anytime" : "failure"))
    #expect(try await run.drive() == .ended(.failed) && log.contains("revoke") == isAnytime)
    #expect(await exposed(in: run).count == (isAnytime ? 0 : 1))
  }

  @Test func aFailedUndoIsNamedAndDoesNotKeepOthersInPlace() async throws {
    world.fail("migrate@db1", "close@local")
    let run = try world.simulate(
      Self.body.replacing(
        "step drain", with: "step port { run `open` rollback at end or failure `close` } step drain"
      ), hosts: 1)
    #expect(try await run.drive() == .ended(.failed) && log.suffix(2) == ["close", "revoke"])
    #expect(await exposed(in: run) == ["port: undoing it failed"])
    world.fail()
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(log.dropFirst(6) == ["grant", "close", "open", "migrate", "in", "close", "revoke"])
  }

  @Test func closingTheRunTriesAFailedUndoAgain() async throws {
    world.fail("migrate@db1", "revoke@local")
    let run = try world.simulate(Self.body, hosts: 1)
    _ = try await run.drive()
    world.fail()
    #expect(try await end(run) { try RunOpening(closing: $0, by: $1) } == .ended(.closed))
    #expect(log.dropFirst(3) == ["revoke", "revoke"])
    #expect(await exposed(in: run) == [])
  }

  @Test func staysWhileTheRunWaitsForAnAnswerAndGoesWithACancel() async throws {
    let run = try world.simulate(Self.grant + #"step ask { confirm "Go on?" }"#)
    #expect(try await run.drive() == .stopped(.waitingForPerson) && log == ["grant"])
    #expect(try await end(run) { try RunOpening(cancelling: $0, by: $1) } == .ended(.cancelled))
    #expect(log == ["grant", "revoke"])
  }

  @Test func isUndoneWhenTheRunStopsForALostHost() async throws {
    let run = try world.simulate(
      Self.body.replacing("step allow", with: "step allow for db"), hosts: 2)
    run.fleet.setReachable("db2", false)
    #expect(try await run.drive() == .stopped(.hostUnreachable(["db2"])))
    #expect(log == ["grant", "grant", "out", "revoke", "revoke"])
    #expect(try await run.drive(ResumeOptions(without: ["db2"])) == .ended(.succeeded))
    #expect(log.dropFirst(5) == ["grant", "migrate", "in", "revoke"])
  }

  @Test func staysUnderAnActionThatMayStillRunUntilItsHostIsLeftBehind() async throws {
    let (world, run) = try await ChangingWorld.losingAHost(
      "step allow for db { run `grant $host` rollback at end or failure `revoke $host` } step install on db { run `slow` rollback `undo` }"
    )
    #expect(!world.log.contains { $0.hasPrefix("revoke") })
    #expect(
      await exposed(in: run).first == "allow@db1: an action that needs it may still be running")
    #expect(try await run.drive(ResumeOptions(without: ["db2"])) == .ended(.succeeded))
    #expect(
      world.log.filter { $0.hasPrefix("revoke") }.sorted() == (1...3).map { "revoke db\($0)@local" }
    )
  }

  @Test func aBatchThatFailsUndoesItBeforeTheNextBegins() async throws {
    world.fail("work@db1")
    let run = try world.simulate(
      """
      rolling db by 1 {
        on failure continue up to 1
        step allow on db { run `grant` rollback at end or failure `revoke` }
        step work on db { run `work` rollback `undo` }
      }
      """, hosts: 2)
    #expect(try await run.drive() == .ended(.failed))
    world.fail()
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(
      world.log == ["db1", "db2", "db1"].flatMap { ["grant@\($0)", "work@\($0)", "revoke@\($0)"] })
  }

  /// The kill comes in the run that fails, or in the resume that succeeds.
  @Test func survivesAKillAtEveryEvent() async throws {
    func play(killedAt event: Int?) async throws -> (log: [String], events: Int) {
      let world = ChangingWorld()
      let run = try world.simulate(Self.body, hosts: 1)
      await run.journal.crash(at: event)
      world.fail("migrate@db1")
      for wanted in [RunOutcome.failed, .succeeded] {
        _ = try await run.drive()
        if await run.state.outcome != wanted {
          await run.journal.crash(at: nil)
          #expect(try await run.drive() == .ended(wanted), "killed at \(event ?? 0)")
        }
        world.fail()
      }
      return (Self.log(of: world), await run.journal.facts.count)
    }
    let whole = try await play(killedAt: nil)
    for event in 1..<whole.events {
      #expect(try await play(killedAt: event).log == whole.log, "killed at \(event)")
    }
  }
}
