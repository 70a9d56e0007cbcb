import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine

@Suite("A host that is left behind stays drained")
struct KeptDrainTests {
  private static let steps: String = """
    step drain { run `drain $db` rollback at end `enable $db` }
    step install on db { run `slow` no rollback "a test" }
    """

  @Test(
    arguments: [
      ("rolling db by 1", ["enable db1@local", "enable db3@local"]),
      ("rolling db by 2", ["enable db1@local", "enable db3@local"]),
      ("", ["enable db1 db3@local"]),
    ])
  func onlyTheOtherHostsArePutBack(_ block: String, _ expected: [String]) async throws {
    let (world, run) = try await ChangingWorld.losingAHost(
      block.isEmpty ? Self.steps : "\(block) { \(Self.steps) }")
    #expect(try await run.drive(ResumeOptions(without: ["db2"])) == .ended(.succeeded))
    #expect(world.log.filter { $0.hasPrefix("enable") } == expected)
  }

  @Test(arguments: [1, 2])
  func theDrainIsNamedAndOutlastsARollback(batchSize: Int) async throws {
    let (world, run) = try await ChangingWorld.losingAHost(
      "rolling db by \(batchSize) { \(Self.steps) }")
    _ = try await run.drive(ResumeOptions(without: ["db2"]))
    #expect(await run.state.hostsLeftBehind.first?.changed.map(\.step) == ["drain"])
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(!world.log.contains { $0.hasPrefix("enable") && $0.contains("db2") })
  }

  @Test func theDrainIsNamedOutsideARollingToo() async throws {
    let (_, run) = try await ChangingWorld.losingAHost(Self.steps)
    _ = try await run.drive(ResumeOptions(without: ["db2"]))
    #expect(await run.state.hostsLeftBehind.first?.changed.map(\.step) == ["drain"])
  }

  @Test func aGroupThatIsWhollyGoneKeepsNoOtherGroupDrained() async throws {
    let (world, run) = try await ChangingWorld.losingAHost(
      #"hosts api is "db2" hosts web is "db1", "db3" "#
        + Self.steps.replacing("$db", with: "$web $api"))
    #expect(try await run.drive(ResumeOptions(without: ["db2"])) == .ended(.succeeded))
    #expect(
      world.log.last?.hasPrefix("enable db1 db3") == true
        && world.log.last?.contains("db2") == false)
  }

  @Test(arguments: ["enable-all", "enable-on $lb"], [true, false])
  func aDrainThatCannotBeUndoneForOneHostNeedsADecision(_ rollback: String, isUndone: Bool)
    async throws
  {
    let steps = Self.steps.replacing("enable $db", with: rollback)
    let (world, run) = try await ChangingWorld.losingAHost(
      #"hosts lb is "db3" step look on lb { check `true` } rolling db by 2 { \#(steps) }"#)
    #expect(try await run.drive(ResumeOptions(without: ["db2"])) == .stopped(.inDoubt))
    #expect(world.log.filter { $0.hasSuffix("@local") } == ["drain db1 db2@local"])
    var options = ResumeOptions()
    if isUndone {
      options.rerun = [TaskName("drain")]
    } else {
      options.skippedRollbacks = [TaskName("drain")]
    }
    #expect(try await run.drive(options) == .ended(.succeeded))
    #expect(world.log.count { $0.hasPrefix("enable") } == (isUndone ? 2 : 1))
    #expect(await run.state.hostsLeftBehind.first?.changed.isEmpty == isUndone)
  }

  @Test func aRollbackMakesSuchADrainAgainForItsWholeBatch() async throws {
    let steps = Self.steps.replacing("enable $db", with: "enable-all")
      .replacing(#"no rollback "a test""#, with: "rollback anytime `remove`")
    let (world, run) = try await ChangingWorld.losingAHost("rolling db by 2 { \(steps) }")
    _ = try await run.drive(ResumeOptions(without: ["db2"]))
    #expect(try await run.resume(accept: ["drain"]) == .ended(.succeeded))
    let actions = try await world.actions { _ = try await run.rollBack() }
    #expect(actions.suffix(2) == ["drain db1 db2@local", "remove@db1"])
  }

  @Test func aTemporaryChangeThatNamesOnlyAnotherGroupEndsWithItsBatch() async throws {
    let steps = Self.steps.replacing("drain $db", with: "pause $lb").replacing(" $db", with: "")
    let (world, run) = try await ChangingWorld.losingAHost(
      #"hosts lb is "db3" rolling db by 2 { \#(steps) }"#)
    #expect(try await run.drive(ResumeOptions(without: ["db2"])) == .ended(.succeeded))
    #expect(world.log.count { $0 == "enable@local" } == 2)
  }

  @Test func aTemporaryChangeThatNamesNoHostEndsWithItsPhase() async throws {
    let (world, run) = try await ChangingWorld.losingAHost(
      Self.steps.replacing(" $db", with: ""))
    #expect(try await run.drive(ResumeOptions(without: ["db2"])) == .ended(.succeeded))
    #expect(world.log.last == "enable@local")
  }
}
