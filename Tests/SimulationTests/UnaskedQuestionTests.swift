import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("Questions that the run can't ask")
struct UnaskedQuestionTests {
  private let world = ChangingWorld()

  @Test(arguments: [
    "BODY", "phase p { BODY }", "phase p { on failure continue\nBODY }",
    #"for item in ["a"] { BODY }"#, "for item in [\"a\"] { on failure continue\nBODY }",
    "rolling db by 3 { on failure continue\nBODY }",
  ])
  func aFailedHostDoesNotAnswerItsQuestion(_ block: String) async throws {
    let guarded = """
      step go on db where name == "db2" { confirm "Wipe?" }
      step wipe on db { run `wipe` no rollback "a test" }
      """
    let run = try world.simulate(
      """
      on failure continue
      step prepare on db { run `prepare` no rollback "a test" }
      \(block.replacing("BODY", with: guarded))
      """)
    world.fail("prepare@db2")
    #expect(try await run.drive() == .ended(.failed))
    #expect(world.log.filter { $0.hasPrefix("wipe") } == [])
    world.fail()
    #expect(try await run.drive() == .stopped(.waitingForPerson))
    #expect(
      try await run.drive(ResumeOptions(approving: run.state.questions.map(\.step)))
        == .ended(.succeeded))
  }

  @Test func aRollbackClosesTheOpenQuestion() async throws {
    let run = try world.simulate(
      """
      step change on db { run `change` rollback `undo` }
      step go { confirm "Go?" }
      """)
    #expect(try await run.drive() == .stopped(.waitingForPerson))
    let state = await run.state
    #expect(state.questions.map(\.step) == ["go"])
    #expect(state.assuming([.rollbackStarted(Instance(""))]).questions == [])
  }

  @Test(arguments: [
    "phase p { GO }", "phase p { on failure continue\nGO }", #"for item in ["a"] { GO }"#,
    "rolling db by 1 { GO }", "rolling db by 3 { GO }",
    #"rolling second by 1 { step go on second { confirm "Wipe?" } }"#,
    "first of { phase a { GO } phase b { step other { run `other` rollback `-` } } }",
    #"phase p { GO step never when mode == "b" { run `never` rollback `-` } }"#,
    #"parallel { GO step look { check `true` } }"#,
    #"phase p { step ready on db { check `ready` } step go { confirm "Wipe?" } }"#,
  ])
  func aQuestionAtTheEndOfABlockGuardsWhatFollows(_ block: String) async throws {
    let question = #"step go on db where name == "db2" { confirm "Wipe?" }"#
    let run = try world.simulate(
      """
      input mode = "a"
      hosts second is "db2"
      on failure continue
      step first on second when mode == "a" { check `true` }
      step prepare on db { run `prepare` no rollback "a test" }
      \(block.replacing("GO", with: question))
      step wipe on db { run `wipe` no rollback "a test" }
      """)
    world.fail(block.contains("ready") ? "ready@db2" : "prepare@db2")
    #expect(try await run.drive() == .ended(.failed))
    #expect(world.log.filter { $0.hasPrefix("wipe") } == [])
    world.fail()
    #expect(try await run.drive() == .stopped(.waitingForPerson))
  }

  @Test(arguments: [
    #"step go on db { confirm "Wipe?" }"#,
    #"step go on db where name == "db9" { confirm "Wipe?" }"#,
    #"rolling db by 1 { step go on db { confirm "Wipe?" } }"#,
    #"for item in ["a"] { step go on db where name == item { confirm "Wipe?" } }"#,
    #"hosts second optional is "db2" phase p { step go on second { confirm "Move?" } step move on db { run `move` rollback `-` } }"#,
  ])
  func theOtherHostsContinueIfNoQuestionForThemIsLeft(_ block: String) async throws {
    let run = try world.simulate(
      """
      on failure continue
      step prepare on db { run `prepare` no rollback "a test" }
      \(block)
      step wipe on db { run `wipe` no rollback "a test" }
      """)
    world.fail("prepare@db2")
    var end = try await run.drive()
    for _ in 0..<2 where end == .stopped(.waitingForPerson) {
      end = try await run.drive(ResumeOptions(approving: run.state.questions.map(\.step)))
    }
    #expect(end == .ended(.failed))
    #expect(world.log.filter { !$0.hasPrefix("prepare") }.sorted() == ["wipe@db1", "wipe@db3"])
  }
}
