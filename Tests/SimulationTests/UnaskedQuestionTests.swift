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
}
