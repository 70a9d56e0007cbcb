import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("A time limit on a question")
struct QuestionTimeoutTests {
  private static let body = """
    on failure rollback
    step apply { run `apply` rollback `undo` }
    step keep { confirm "Keep it?" timeout 1m }
    """

  private func killedWhileAsking() async throws -> (ChangingWorld, Simulation) {
    try await Simulation.killed {
      let world = ChangingWorld()
      return (world, try world.simulate(Self.body))
    } after: {
      if case .questionAsked = $0 { true } else { false }
    }
  }

  @Test func theEngineStaysAndAppliesTheFailurePolicy() async throws {
    let world = ChangingWorld()
    let run = try world.simulate(Self.body)
    #expect(try await run.drive() == .ended(.rolledBack))
    #expect(await run.outcome(of: "keep") == .failed(.unanswered))
    #expect(world.log == ["apply@local", "undo@local"])
  }

  @Test(arguments: [(0, RunOutcome.succeeded), (60_000, .rolledBack)])
  func theTimeRunsOnWithoutAnEngine(_ pause: Int, _ outcome: RunOutcome) async throws {
    let (_, run) = try await killedWhileAsking()
    run.clock.advance(by: pause)
    #expect(try await run.drive(ResumeOptions(approving: ["keep"])) == .ended(outcome))
  }

  @Test func aLateAnswerToARunWithoutAnOwnerIsRefused() async throws {
    let (_, run) = try await killedWhileAsking()
    let (state, late) = (await run.state, run.clock.now() + 60_000)
    #expect(throws: NotAskedProblem.self) {
      try RunOpening(
        answering: Instance("keep"), isApproved: true, in: state,
        by: .init(process: 1, epoch: 2, operator: "test", now: late))
    }
  }

  @Test func aResumeAsksAgain() async throws {
    var run = try ChangingWorld().simulate(#"step size { ask jobs: int "How many?" timeout 1m }"#)
    #expect(try await run.drive() == .ended(.failed))
    run.answerEverything()
    #expect(try await run.drive() == .ended(.succeeded))
  }
}
