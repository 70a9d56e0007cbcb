import GeneratedRuns
import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookRehearsal
@testable import RunbookReport

/// The tests read what each command prints, not the state behind it.
@Suite("The live view, show, history and report give one answer")
struct OneAnswerTests {
  @Test func aboutEveryTaskOfRandomRuns() async throws {
    var compared = 0
    for seed in 0..<60 as Range<UInt64> {
      let run = try await Trial(GeneratedRunbook(seed: seed)).run(.drawn(seed))
      let views = try Views(run.state, run.facts)
      for task in run.state.tasks.values where task.outcome != nil && !task.attempts.isEmpty {
        try views.compare(task.id, "seed \(seed), \(task.id)")
        compared += 1
      }
    }
    #expect(compared > 300)
  }

  @Test(arguments: 0..<40 as Range<UInt64>)
  func aboutACheckThatNeverHolds(seed: UInt64) async throws {
    var choices = Choices(seed: seed)
    let (attempts, seconds) = (
      Int.random(in: 2...4, using: &choices), Int.random(in: 2...9, using: &choices)
    )
    let status = Int.random(in: 1...2, using: &choices)
    let clock = ManualClock()
    let fleet = SimulatedFleet(seed: seed, accidents: .init(dropsInHundred: 10)) { _, script, _ in
      SimulatedFleet.Result(
        status: script == "lag" ? status : 0, output: "at \(clock.now().milliseconds)")
    }
    let runbook = try TestRunbook(
      """
      step sync on db { run `sync` check `lag` within \(seconds)s retry \(attempts) no rollback "a test" }
      """, hosts: 1)
    let simulation = Simulation(runbook.initialState, fleet: fleet, clock: clock)
    #expect(try await simulation.drive() == .ended(.failed))
    let (state, facts) = await (simulation.state, simulation.journal.facts)
    let views = try Views(state, facts)
    try views.compare(TaskID("sync", host: "db1"), "seed \(seed)")

    let check = try #require(views.report["checks"]?.elements?.first)
    #expect(check["answer"] == (status == 1 ? "doesNotHold" : "cannotTell"))
    #expect(
      views.show[0]["failure"] == (status == 1 ? "the check failed" : "the check is inconclusive")
    )
    let found = try #require(check["found"]?.text)
    #expect(FailureText(RunSituation(asJournaled: state), state, commands: Commands()).lines.rendered(.plain).contains(found))
    let lastPoll = try #require(
      facts.lastIndex { if case .polled = $0.event { true } else { false } })
    #expect(views.live(after: facts[...lastPoll]).contains(found))

    let took = DurationText.of(
      try #require(views.show[0]["durationMilliseconds"]?.text.flatMap { Int($0) }))
    #expect(views.live(after: facts[...]).contains("db1 " + took))
    #expect(StepGraphText(state, now: clock.now()).lines.rendered(.plain).contains("db1 " + took))
  }

  @Test func aboutARollbackThatWaitsForItsCheck() async throws {
    let simulation = try Simulation(
      "step work on db { run `work` rollback { run `undo` check `undone` for 5s within 9s } }",
      hosts: 1)
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(try await simulation.rollBack() == .ended(.rolledBack))
    let took = try #require(
      HistoryRows(await simulation.journal.facts).rows.last { $0.kind == .rollback }?.duration)
    let shown = StepGraphText(await simulation.state, now: simulation.clock.now()).lines.rendered(
      .plain)
    #expect(took >= 5000 && shown.contains("db1 " + DurationText.of(took)))
  }

  @Test func aboutAQuestionThatWaits() async throws {
    let simulation = try Simulation(#"step ask { confirm "Go on?" }"#)
    #expect(try await simulation.drive() == .stopped(.waitingForPerson))
    let views = try await Views(simulation.state, simulation.journal.facts)
    #expect(views.show[0]["state"] == "waiting")
    #expect(views.report["tasks"]?.elements?.first?["state"] == "waiting")
  }
}

/// What the commands print of one run: their JSON, and the log of a run without a terminal.
private struct Views {
  let show: [JSON]
  let history: [JSON]
  let report: JSON
  private let initial: RunState
  /// The line of the log with which each task ended.
  private var logged: [TaskID: String] = [:]

  init(_ state: RunState, _ facts: [Fact]) throws {
    func parse(_ text: String) throws -> JSON { try JSONReader.parse(Array(text.utf8)) }
    show = try TaskRecord.all(in: state, now: try #require(state.lastEventAt)).map(\.json).map(parse)
    history = try HistoryRows(facts).rows.map { try parse(HistoryRecord($0, run: state.runID).json) }
    report = try parse(JSONReport.render(RunDocument(state, facts: facts), ReportWords(.en)))
    initial = RunState(plan: state.plan, binding: state.binding)
    var log = PlainLog(state: initial, clock: .utc, commands: Commands())
    for fact in facts {
      let lines = log.take([fact])
      if case .taskEnded(let id, _) = fact.event { logged[id] = lines.rendered(.plain) }
    }
  }

  func live(after facts: ArraySlice<Fact>) -> String {
    var view = LiveView(state: initial, commands: Commands())
    view.take(Array(facts))
    return view.frame(width: 200, height: 50, now: facts[facts.endIndex - 1].time).rendered(.plain)
  }

  func compare(_ id: TaskID, _ comment: Testing.Comment) throws {
    func isTask(_ json: JSON) -> Bool {
      json["step"]?.text == id.step && json["host"]?.text == id.host
        && json["batch"]?.elements ?? [] == id.batch.map(JSON.int)
    }
    let shown = try #require(show.first(where: isTask), comment)
    let reported = try #require(report["tasks"]?.elements?.first(where: isTask), comment)
    let attempts = history.filter { isTask($0) && $0["kind"] == "attempt" && $0["attempt"] != nil }
    let line = try #require(logged[id], comment)

    let length = shown["durationMilliseconds"]
    #expect(reported["durationMilliseconds"] == length, comment)
    #expect(attempts.last?["durationMilliseconds"] == length, comment)
    if case .int(let length)? = length {
      #expect(line.contains(" " + DurationText.of(length)), comment)
    }
    #expect(reported["attempts"] == shown["attempts"], comment)
    #expect(JSON.int(Set(attempts.map { $0["attempt"] }).count) == shown["attempts"], comment)
    #expect(reported["exitStatus"] == attempts.last?["exitStatus"], comment)
    if let failure = shown["failure"]?.text {
      #expect(attempts.last?["note"]?.text == failure && line.contains(failure), comment)
    }
  }
}
