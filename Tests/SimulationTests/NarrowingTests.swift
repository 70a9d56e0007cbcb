import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite("Narrowing a run is visible, and removes no guard")
struct NarrowingTests {
  private static let groups = #"hosts last is "db3" step end on last when false { check `c` } "#
  private static let wipe = #"step wipe on db { run `wipe` point of no return "a test" } "#
  private static let fix = "step fix on db { run `fix` rollback `-fix` } "
  private let world = ChangingWorld()

  private func limited(_ body: String) throws -> Simulation {
    world.answer("leads", "false")
    world.answer("who", "db3")
    return try world.simulate(Self.groups + body, limit: ["db1"])
  }

  private func closing(_ state: RunState) -> String {
    ClosingText(
      state, status: .ended(state.outcome ?? .failed), clock: .utc, commands: Commands(),
      now: .init(milliseconds: 0), evidence: .init()
    ).lines.rendered(.plain)
  }

  static let skipped: [String] = [
    "step s on last { BODY }",
    "rolling last by 1 { step s { BODY } }",
    #"step s on db where name == "db2" { BODY }"#,
    "step a on db { output leads: bool from `leads` } step s on db where leads { BODY }",
    "step a { output who from `who` } hosts found in db from output who step s on found { BODY }",
    #"for item in ["a"] { step s on last { BODY } }"#,
  ]

  @Test(arguments: skipped)
  func aSkippedStepIsNamedAndNotCounted(_ block: String) async throws {
    let run = try limited(Self.fix + block.replacing("BODY", with: "check `c`"))
    #expect(try await run.drive() == .ended(.succeeded) && world.log == ["fix@db1"])
    let state = await run.state
    let names = RunSituation(asJournaled: state).skippedByLimit
    #expect(names.count == 1 && names[0].hasSuffix("s"))
    let closing = closing(state)
    #expect(
      closing.contains("s not run: no host within --limit") && closing.contains(", 1 not run"))
  }

  @Test(arguments: [
    "step s on db { check `c` }", #"step s on db where name == "db9" { check `c` }"#,
    "step s on last when false { check `c` }",
    "step a { output leads: bool from `leads` } step s on last when leads { check `c` }",
    "first of { phase one { step a { check `c` } } phase two { step s on last { check `c` } } }",
    "rolling db by 1 { step s on db { check `c` } }",
  ])
  func aStepThatWouldNotHaveRunAnywayIsNoObstacle(_ block: String) async throws {
    let run = try limited(block + Self.wipe)
    #expect(try await run.drive() == .ended(.succeeded) && world.log == ["wipe@db1"])
    #expect(await Narrowing(run.state).skippedSteps == [])
  }

  @Test(arguments: skipped, [("require `c`", wipe), (#"confirm "Go?" by "dba""#, fix)])
  func aSkippedGuardStopsTheChangeUntilItIsOverriddenByName(
    _ block: String, _ pair: (String, String)
  ) async throws {
    let run = try limited("on failure rollback " + block.replacing("BODY", with: pair.0) + pair.1)
    #expect(try await run.drive() == .ended(.failed))
    #expect(await run.state.neededOverrides == [.skippedGuard])
    var drift = ResumeOptions()
    drift.overrides = [.missedStep]
    #expect(try await run.drive(drift) == .ended(.failed) && world.log == [])
    #expect(try await run.drive(ResumeOptions(overriding: [.skippedGuard])) == .ended(.succeeded))
    #expect(world.log.count == 1)
  }

  @Test func aDefaultDoesNotAnswerForTheHostsOutside() async throws {
    let run = try limited(
      #"step a on last { output busy: bool = false from `busy` } step go when busy { confirm "Go?" by "dba" } "#
        + Self.fix)
    #expect(try await run.drive() == .ended(.failed) && world.log == [])
  }

  @Test func aBatchNeedsNoGuardOfAnotherBatch() async throws {
    let run = try limited(
      #"rolling db by 1 { step go on db where name == "db2" { confirm "Go?" by "dba" } \#(Self.wipe) }"#
    )
    #expect(try await run.drive() == .ended(.succeeded) && world.log == ["wipe@db1"])
  }

  @Test(arguments: [
    (
      #"hosts vault is "db3" step backup on vault"#,
      DriveEnd.stopped(.hostUnreachable([.host("db3")]))
    ),
    (#"step backup on all where name == "db3""#, .ended(.failed)),
  ])
  func aDispensableHostTakesNoOnlyBackupWithIt(_ backup: String, _ end: DriveEnd) async throws {
    let run = try world.simulate(
      """
      hosts all dispensable where name != ""
      step look on all { check `c` }
      \(backup) { run `backup` rollback `-backup` }
      step prune on all { run `prune` rollback `-prune` }
      """)
    run.fleet.setReachable("db3", false)
    #expect(try await run.drive() == end && world.log == [])
    #expect(
      try await run.drive(ResumeOptions(without: ["db3"], overriding: [.missedStep]))
        == .ended(.succeeded))
    #expect(world.log.sorted() == ["prune@db1", "prune@db2"])
  }

  @Test func inALargerBatchOneHostMayGuardAnother() async throws {
    let run = try limited(
      #"rolling db by 3 { step go on db where name == "db2" { confirm "Go?" by "dba" } \#(Self.wipe) }"#
    )
    #expect(try await run.drive() == .ended(.failed) && world.log == [])
  }

  @Test(arguments: [
    ("", "run `backup` rollback `-backup`"), (" = false", #"confirm "Go?" by "dba""#),
  ])
  func aDroppedHostMayBeTheOneThatAWhereMeans(_ fallback: String, _ body: String) async throws {
    world.answer("leads", "false")
    let run = try world.simulate(
      """
      hosts all dispensable where name != ""
      step look on all { output leads: bool\(fallback) from `leads` }
      step s on all where leads { \(body) }
      step prune on all { run `prune` rollback `-prune` }
      """)
    run.fleet.setReachable("db3", false)
    #expect(try await run.drive() == .ended(.failed) && world.log == [])
  }

  @Test func aListThatIsSureToBeShortIsKnownAheadAndCanBeOverridden() async throws {
    world.answer("key", "k")
    let run = try limited(
      #"step get on db where name == "db1" { output key = "none" from `key` } step put { run `put $key_by_host` rollback `-put` }"#
    )
    #expect(await run.state.firstReaderOfShortList?.step == "put")
    #expect(try await run.drive() == .ended(.failed))
    #expect(await run.state.neededOverrides == [.shortList])
    #expect(try await run.drive(ResumeOptions(overriding: [.shortList])) == .ended(.succeeded))
    #expect(world.log == ["put db1\tk@local"])
  }

  enum Loss { case limit, without }

  private func listing(_ reader: String, default: String = "", _ loss: Loss) async throws -> (
    DriveEnd, RunState
  ) {
    world.answer("key", "k")
    let run = try world.simulate(
      "step get on db { output key\(`default`) from `key` } " + reader,
      limit: loss == .limit ? ["db1", "db2"] : nil)
    if loss == .without {
      await run.journal.crash(at: 3)
      _ = try await run.drive()
      await run.journal.crash(at: nil)
    }
    return (
      try await run.drive(ResumeOptions(without: loss == .without ? ["db3"] : [])), await run.state
    )
  }

  @Test(
    arguments: [
      "step put { run `put $key_by_host` rollback `-put` }",
      "step all { output keys from `join $key_by_host` } step put { run `put $keys` rollback `-put` }",
      #"step put when key_by_host != "" { run `put` rollback `-put` }"#,
    ], [Loss.limit, .without])
  func aListThatLacksAHostReachesNoChange(_ reader: String, _ loss: Loss) async throws {
    let (end, state) = try await listing(reader, default: #" = "none""#, loss)
    #expect(end == .ended(.failed) && world.log == [])
    #expect(closing(state).contains("db3, where `get` sets it"))
  }

  @Test(arguments: [Loss.limit, .without])
  func aListMayBeShortForAReportOrIfItsDefaultIsEmpty(_ loss: Loss) async throws {
    _ = try await listing("step say { check `say $key_by_host` }", default: #" = "none""#, loss)
    _ = try await listing(
      "step put { run `put $key_by_host` rollback `-put` }", default: #" = """#, loss)
    #expect(
      world.probes.contains("say db1\tk\ndb2\tk@local") && world.log == ["put db1\tk\ndb2\tk@local"]
    )
  }
}
