import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite("Each safeguard is overridden by its own name")
struct SafeguardTests {
  private let world = ChangingWorld()

  /// The run stops again with all other overrides, suggests only this one, and gets past it with that.
  private func expectOnly(_ safeguard: Safeguard, frees run: Simulation, to end: DriveEnd)
    async throws
  {
    let log = world.log
    #expect(
      try await run.drive(
        ResumeOptions(overriding: Set(Safeguard.allCases).subtracting([safeguard]))) != end)
    let state = await run.state
    #expect(world.log == log && state.neededOverrides == [safeguard])
    #expect(try await run.drive(ResumeOptions(overriding: [safeguard])) == end)
    #expect(await run.journal.facts.contains { $0.event == .overridden(safeguard, by: "test") })
  }

  @Test func aLastingCheck() async throws {
    world.fail("fix@local")
    let run = try world.simulate(
      "step look { check `quiet` lasting } step fix { run `fix` rollback `-fix` }")
    _ = try await run.drive()
    world.fail("quiet@local")
    try await expectOnly(.lastingCheck, frees: run, to: .ended(.succeeded))
  }

  @Test func aMissedStep() async throws {
    let run = try world.simulate(
      #"step backup on db where host == "db2" { run `backup` rollback `-b` } step wipe { run `wipe` point of no return "a test" }"#
    )
    run.fleet.setReachable("db2", false)
    _ = try await run.drive()
    try #require(try await run.drive(ResumeOptions(without: ["db2"])) == .ended(.failed))
    try await expectOnly(.missedStep, frees: run, to: .ended(.succeeded))
  }

  @Test func aMovedRole() async throws {
    world.answer("who", "db1")
    world.fail("fix@db1")
    let run = try world.simulate(
      """
      step find { output leader from `who` lasting }
      hosts primary in db from output leader
      rolling primary by 1 { step fix on primary { run `fix` rollback `-fix` } }
      """)
    _ = try await run.drive()
    world.fail()
    world.answer("who", "db2")
    try await expectOnly(.movedRole, frees: run, to: .ended(.succeeded))
  }

  @Test func theLockOfARollback() async throws {
    let run = try world.simulate(
      #"lock "l" on db step fix on db where host == "db1" { run `fix` rollback `-fix` }"#)
    _ = try await run.drive()
    run.fleet.setReachable("db2", false)
    try #require(try await run.rollBack() == .stopped(.hostUnreachable([.host("db2")])))
    try await expectOnly(.rollbackLock, frees: run, to: .ended(.rolledBack))
  }

  @Test func anOverrideThatIsStillNeededIsSuggestedAgain() async throws {
    let run = try world.simulate(
      """
      step look { check `quiet` lasting }
      step backup on db where host == "db2" { run `backup` rollback `-b` }
      step wipe { run `wipe` point of no return "a test" }
      """)
    run.fleet.setReachable("db2", false)
    _ = try await run.drive()
    world.fail("quiet@local")
    _ = try await run.drive(ResumeOptions(without: ["db2"], overriding: [.lastingCheck]))
    let next = await RunSituation(asJournaled: run.state).next
    #expect(next.alternatives.contains(.resumeOverriding([.lastingCheck, .missedStep])))
  }
}
