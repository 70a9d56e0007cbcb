import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("A point of no return after a step that ran nowhere")
struct MissedStepTests {
  private static let wipe = #"step wipe on db { run `wipe` point of no return "a test" }"#
  private static let blocks = ["STEP", "rolling db by 1 { STEP }", #"for item in ["a"] { STEP }"#]
  private let world = ChangingWorld()

  private func backup(_ filter: String) -> String {
    "step backup on db where \(filter) { run `backup` rollback `-backup` }"
  }

  @Test(arguments: blocks, [[], ["db2"]])
  func holdsIfAnAdoptionHasRemovedTheHostBeforeTheStep(_ block: String, without: [String])
    async throws
  {
    let end = try await removeDB2(
      block.replacing("STEP", with: backup(#"host == "db2""#)), without: without)
    #expect(end == .ended(.failed) && world.log == [])
  }

  @Test(arguments: blocks, ["db3", "db9"])
  func isCrossedIfTheStepWasNotMeantForTheRemovedHost(_ block: String, host: String) async throws {
    let end = try await removeDB2(
      block.replacing("STEP", with: backup("host == \"\(host)\"")), without: [])
    #expect(end == .ended(.succeeded) && world.log.contains("wipe@db1"))
  }

  @Test func isCrossedIfTheHostWasRemovedBeforeAnybodyLookedAtIt() async throws {
    world.answer("old", "false")
    let end = try await removeDB2(
      "step look on db { output old: bool from `old` } " + backup("old"), without: [])
    #expect(end == .ended(.succeeded) && world.log.contains("wipe@db1"))
  }

  @Test(arguments: blocks, [false, true])
  func holdsForAStepThatAnAdoptionAdds(_ block: String, later: Bool) async throws {
    let start = #"step go { confirm "Go on?" } "#
    let edited = start + block.replacing("STEP", with: backup(#"host == "db2""#)) + Self.wipe
    let run = try world.simulate(start + Self.wipe)
    _ = try await run.drive()
    if later {
      let review = try await run.review(start + Self.wipe, hosts: ["db1", "db3"])
      try #require(
        try await run.drive(ResumeOptions(review: review)) == .stopped(.waitingForPerson))
    }
    let review = try await run.review(edited, hosts: ["db1", "db3"])
    let end = try await run.drive(ResumeOptions(approving: ["go"], review: review))
    #expect(end == .ended(.failed) && world.log == [])
  }

  @Test func holdsIfTheGroupIsRenamedLater() async throws {
    let body =
      #"hosts old where name != "" step go { confirm "Go on?" } "#
      + backup(#"host == "db2""#).replacing("on db", with: "on old") + Self.wipe
    let run = try world.simulate(body)
    _ = try await run.drive()
    let removal = try await run.review(body, hosts: ["db1", "db3"])
    try #require(try await run.drive(ResumeOptions(review: removal)) == .stopped(.waitingForPerson))
    let renaming = try await run.review(
      body.replacing(" old ", with: " new "), hosts: ["db1", "db3"])
    let end = try await run.drive(ResumeOptions(approving: ["go"], review: renaming))
    #expect(end == .ended(.failed) && world.log == [])
  }

  @Test func holdsIfAnItemNamesTheRemovedHost() async throws {
    let end = try await removeDB2(
      #"for item in ["db1", "db2"] { \#(backup("host == item")) }"#, without: [])
    #expect(end == .ended(.failed) && world.log == ["backup@db1"])
  }

  @Test(arguments: ["", "lasting"], [false, true])
  func holdsIfTheRemovedHostHadTheRole(_ lasting: String, looksAgain: Bool) async throws {
    world.answer("lead", "false")
    world.answer("lead@db2", "true")
    let body = """
      step find on db { output lead: bool from `lead` \(lasting) }
      step go { confirm "Go on?" }
      \(backup("lead"))
      \(Self.wipe)
      """
    let run = try world.simulate(body)
    _ = try await run.drive()
    let review = try await run.review(
      body, hosts: ["db1", "db3"], rerun: looksAgain ? ["find"] : [],
      accept: looksAgain ? [] : ["find"])
    try #require(review.problems == [])
    let end = try await run.drive(ResumeOptions(approving: ["go"], review: review))
    #expect(end == .ended(.failed) && world.log == [])
  }

  @Test func aFailureUnderALimitLetsNoChangeOvertakeTheOtherHosts() async throws {
    let run = try world.simulate(
      """
      on failure continue step go { confirm "Go on?" }
      step backup on db { run `backup` no rollback "a test" } step drop { run `drop` no rollback "a test" }
      """)
    _ = try await run.drive()
    world.fail("backup@db2")
    var options = ResumeOptions(approving: ["go"])
    options.only = ["db2"]
    _ = try await run.drive(options)
    #expect(world.log == ["backup@db2"])
    world.fail()
    _ = try await run.drive()
    #expect(Set(world.log.dropFirst().prefix(2)) == ["backup@db1", "backup@db3"])
  }

  @Test func aWaiverFollowsItsStepThroughARename() async throws {
    let rest =
      #"step first { run `first` point of no return "a test" } step go { confirm "Go on?" } "#
    let body = backup(#"host == "db2""#) + rest + Self.wipe
    let run = try world.simulate(body)
    run.fleet.setReachable("db2", false)
    _ = try await run.drive()
    try #require(try await run.drive(ResumeOptions(without: ["db2"])) == .ended(.failed))
    var options = ResumeOptions()
    options.overrides = [.missedStep]
    try #require(try await run.drive(options) == .stopped(.waitingForPerson))
    let review = try await run.review(body.replacing("step backup", with: "step save"))
    try #require(review.problems == [])
    #expect(
      try await run.drive(ResumeOptions(approving: ["go"], review: review)) == .ended(.succeeded))
  }

  private func removeDB2(_ steps: String, without: [String]) async throws -> DriveEnd {
    let body = #"step go { confirm "Go on?" } "# + steps + Self.wipe
    let run = try world.simulate(body)
    _ = try await run.drive()
    let review = try await run.review(body, hosts: ["db1", "db3"], without: without)
    return try await run.drive(ResumeOptions(without: without, approving: ["go"], review: review))
  }

  @Test(arguments: [true, false])
  func holdsIfTheLostLeaderIsReplaced(looksAgain: Bool) async throws {
    world.answer("lead", "false")
    world.answer("lead@db2", "true")
    let body = """
      step find on db { output lead: bool from `lead` lasting }
      step go { confirm "Go on?" }
      \(backup("lead"))
      \(Self.wipe)
      """
    let run = try world.simulate(body)
    _ = try await run.drive()
    let review = try await run.review(
      body, hosts: ["db1", "db3", "db4"], rerun: looksAgain ? ["find"] : [],
      accept: looksAgain ? [] : ["find"], without: ["db2"])
    try #require(review.problems == [])
    let end = try await run.drive(
      ResumeOptions(without: ["db2"], approving: ["go"], review: review))
    #expect(end == .ended(.failed) && world.log == [])
  }

  @Test func holdsIfTheLostHostTookItsRoleWithIt() async throws {
    world.answer("lead", "false")
    world.answer("lead@db2", "true")
    let run = try world.simulate(
      """
      step find on db { output lead: bool from `lead` lasting }
      step go { confirm "Go on?" }
      rolling db by 1 { \(backup("lead")) }
      \(Self.wipe)
      """)
    _ = try await run.drive()
    let end = try await run.drive(ResumeOptions(without: ["db2"], approving: ["go"]))
    #expect(end == .ended(.failed) && world.log == [])
  }

  @Test func holdsInTheVeryNextBatch() async throws {
    let run = try world.simulate("rolling db by 1 { \(backup(#"host == "db1""#)) \(Self.wipe) }")
    run.fleet.setReachable("db1", false)
    _ = try await run.drive()
    #expect(try await run.drive(ResumeOptions(without: ["db1"])) == .ended(.failed))
    #expect(world.log == [])
  }

  @Test func startsNoRollbackAndStaysWaivedAfterAPause() async throws {
    let run = try world.simulate(
      """
      on failure rollback
      step prepare { run `prepare` rollback `-prepare` }
      \(backup(#"host == "db2""#))
      step first { run `first` point of no return "a test" }
      step go { confirm "Go on?" }
      \(Self.wipe)
      """)
    run.fleet.setReachable("db2", false)
    _ = try await run.drive()
    #expect(try await run.drive(ResumeOptions(without: ["db2"])) == .ended(.failed))
    #expect(world.log == ["prepare@local"])
    var options = ResumeOptions()
    options.overrides = [.missedStep]
    #expect(try await run.drive(options) == .stopped(.waitingForPerson))
    #expect(try await run.drive(ResumeOptions(approving: ["go"])) == .ended(.succeeded))
  }
}
