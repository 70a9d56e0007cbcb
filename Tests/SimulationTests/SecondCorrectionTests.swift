import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite("A run that has kept its results through one correction can still be rewound")
struct SecondCorrectionTests {
  private static let gate = " step gate { check `open` }"
  private let world = ChangingWorld()

  /// Stops at the gate, keeps what is finished under the edit, and stops there again.
  private func kept(_ first: String, then edit: String, accept: [String] = []) async throws
    -> Simulation
  {
    let run = try world.simulate(first + Self.gate, hosts: 2)
    world.fail("open@local", "ready a@local")
    try #require(try await run.drive() == .ended(.failed))
    let review = try await run.correction(edit + Self.gate, accept: accept)
    try #require(try await run.resume(review, accept: accept) == .ended(.failed))
    world.fail()
    return run
  }

  @Test func aRewindIntoAPhaseThatIsRuledOutTakesBackAllOfIt() async throws {
    func text(_ condition: String) -> String {
      """
      input tag = "a" step note { check `note $tag` }
      phase deploy \(condition) {
        step drain { run `drain` rollback at end `undrain` }
        step switch { run `switch` rollback `-switch` }
      }
      """
    }
    let run = try await kept(text(""), then: text(#"when tag != "a""#))
    let actions = try await world.actions {
      _ = try await run.resume(run.correction(nil, to: "switch"))
    }
    #expect(actions == ["drain@local", "-switch@local", "undrain@local"])
  }

  @Test func aKeptChangeIsUndoneWithTheDefaultThatItUsed() async throws {
    func text(_ wanted: String) -> String {
      """
      input tag = "a"
      phase look when tag == "\(wanted)" { step read { output name = "default" from `name` } }
      step make { run `make $name` rollback `-make $name` }
      """
    }
    world.answer("name", "found")
    let run = try await kept(text("b"), then: text("a"))
    #expect(try await world.actions { _ = try await run.rollBack() } == ["-make default@local"])
  }

  @Test func aPhaseThatGetsItsOldNameBackIsDecidedAgain() async throws {
    func text(_ name: String, _ tag: String) -> String {
      "input tag = \"\(tag)\" phase \(name) when tag == \"a\" { step a { run `a` rollback `-a` } }"
    }
    let run = try await kept(text("one", "a"), then: text("two", "a"))
    let review = try await run.correction(text("one", "b") + Self.gate, rewinds: true)
    #expect(try await world.actions { _ = try await run.resume(review) } == ["-a@local"])
  }

  @Test func aRollbackHoldsOneBatchAtATimeAfterAStepWasAddedToAll() async throws {
    func text(_ added: String) -> String {
      """
      rolling db by 1 {
        step drain on db { run `drain` rollback at end `undrain` }
        step a on db { run `a` rollback `-a` } \(added)
      }
      step z { run `z` rollback `-z` }
      """
    }
    func drained(_ script: String) -> [String] {
      ["db2", "db1"].flatMap { ["drain@\($0)", "\(script)@\($0)", "undrain@\($0)"] }
    }
    let run = try await kept(text(""), then: text("step b on db { run `b` rollback `-b` }"))
    let actions = try await world.actions { _ = try await run.rollBack() }
    #expect(actions == drained("-b") + ["-z@local"] + drained("-a"))
  }

  @Test func stepsAddedToFinishedBatchesKeepToTheirWidth() async throws {
    func text(_ added: String) -> String {
      "rolling db by 1 in parallel up to 1 { step a on db { run `a` rollback `-a` } \(added) }"
    }
    _ = try await kept(
      text(""), then: text("step drain on db { run `drain` rollback at end `undrain` }"))
    #expect(
      world.log.dropFirst(2).map { $0.prefix { $0 != "@" } } == [
        "drain", "undrain", "drain", "undrain",
      ])
  }

  @Test func aBatchIsUndoneWithAHostThatWasLostAfterAStepWasRemoved() async throws {
    func text(_ first: String) -> String {
      "\(first) step ready { check `ready a` }"
        + " rolling db by 2 { step a { run `a $db` rollback `-a $db` } step b on db { check `b` } }"
    }
    let run = try await kept(text("step old on db { check `old` }"), then: text(""))
    world.fail("open@local")
    _ = try await run.drive()
    _ = try await run.drive(ResumeOptions(without: ["db1"]))
    #expect(try await world.actions { _ = try await run.rollBack() } == ["-a db1 db2@local"])
  }

  @Test func aBatchThatIsOutOfServiceGoesOnBeforeFinishedOnesGetNewSteps() async throws {
    func text(_ added: String) -> String {
      """
      rolling db by 1 in parallel up to 1 {
        step drain on db { run `drain` rollback at end `undrain` }
        step a on db { run `a` rollback `-a` } \(added)
      }
      """
    }
    let run = try world.simulate(text(""), hosts: 2)
    world.fail("a@db2")
    _ = try await run.drive()
    world.fail()
    let review = try await run.correction(text("step b on db { run `b` rollback `-b` }"))
    #expect(
      try await world.actions { _ = try await run.resume(review) } == [
        "a@db2", "b@db2", "undrain@db2", "drain@db1", "b@db1", "undrain@db1",
      ])
  }

  @Test func aLaterFailureOffersTheRewindThatWasPassedUp() async throws {
    let run = try await kept(
      "step a { run `old` rollback `-a` }", then: "step a { run `new` rollback `-a` }",
      accept: ["a"])
    #expect(await run.situation.next.all.contains(.rewindKept))
  }
}
