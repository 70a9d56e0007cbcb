import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite struct NewRunAdviceTests {
  @Test(arguments: [("start a new run", true), ("start a new run without --limit", false)])
  func theNextCommandFollowsTheAdvice(_ advice: String, _ keepsLimit: Bool) async throws {
    let world = ChangingWorld()
    let run = try world.simulate("step agree on db { check `agree` else \"\(advice)\" }")
    world.fail("agree@db1")
    #expect(try await run.drive() == .ended(.failed))
    let situation = await RunSituation(run.state, status: .ended(.failed), evidence: .init())
    #expect(situation.next.main == .startAgain(on: keepsLimit ? nil : []))
  }
}
