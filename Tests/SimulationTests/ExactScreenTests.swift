import GeneratedRuns
import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite("Views say what ran where, and nothing more")
struct ExactScreenTests {
  /// The views of a run on db1 to db4, in which the script `fail` fails on db3.
  private struct Screen {
    let state: RunState
    let facts: [Fact]

    init(_ runbook: String) async throws {
      let fleet = SimulatedFleet { host, script, _ in
        SimulatedFleet.Result(
          status: script == "fail" && host == "db3" ? 1 : 0, output: "\u{1B}[0;32mgreen\u{1B}[0m")
      }
      let simulation = try Simulation(runbook, hosts: 4, fleet: fleet)
      _ = try await simulation.drive()
      (state, facts) = await (simulation.state, simulation.journal.facts)
    }

    var start: RunState { RunState(plan: state.plan, binding: state.binding) }

    var log: String {
      var log = PlainLog(state: start, clock: .utc, commands: Commands())
      return log.take(facts).rendered(.plain)
    }

    /// The live view after each event.
    var frames: [String] {
      var view = LiveView(state: start, commands: Commands())
      return facts.map { fact in
        view.take([fact])
        return view.frame(width: 200, height: 50, now: fact.time).rendered(.plain)
      }
    }

    func closing(_ outcome: RunOutcome, _ part: (ClosingText) -> [Line] = \.lines) -> String {
      let text = ClosingText(
        state, status: .ended(outcome), clock: .utc, commands: Commands(), now: facts[0].time,
        evidence: RunEvidence())
      return part(text).rendered(.plain)
    }
  }

  private static let rollout = """
    rolling db by 2 {
      on failure continue up to 1
      step one on db { run `fail` no rollback "a test" }
      phase late when "db3" in db { step look on db { check `look` } }
      phase early when "db1" in db { step see on db { check `see` } }
      step wipe on db { run `wipe` no rollback "a test" }
      step last on db { check `last` }
    }
    """

  @Test func aStepIsAnnouncedOnlyWhereItStarts() async throws {
    let log = try await Screen(Self.rollout).log
    #expect(log.contains("▶ wipe on db4\n") && !log.contains(/wipe.*db3/), "\(log)")
  }

  @Test func everyStartOfRandomRunsIsAnnounced() async throws {
    for seed in 0..<20 as Range<UInt64> {
      let run = try await Trial(GeneratedRunbook(seed: seed)).run(.drawn(seed))
      var log = PlainLog(
        state: RunState(plan: run.state.plan, binding: run.state.binding), clock: .utc,
        commands: Commands())
      var announced: Set<TaskID> = []
      for fact in run.facts where log.take([fact]).rendered(.plain).contains("▶") {
        if case .attemptStarted(let id, _) = fact.event { announced.insert(id) }
      }
      #expect(
        announced
          == Set(run.state.tasks.values.filter { run.state.attemptCount(of: $0) > 0 }.map(\.id)),
        "seed \(seed)")
    }
  }

  @Test func aRowRunsOnlyWhileOneOfItsHostsDoes() async throws {
    let frames = try await Screen(Self.rollout).frames
    let rows = frames.flatMap { $0.split(separator: "\n") }.filter { $0.contains(/^ *▶.*✓/) }
    #expect(!rows.isEmpty && rows.allSatisfy { $0.count { $0 == "▶" } > 1 }, "\(rows)")
    let last = try #require(frames.last)
    #expect(last.contains(/· wipe +✓ db1.*· db3 +✓ db4/), "\(last)")
    #expect(last.contains(/late +✓ 1 step/) && last.contains(/early +✓ 1 step/), "\(last)")
    #expect(
      frames[frames.count - 2].contains(/early +✓ 1 step/), "a batch that skipped it is not pending"
    )
  }

  @Test(arguments: [
    (1, "✓ one done on db1 and db2; not started on db4\n"), (2, "✓ the other 3 hosts\n"),
  ])
  func theOtherHostsAreCountedOverAllBatches(size: Int, expected: String) async throws {
    let text = try await Screen(
      #"rolling db by \#(size) { step one on db { run `fail` no rollback "a test" } }"#
    ).closing(.failed, \.linesForObserver)
    #expect(text.contains(expected), "\(text)")
  }

  @Test func aStoppedRolloutCountsAndNamesTheHostsThatItHasNotReached() async throws {
    let screen = try await Screen(
      #"rolling db by 1 { step one on db { run `fail` no rollback "a test" } }"#)
    let (text, last) = (screen.closing(.failed), try #require(screen.frames.last))
    #expect(text.contains("\n· rolling db: 2 of 4 hosts done; 1 not reached: db4\n"), "\(text)")
    #expect(last.contains("rolling db  at 3 of 4 hosts\n"), "\(last)")
  }

  @Test func aHostThatAStepExcludesIsNotSaidToBePending() async throws {
    let text = try await Screen(
      #"step one on db where name != "db4" { run `fail` no rollback "a test" }"#
    ).closing(.failed)
    #expect(text.contains("✓ one done on db1 and db2\n"), "\(text)")
  }

  @Test func aRunIsDoneOnTheHostsThatHadAStep() async throws {
    let text = try await Screen(#"step one on db where name == "db2" { check `look` }"#).closing(
      .succeeded)
    #expect(text.hasSuffix("1 step on 1 host\n"), "\(text)")
  }

  @Test func nothingRunsInAStoppedRun() async throws {
    let screen = try await Screen(#"step one on db { run `work` no rollback "a test" }"#)
    let first = try #require(
      screen.facts.firstIndex { if case .attemptStarted = $0.event { true } else { false } })
    let facts =
      Array(screen.facts[...first]) + [
        Fact(time: screen.facts[first].time, event: .ownerLeft(.detached))
      ]
    var state = screen.start
    for fact in facts { state.apply(fact) }
    let row = try #require(HistoryRows(facts).all.last)
    #expect(
      row.state == .unwatched && HistoryRecord(row, run: "r").json.contains(#""state":"running""#))
    #expect(
      RunDocument(state, facts: facts).rows.map(\.state).filter { $0 != .toCome } == [.unwatched])
  }

  @Test func resultsAndReportsHaveNoColourCodes() async throws {
    let screen = try await Screen(
      "step one { check `look` output plain from `a` output stated from `b` result }")
    let document = RunDocument(screen.state, facts: screen.facts)
    for text in [
      screen.closing(.succeeded), HTMLReport.render(document, ReportWords(.en), time: \.rfc3339),
      MarkdownReport.render(document, ReportWords(.en), time: \.rfc3339),
    ] {
      #expect(text.contains("green") && !text.contains("0;32m"), "\(text)")
    }
    #expect(JSONReport.render(document, ReportWords(.en)).contains(#"\u001b[0;32mgreen"#))
  }
}
