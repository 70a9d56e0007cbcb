import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookReport

@Suite("Finished work and given answers")
struct FinishedWorkTests {
  private let world = ChangingWorld()

  private static func loop(_ skipped: String) -> String {
    """
    step find { output v from `v` lasting }
    for x in ["a", "b"] {
      step s { run `s $x` no rollback "a test" }
      \(skipped)
    }
    """
  }

  @Test(
    arguments: [
      #"step u when v == "y" { run `u $x` no rollback "a test" }"#,
      #"phase p when v == "y" { step u { run `u $x` no rollback "a test" } }"#,
    ], [false, true])
  func aFinishedItemIsNotReopened(_ skipped: String, adopts: Bool) async throws {
    let run = try world.simulate(Self.loop(skipped))
    world.fail("s b@local")
    _ = try await run.drive()
    world.answer("v", "y")
    // The second failure lets the adoption see the changed value.
    _ = try await run.drive()
    world.fail()
    let edited = Self.loop(skipped.replacing("a test", with: "edited"))
    let options = ResumeOptions(review: adopts ? try await run.review(edited) : nil)
    #expect(try await run.drive(options) == .ended(.succeeded))
    #expect(world.log.filter { $0.hasPrefix("u") } == ["u b@local"])
  }

  @Test func aBatchFinishesAlthoughItExceedsTheThreshold() async throws {
    let run = try world.simulate(
      """
      rolling db by 2 {
        on failure continue up to 1
        step stop on db { require `may` run `slow` no rollback "a test" }
        step start on db { run `start` no rollback "a test" }
      }
      """, hosts: 6)
    world.fail("may@db1", "may@db4")
    #expect(try await run.drive() == .ended(.failed))
    #expect(await run.state.inFlight == [])
    #expect(world.log == ["slow@db2", "start@db2", "slow@db3", "start@db3"])
  }

  @Test func aQuestionIsAskedAgainIfItsValueChangesBeforeTheAction() async throws {
    world.answer("who", "db1")
    let run = try world.simulate(
      """
      step find { output replica from `who` lasting }
      step go { confirm "Wipe $replica?" }
      step wipe { require `may` run `wipe $replica` no rollback "a test" }
      """)
    _ = try await run.drive()
    world.fail("may@local")
    #expect(try await run.drive(ResumeOptions(approving: ["go"])) == .ended(.failed))
    world.fail()
    world.answer("who", "db2")
    #expect(try await run.drive() == .stopped(.waitingForPerson))
    #expect(await run.state.questionText(TaskID("go")) == "Wipe db2?")
    #expect(world.log == [])
    #expect(try await run.drive(ResumeOptions(approving: ["go"])) == .ended(.succeeded))
    #expect(world.log == ["wipe db2@local"])
  }

  @Test func everyApproverIsAskedAgainIfARerunChangesTheValue() async throws {
    func body(_ probe: String) -> String {
      """
      step find { output replica from `\(probe)` }
      step one { confirm "Wipe $replica?" }
      step two { confirm "Really wipe $replica?" }
      step wipe { require `may` run `wipe $replica` no rollback "a test" }
      """
    }
    world.answer("old", "db1")
    world.answer("new", "db2")
    world.fail("may@local")
    var run = try world.simulate(body("old"))
    run.options.confirmsAll = "test"
    _ = try await run.drive()
    world.fail()
    run.options.confirmsAll = nil
    _ = try await run.drive(ResumeOptions(review: run.review(body("new"), rerun: ["find"])))
    #expect(try await run.drive(ResumeOptions(approving: ["one"])) == .stopped(.waitingForPerson))
    #expect(world.log == [])
    #expect(try await run.drive(ResumeOptions(approving: ["two"])) == .ended(.succeeded))
    #expect(world.log == ["wipe db2@local"])
  }

  @Test func anApprovalWithTheMarkOfAnEarlierTextIsRefused() async throws {
    world.answer("who", "db1")
    let run = try world.simulate(
      #"step find { output replica from `who` lasting } step go { confirm "Wipe $replica?" }"#)
    _ = try await run.drive()
    var options = ResumeOptions(approving: ["go"])
    options.seen = await run.state.mark(of: Instance("go"))
    world.answer("who", "db2")
    #expect(try await run.drive(options) == .stopped(.waitingForPerson))
    let stale = options
    await #expect(throws: ResumeProblem.questionChanged("go")) { _ = try await run.drive(stale) }
  }
}
