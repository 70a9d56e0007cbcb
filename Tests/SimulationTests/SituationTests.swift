import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite("What is still changed, and what to do next")
struct SituationTests {
  private static let rolling = """
    rolling db by 1 {
      step drain on db { run `drain` rollback at end `enable` }
      step install on db { run `slow` rollback `-install` }
    }
    """

  /// The terminal, the last chat message, the Markdown report and the JSON report.
  private func views(of run: Simulation) async -> [String] {
    let (state, facts) = await (run.state, run.journal.facts)
    let closing = ClosingText(
      state, status: RunSituation(asJournaled: state).status, clock: .utc, commands: Commands(),
      now: Timestamp(milliseconds: 0), evidence: RunEvidence())
    var notices = Notices(plan: state.plan, binding: state.binding)
    for fact in facts { notices.take(fact) }
    let document = RunDocument(state, facts: facts)
    return [
      closing.lines.rendered(.plain), notices.all.last?.text ?? "",
      MarkdownReport.render(document, ReportWords(.en)) { $0.rfc3339 },
      JSONReport.render(document, ReportWords(.en)),
    ]
  }

  @Test(arguments: [true, false])
  func everyViewNamesADrainedHostUntilItIsBack(isLost: Bool) async throws {
    var world = ChangingWorld()
    var run = try world.simulate(Self.rolling)
    if isLost {
      (world, run) = try await ChangingWorld.losingAHost(Self.rolling)
    } else {
      world.fail("slow@db2")
      _ = try await run.drive()
    }
    let expected = [
      "Not undone yet:\n    db2: drain\n", "Not undone yet: drain (db2)",
      "**Not undone yet**: drain (db2)",
      #""notUndoneYet":["drain@db2#2"]"#,
    ]
    for (view, text) in zip(await views(of: run), expected) {
      #expect(view.contains(text), "\(view)")
    }
    world.fail()
    run.fleet.setReachable("db2", true)
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(
      await views(of: run).allSatisfy { !$0.contains("undone yet") && !$0.contains("notUndoneYet") }
    )
  }

  @Test func theReportOfAKilledRunNamesADrainedHost() async throws {
    let (_, run) = try await ChangingWorld.losingAHost(Self.rolling)
    let facts = await Array(
      run.journal.facts.prefix { if case .hostGivenUp = $0.event { false } else { true } })
    var state = RunState(plan: run.plan, binding: run.binding)
    for fact in facts { state.apply(fact) }
    let changes = [false, true].map {
      RunDocument(state, facts: facts, isInterrupted: $0).situation.stillChanged.temporary.map(
        \.name)
    }
    #expect(changes == [[], ["drain@db2"]])
  }

  @Test func aValueThatIsLostForGoodCallsForAnEditNotAResume() async throws {
    let world = ChangingWorld()
    let run = try world.simulate(
      """
      hosts second is "db2"
      step look on db { check `true` }
      step find on second { output old from `old` }
      step use { run `use $old` no rollback "a test" }
      """)
    run.fleet.setReachable("db2", false)
    _ = try await run.drive()
    #expect(RunSituation(asJournaled: await run.state).next.all.contains(.resumeWithout(["db2"])))
    #expect(try await run.drive(ResumeOptions(without: ["db2"])) == .ended(.failed))
    #expect(RunSituation(asJournaled: await run.state).next.all == [.resumeAdopting])
  }

  @Test func aDefaultDoesNotStandInForAStepThatStartedLateAndLostItsHost() async throws {
    func runbook(_ condition: String) -> String {
      """
      input measure = \(condition)
      hosts second is "db2"
      step find on second when measure { output lag = "0" from `lag` }
      step early { run `early $lag` rollback `-early $lag` }
      step go { confirm "Go on?" }
      step late { run `late $lag` no rollback "a test" }
      """
    }
    let world = ChangingWorld()
    let run = try world.simulate(runbook("false"))
    #expect(try await run.drive() == .stopped(.waitingForPerson))
    let review = try await run.review(runbook("true"), without: ["db2"])
    let options = ResumeOptions(without: ["db2"], approving: ["go"], review: review)
    #expect(try await run.drive(options) == .ended(.failed))
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(world.log == ["early 0@local", "-early 0@local"])
  }

  @Test func aFailedRollbackNamesTheHostsThatAreStillDrained() async throws {
    let world = ChangingWorld()
    let run = try world.simulate(
      """
      on failure rollback
      step drain on db { run `drain` rollback at end anytime `undrain` }
      step change on db { run `change` rollback anytime `undo` }
      """, hosts: 1)
    world.fail("change@db1", "undo@db1")
    #expect(try await run.drive() == .ended(.rollbackFailed))
    #expect(
      RunSituation(asJournaled: await run.state).stillChanged.temporary.map(\.name) == ["drain@db1"]
    )
  }
}
