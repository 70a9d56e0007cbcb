import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite("No change follows a step that was left without hosts")
struct HostlessStepTests {
  enum Loss: CaseIterable { case limit, lostHost, failure }

  private static let groups: String = #"hosts primary is "db1" hosts standby is "db2" "#
  private static let backup: String = "run `backup` rollback anytime `-backup`"
  private static let migrate: String =
    " step migrate on primary { run `migrate` rollback anytime `-migrate` }"
  private static let install: String =
    "step install on db { run `install` rollback anytime `-install` } "
  private let world: ChangingWorld = ChangingWorld()

  private var hasMigrated: Bool { world.log.contains("migrate@db1") }

  /// Runs the steps and then `migrate`, without db2.
  private func run(_ steps: String, after loss: Loss) async throws -> Simulation {
    world.answer("old", "false")
    let start: String = loss == .failure ? "on failure continue " + Self.install : ""
    let end: String = " step unused on standby when false { check `c` }"
    let run: Simulation = try world.simulate(
      Self.groups + start + steps + Self.migrate + end,
      limit: loss == .limit ? ["db1", "db3"] : nil)
    if loss == .failure { world.fail("install@db2") }
    if loss == .lostHost { run.fleet.setReachable("db2", false) }
    if try await run.drive() == .stopped(.hostUnreachable(["db2"])) {
      _ = try await run.drive(ResumeOptions(without: ["db2"]))
    }
    return run
  }

  @Test(
    arguments: [
      "step backup on standby { \(backup) }",
      "step backup on any standby { \(backup) }",
      "step backup on db where name == \"db2\" { \(backup) }",
      "step backup on standby when true { \(backup) }",
      "phase save { step backup on standby { \(backup) } }",
      "rolling standby by 1 { step backup on standby { \(backup) } }",
      "for item in [\"a\"] { step backup on standby { \(backup) } }",
    ], Loss.allCases)
  func theChangeWaitsUntilThatIsOverridden(_ steps: String, _ loss: Loss) async throws {
    let run: Simulation = try await run(steps, after: loss)
    #expect(await run.state.outcome == .failed && !hasMigrated)
    _ = try await run.drive()
    #expect(!hasMigrated)
    let needed: [Safeguard] = await run.state.neededOverrides
    #expect(needed == [loss == .limit ? .skippedGuard : .missedStep])
    _ = try await run.drive(ResumeOptions(overriding: Set(needed)))
    #expect(hasMigrated && !world.log.contains { $0.hasPrefix("backup") })
  }

  @Test(
    arguments: [
      "hosts spare optional is \"db2\" step backup on spare { \(backup) }",
      "step backup on standby { \(backup) on failure continue }",
      "step backup on standby when false { \(backup) }",
      "step backup on db where name == \"db9\" { \(backup) }",
      "step backup on any db { \(backup) }",
      "step backup on db { \(backup) }",
      "rolling db by 1 { step backup on db { \(backup) } }",
      "step look on db { output old: bool = false from `old` } step backup on db where old { \(backup) }",
      "first of { phase a { step s { \(backup) } } phase b { step s on standby { \(backup) } } }",
    ], Loss.allCases)
  func aStepThatIsOptionalOrHasRunElsewhereHoldsNothingBack(_ steps: String, _ loss: Loss)
    async throws
  {
    _ = try await run(steps, after: loss)
    #expect(hasMigrated)
  }

  @Test func aResumeThatRepairsTheFailedHostNeedsNoOverride() async throws {
    let run: Simulation = try await run(
      "step backup on standby { \(Self.backup) }", after: .failure)
    #expect(await RunSituation(asJournaled: run.state).next.main == .resume)
    world.fail()
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(world.log.suffix(3) == ["install@db2", "backup@db2", "migrate@db1"])
  }

  @Test(arguments: ["", "on failure rollback"])
  func aBlockThatStopsBeforeTheStepHoldsTheChangeBack(_ policy: String) async throws {
    world.fail("install@db2")
    let run: Simulation = try world.simulate(
      Self.groups + "on failure continue phase save { \(policy) " + Self.install
        + "step backup on standby { \(Self.backup) } }" + Self.migrate)
    #expect(try await run.drive() == .ended(.failed) && !hasMigrated)
    _ = try await run.drive(ResumeOptions(overriding: [.missedStep]))
    #expect(hasMigrated)
  }

  @Test func oneCommandLeavesTheHostBehindAndOverridesTheStepsThatTheScreenNames() async throws {
    let run: Simulation = try world.simulate(
      Self.groups + "step backup on standby { \(Self.backup) }" + Self.migrate)
    run.fleet.setReachable("db2", false)
    _ = try await run.drive()
    #expect(await HostlessSteps(run.state).foreseen(without: ["db2"]) == ["backup"])
    let end: DriveEnd = try await run.drive(
      ResumeOptions(without: ["db2"], overriding: [.missedStep]))
    #expect(end == .ended(.succeeded) && world.log == ["migrate@db1"])
  }

  private static let restart: String =
    "step restart on web { run `restart` rollback anytime `-restart` }"

  private func foreseen(_ steps: String, limit: Set<String>) throws -> [StepPath] {
    let runbook: TestRunbook = try TestRunbook(
      #"hosts web optional is "db1", "db2" hosts lb is "db3" step first on lb when false { check `c` } "#
        + steps)
    let state: RunState = RunState(plan: runbook.plan, binding: runbook.binding.limited(to: limit))
    return HostlessSteps(state).foreseen?.steps ?? []
  }

  @Test(arguments: [
    "require `others-are-up`", #"confirm "Restart?""#,
    "run `drain` rollback at end anytime `enable`",
    "unless `drained` run `drain` rollback anytime `enable`",
  ])
  func aLimitIsKnownToSkipTheStepBeforeAnythingRuns(_ body: String) throws {
    let steps: String = "rolling web by 1 { step before on lb { \(body) } \(Self.restart) }"
    #expect(try foreseen(steps, limit: ["db2"]) == ["before"])
    #expect(try foreseen(steps, limit: ["db2", "db3"]) == [])
    #expect(try foreseen(steps, limit: ["db3"]) == [])
  }

  @Test func aCheckAfterTheChangeGuardsOnlyAFurtherBatch() throws {
    let steps: String = "rolling web by 1 { \(Self.restart) step healthy on lb { check `c` } }"
    #expect(try foreseen(steps, limit: ["db2"]) == [])
    #expect(try foreseen(steps, limit: ["db1", "db2"]) == ["healthy"])
  }

  @Test(arguments: [
    "rolling web by 1 { step drain on lb for web { \(backup) } \(restart) }",
    "rolling web by 1 { step demote on web where name == \"db1\" { \(backup) } \(restart) }",
    "\(restart) step report on lb { check `c` }",
    "step drain on lb { \(backup) } step restart on web where name == \"db9\" { \(backup) }",
  ])
  func aLimitThatTakesNothingFromAChangeIsAccepted(_ steps: String) throws {
    #expect(try foreseen(steps, limit: ["db2"]) == [])
  }
}
