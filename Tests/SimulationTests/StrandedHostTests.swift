import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite("Under `continue`, a failure on one host stops a nested block for the others")
struct StrandedHostTests {
  private let world = ChangingWorld()

  /// `stop` fails on db1.
  private func failedRun(_ body: String, alsoFailing others: String...) async throws -> Simulation {
    let text = ["stop", "backup", "wipe"].reduce(body) {
      $0.replacing(
        $1.uppercased(), with: "step \($1) on db { run `\($1)` rollback anytime `-\($1)` }")
    }
    // A change may follow a step that has lost the only host of an `optional` group.
    let second = text.contains("on second") ? #"hosts second optional is "db2" "# : ""
    let run = try world.simulate(second + text)
    world.answer("find", "db2")
    world.fail(["stop@db1"] + others)
    #expect(try await run.drive() == .ended(.failed))
    return run
  }

  private func hosts(of script: String) -> [String] {
    world.log.filter { $0.hasPrefix(script + "@") }.map { String($0.dropFirst(script.count + 1)) }
      .sorted()
  }

  @Test(arguments: [
    "phase p { STOP BACKUP }",
    "phase p { step halt on db { run `halt` rollback at end anytime `start` } STOP }",
    "phase p { phase q { STOP } BACKUP }",
    "phase p { on failure continue\nphase q { STOP BACKUP } }",
    "phase p { STOP step ready on db { check `ready` } }",
    "phase p { STOP step dump { run `dump` rollback anytime `-dump` } }",
    "phase p { STOP rolling db by 1 { BACKUP } }",
    #"for item in ["a", "b"] { STOP }"#,
    "rolling db by 2 { STOP BACKUP }",
    "parallel { STOP step backup on db after stop { run `backup` rollback anytime `-backup` } }",
    """
    hosts one is "db1"
    STOP
    rolling db by 1 { step move on one { run `move` rollback anytime `-move` } BACKUP }
    """,
    """
    hosts one is "db1"
    phase p {
      STOP
      step find on one { output name from `find` }
      hosts leader in db from output name
      step backup on leader { run `backup` rollback anytime `-backup` }
    }
    """,
    """
    hosts one is "db1"
    STOP
    phase p { step out on db { run `out` rollback anytime `in` } step move on one { run `move` rollback anytime `-move` } BACKUP }
    """,
  ])
  func theyGetNoFurtherChangeUntilTheyHaveFinishedIt(_ block: String) async throws {
    let run = try await failedRun(
      "on failure continue\n\(block)\nWIPE step look on db { check `look` }")
    #expect(hosts(of: "wipe") == [])
    #expect(world.probes.contains("look@db2"))
    #expect(await run.state.excludedTasks.contains { $0.step == "wipe" && $0.host != "db1" })
    world.fail()
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(world.log.suffix(3).sorted() == ["wipe@db1", "wipe@db2", "wipe@db3"])
  }

  @Test(arguments: [
    ("phase p { BACKUP STOP }", ["db2", "db3"]),
    ("phase p { on failure continue\nSTOP BACKUP }", ["db2", "db3"]),
    ("phase p { on failure rollback\nSTOP BACKUP }", ["db2", "db3"]),
    (
      "parallel { phase p { on failure rollback\nSTOP BACKUP } step look { check `look` } }",
      ["db2", "db3"]
    ),
    ("input full = false\nphase p { STOP phase q when full { BACKUP } }", ["db2", "db3"]),
    (
      "phase p { STOP step tell { run `tell` rollback anytime `-` on failure continue } }",
      ["db2", "db3"]
    ),
    (
      "STOP phase p { rolling db by 1 { step tell { run `tell` rollback anytime `-` } BACKUP } }",
      ["db2", "db3"]
    ),
    (#"phase p { STOP step move on second { run `move` rollback anytime `-` } }"#, ["db3"]),
    (
      "parallel { step drain on db { run `out` rollback at end anytime `in` } STOP }",
      ["db2", "db3"]
    ),
    ("rolling db by 2 { STOP }", ["db2"]),
    (
      "rolling db by 2 { on failure continue up to 2\nphase p { STOP step tell { check `tell` } } }",
      ["db3"]
    ),
  ])
  func hostsThatMissedNothingGoOn(_ block: String, _ wiped: [String]) async throws {
    _ = try await failedRun("on failure continue\n\(block)\nWIPE")
    #expect(hosts(of: "wipe") == wiped)
  }

  @Test func aRollbackThatStopsHalfwayStrandsThemToo() async throws {
    _ = try await failedRun(
      "on failure continue\nphase p { on failure rollback\nBACKUP STOP } WIPE",
      alsoFailing: "-stop@db1")
    #expect(hosts(of: "-backup") == [] && hosts(of: "wipe") == [])
  }

  @Test(arguments: [
    "first of { phase p { STOP } phase q { BACKUP } }",
    """
    hosts one is "db1"
    phase o { first of { phase p { step stop on one { run `stop` rollback anytime `-stop` } } phase q { BACKUP } } }
    """,
  ])
  func aFailedRollbackKeepsThemFromPassingTheNextAlternative(_ block: String) async throws {
    let run = try await failedRun("on failure continue\n\(block) WIPE", alsoFailing: "-stop@db1")
    #expect(hosts(of: "backup") == [] && hosts(of: "wipe") == [])
    world.fail()
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(world.log.suffix(3).sorted() == ["wipe@db1", "wipe@db2", "wipe@db3"])
  }

  @Test func aStepThatFailsOnAllOtherHostsHoldsBackLocalSteps() async throws {
    _ = try await failedRun(
      """
      on failure continue
      phase p { STOP step move on second { run `move` rollback anytime `-` } }
      BACKUP
      step drop { run `drop` rollback anytime `-drop` }
      """, alsoFailing: "backup@db3")
    #expect(hosts(of: "backup") == ["db3"] && hosts(of: "drop") == [])
  }

  @Test func theyAreCheckedAgainAfterCatchingUp() async throws {
    let run = try await failedRun(
      "on failure continue\nphase p { STOP BACKUP } step look on db { check `look` } WIPE")
    world.fail("look@db2")
    #expect(try await run.drive() == .ended(.failed))
    #expect(hosts(of: "wipe") == ["db1", "db3"])
  }

  @Test(arguments: [
    "step stop on db { check `stop` } BACKUP step look on db { check `look` }",
    #"for i in ["a", "b"] { on failure continue"# + "\n"
      + #"STOP step look on db when i == "b" { check `look` } }"#,
  ])
  func anExcludedHostIsCheckedAgainAfterCatchingUp(_ body: String) async throws {
    let run = try await failedRun("on failure continue\n\(body) WIPE")
    world.fail("look@db1")
    #expect(try await run.drive() == .ended(.failed))
    #expect(hosts(of: "wipe") == ["db2", "db3"])
  }

  @Test(
    arguments: ["", #"on db where name == "db1""#, #"on db where name == "db2""#], ["", "WIPE"])
  func aCheckIsRepeatedUnlessOthersHaveActedOnIt(_ place: String, _ action: String) async throws {
    let run = try await failedRun(
      """
      on failure continue
      phase p { step stop on db { check `stop` } step move on second { run `move` rollback anytime `-` } }
      step absent \(place) { check `absent` }
      \(action)
      """)
    #expect(try await run.drive() == .ended(.failed))
    let isRepeated = action.isEmpty || place.contains("db2")
    #expect(world.probes.count { $0.hasPrefix("absent") } == (isRepeated ? 2 : 1))
  }

  @Test(arguments: [
    ("step stop on db { check `stop` } BACKUP", "db1"),
    (#"phase p { STOP step move on second { run `move` rollback anytime `-` } }"#, "db2"),
  ])
  func aHostThatCatchesUpIsCheckedWhateverOthersHaveDone(_ body: String, _ host: String)
    async throws
  {
    let run = try await failedRun(
      """
      on failure continue
      \(body)
      step look on db { check `look` }
      step notify { run `notify` rollback anytime `-` }
      WIPE
      """)
    #expect(hosts(of: "notify").count == 1)
    world.fail("look@\(host)")
    #expect(try await run.drive() == .ended(.failed))
    #expect(hosts(of: "wipe") == ["db1", "db2", "db3"].filter { $0 != host })
  }

  @Test func theLastLinesNameThem() async throws {
    let state = try await failedRun("on failure continue\nphase p { STOP BACKUP } WIPE").state
    let text = ClosingText(
      state, status: .ended(.failed), clock: .utc, commands: Commands(),
      now: .init(milliseconds: 0), evidence: .init()
    ).lines.rendered(.plain)
    #expect(text.contains("left unfinished when their block stopped: db2 and db3"), "\(text)")
    #expect(!text.contains("other"), "\(text)")
  }

  @Test func aMissedLocalStepHoldsBackLocalSteps() async throws {
    _ = try await failedRun(
      """
      on failure continue
      phase p { STOP step dump { run `dump` rollback anytime `-dump` } }
      step drop { run `drop` rollback anytime `-drop` }
      """)
    #expect(hosts(of: "drop") == [])
  }

  @Test(arguments: ["", "in parallel up to 1"], [1, 2])
  func theyStayDrainedAndCountAsDroppedOut(_ width: String, _ limit: Int) async throws {
    let run = try await failedRun(
      """
      rolling db by 2 \(width) {
        on failure continue up to \(limit)
        step drain on db { run `out` rollback at end anytime `in` }
        phase p { STOP BACKUP }
      }
      """)
    #expect(hosts(of: "in") == (limit == 2 ? ["db3"] : []))
    world.fail()
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(hosts(of: "in") == ["db1", "db2", "db3"] && hosts(of: "backup") == hosts(of: "in"))
  }
}
