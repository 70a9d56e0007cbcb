import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

/// The steps before a point of no return stand, however far the rollback has come when an edit is adopted.
@Suite struct HaltedAdoptionTests {
  enum Moment: CaseIterable { case started, halted, ended }

  private func runbook(amount: Int = 5, prepare: String = "prepare", inPhase: Bool) -> String {
    let steps = """
      on failure rollback
      step count { output rows from `count $amount` }
      step vet { require `vet $rows` }
      step prepare { run `\(prepare)` rollback anytime `-prepare` }
      step cut { run `cut` point of no return "a test" }
      step pay { run `pay $amount` rollback anytime `-pay` }
      """
    return "input amount = \(amount)\n" + (inPhase ? "phase p { \(steps) }" : steps)
  }

  private func killed(at moment: Moment, inPhase: Bool) async throws -> (ChangingWorld, Simulation)
  {
    try await Simulation.killed {
      let world = ChangingWorld()
      for amount in [5, 6, 900] { world.answer("count \(amount)", "\(amount)") }
      world.fail("pay 5@local", "vet 900@local")
      return (world, try world.simulate(runbook(inPhase: inPhase)))
    } after: { event in
      switch (moment, event) {
      case (.started, .rollbackStarted), (.halted, .rollbackHalted), (.ended, .runEnded): true
      default: false
      }
    }
  }

  @Test(arguments: Moment.allCases, [false, true])
  func aCorrectedInputPassesItsGuardsAgain(_ moment: Moment, inPhase: Bool) async throws {
    for amount in [6, 900] {
      let (world, run) = try await killed(at: moment, inPhase: inPhase)
      let edited = runbook(amount: amount, inPhase: inPhase)
      let open = try await run.review(edited).undecided.map(\.step)
      _ = try await run.drive(ResumeOptions(review: run.review(edited, rerun: open)))
      if await run.state.outcome == .failed { _ = try await run.drive() }
      #expect(world.probes.contains("vet \(amount)@local"))
      #expect(world.log.contains("pay \(amount)@local") == (amount == 6))
      #expect(world.log.count { $0 == "cut@local" } == 1)
    }
  }

  @Test(arguments: Moment.allCases, [false, true])
  func anEditedChangeThatStaysNeedsADecisionAfterTheHalt(_ moment: Moment, inPhase: Bool)
    async throws
  {
    let (_, run) = try await killed(at: moment, inPhase: inPhase)
    let review = try await run.review(runbook(prepare: "other", inPhase: inPhase))
    let step = inPhase ? "p/prepare" : "prepare"
    #expect(review.undecided.map(\.step) == (moment == .started ? [] : [step]))
  }

  private let world = ChangingWorld()
  private static let cut = #"step cut { run `cut` point of no return "a test" }"#
  private static let pay = "step pay { run `pay $amount` rollback anytime `-pay` }"

  /// A run whose payment of 5 has failed, and then the rollback of that.
  private func stuck(_ body: String) async throws -> Simulation {
    world.fail("pay 5@local", "-pay@local")
    var run = try world.simulate(body)
    run.options.answers = [PresetAnswer(.next(name: "amount"), text: "5", by: "ada")]
    try #require(try await run.drive() == .ended(.rollbackFailed))
    run.options.answers = []
    world.fail()
    return run
  }

  @Test func aChangeWithoutARollbackNeedsADecisionAfterThePointToo() async throws {
    let body = """
      input amount = 5 on failure rollback \(Self.cut)
      step reserve { require amount < 100 run `reserve` no rollback "a test" } \(Self.pay)
      """
    let review = try await stuck(body).review(body.replacing("= 5", with: "= 900"))
    #expect(review.undecided.map(\.step) == ["reserve"])
  }

  @Test func aNewAnswerPassesItsGuardsAgain() async throws {
    let body = """
      on failure rollback
      step q { ask amount: int "How much?" } step vet { require amount < 100 } \(Self.cut) \(Self.pay)
      """
    var run = try await stuck(body)
    let review = try await run.review(body.replacing("much", with: "many"), rerun: ["q"])
    _ = try await run.drive(ResumeOptions(review: review))
    run.options.answers = [PresetAnswer(.next(name: "amount"), text: "900", by: "ada")]
    _ = try await run.drive()
    #expect(await run.outcome(of: "vet") == .failed(.require(0)))
    #expect(!world.log.contains("pay 900@local"))
  }

  @Test func aStepThatOnlyUndoesStillDoesSoWhileItsRerunIsDue() async throws {
    let body =
      "input amount = 5 on failure rollback step only { rollback anytime `old` } \(Self.cut) \(Self.pay)"
    let run = try await stuck(body)
    let review = try await run.review(body.replacing("old", with: "new"), rerun: ["only"])
    _ = try await run.drive(ResumeOptions(review: review))
    #expect(try await run.rollBack(override: .flag) == .ended(.rolledBack))
    #expect(world.log.suffix(2) == ["-pay@local", "new@local"])
  }
}
