import RunbookTestSupport
import Testing

@testable import GeneratedRuns
@testable import RunbookCore
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite("Nothing that happened disappears from the history or the report")
struct IncidentTests {
  /// `history --json` and the API both print `HistoryRecord`s of `HistoryRows`, and the API's report is `JSONReport`.
  @Test func everyFailureCorrectionAndDecisionOfAGeneratedRunIsTold() async throws {
    var kinds: Set<String> = []
    for seed in Sample.of(UInt64(0)..<50, 10, for: "incidents") {
      let (began, facts) = try await OneThread.run {
        var made: SimulatedRewinds?
        var began: RunState?
        _ = try await RewindTrial.run(seed: seed) { runbook in
          let (plan, binding) = try runbook.compile(runbook.files(), inputs: runbook.inputs)
          began = RunState(plan: plan, binding: binding)
          made = try SimulatedRewinds(runbook, seed: seed)
          return try #require(made)
        }
        return try await (#require(began), #require(made).simulation.journal.facts)
      }
      let views: Accounts = try Accounts(began, facts)
      var inputs: [String: Value] = began.binding.inputs
      var expected: [Mention] = []
      for fact in facts {
        guard var mention = Mention(fact) else { continue }
        if case .adopted(let adoption) = fact.event {
          let now: [String: Value] = adoption.binding.inputs
          mention.inputs = inputs.keys.filter { now[$0] != nil && now[$0] != inputs[$0] }.sorted()
          inputs = now
        }
        expected.append(mention)
        kinds.insert(mention.kind)
      }
      for alike in Dictionary(grouping: expected, by: \.self).values {
        views.expect(alike[0], times: alike.count, "seed \(seed): \(alike[0])")
      }
    }
    #expect(kinds.isSuperset(of: ["attempt", "decision"]))
  }

  @Test func aLongOutputShowsTheLinesThatReportTrouble() {
    let lines =
      (1...9).map { "node \($0): errors=0" } + ["[ERR] Not all slots are covered"]
      + (1...9).map { "slot \($0)" }
    let excerpt = CheckExcerpt([Array(lines.joined(separator: "\n").utf8)])
    #expect(
      excerpt.lines == ["node 1: errors=0", "[ERR] Not all slots are covered", "slot 9"]
        && excerpt.isCut)
    let quiet = CheckExcerpt([Array((1...9).map { "line \($0)\n" }.joined().utf8)])
    #expect(quiet.lines == [1, 5, 6, 7, 8, 9].map { "line \($0)" })
  }
}

/// A failed attempt, a correction or a decision, as the journal has it.
private struct Mention: Hashable {
  let time: Timestamp
  let kind: String
  var task: TaskID?
  /// Nil for a failure.
  var person: String?
  /// Those that a correction has changed.
  var inputs: [String] = []

  init?(_ fact: Fact) {
    time = fact.time
    switch fact.event {
    case .taskEnded(let id, .failed), .retryScheduled(let id, _, _): (kind, task) = ("attempt", id)
    case .rollbackTaskEnded(let id, .failed): (kind, task) = ("rollback", id)
    case .confirmed(let id, let by, _), .denied(let id, let by, _), .answered(let id, _, _, let by),
      .rollbackSkipped(let id, let by), .taskReopened(let id, let by),
      .checksRetried(let id, let by?):
      (kind, task, person) = ("decision", id, by)
    case .doubtSettled(let id, _, let by): (kind, task, person) = ("decision", id, by.rawValue)
    case .stopRequested(let by), .cancelRequested(let by), .closeRequested(let by),
      .hostAbandoned(_, let by), .overridden(_, let by), .stepsWaived(_, let by),
      .originalKept(_, let by), .noReturnOverridden(let by, _):
      (kind, person) = ("decision", by)
    case .rewindStarted(let rewind): (kind, person) = ("decision", rewind.by)
    case .adopted(let adoption): (kind, person) = ("decision", adoption.by)
    default: return nil
    }
  }

  func isTold(by row: HistoryRow) -> Bool {
    row.time == time && row.kind.rawValue == kind && row.by == person
      && (person != nil || row.state == .failed) && (task == nil || task == row.task)
      && inputs.allSatisfy { name in
        row.changes.contains { $0.name == "$" + name && $0.before != nil && $0.after != nil }
      }
  }

  func isTold(by record: JSON) -> Bool {
    let changed: [String] = record["changes"]?.elements?.compactMap { $0["name"]?.text } ?? []
    let hosts: [String] =
      record["hosts"]?.elements?.compactMap(\.text) ?? [record["host"]?.text].compactMap(\.self)
    return record["kind"]?.text == kind && record["by"]?.text == person
      && (person != nil || record["state"]?.text == "failed")
      && (task == nil || record["step"]?.text == task?.step)
      && task?.host.map(hosts.contains) != false
      && inputs.allSatisfy { changed.contains("$" + $0) }
  }
}

/// The history and the report of one run, as text and as JSON.
private struct Accounts {
  private let rows: [HistoryRow]
  private let records: [JSON]
  private let table: [Substring]
  private let entries: [Incident.Entry]
  private let reported: [JSON]?
  private let markdown: [Substring]

  init(_ began: RunState, _ facts: [Fact]) throws {
    func parse(_ text: String) throws -> JSON { try JSONReader.parse(Array(text.utf8)) }
    var history: HistoryRows = HistoryRows(plan: began.plan, binding: began.binding)
    var state: RunState = began
    for fact in facts {
      history.take(fact)
      state.apply(fact)
    }
    rows = history.all
    records = try history.all.map { try parse(HistoryRecord($0, run: "sim").json) }
    var layout: HistoryTable = HistoryTable(clock: .utc)
    table = layout.lines(history.all).rendered(.plain).split(separator: "\n")
    let words: ReportWords = ReportWords(.en)
    let document: RunDocument = RunDocument(state, facts: facts, began: (began.plan, began.binding))
    entries = document.incident(words).entries
    reported =
      try document.isTroubled
      ? parse(JSONReport.render(document, words))["incident"]?.elements ?? [] : nil
    markdown = MarkdownReport.render(document, words, time: \.rfc3339).split(separator: "\n")
  }

  func expect(_ mention: Mention, times: Int, _ comment: Testing.Comment) {
    #expect(rows.count { mention.isTold(by: $0) } >= times, comment)
    let dated: [JSON] = records.filter { $0["time"]?.text == mention.time.rfc3339 }
    #expect(dated.count { mention.isTold(by: $0) } >= times, comment)
    #expect(entries.flatMap(\.rows).count { mention.isTold(by: $0) } >= times, comment)
    if let reported { #expect(reported.contains { mention.isTold(by: $0) }, comment) }
    let place: [String] = [mention.task?.step, mention.task?.host].compactMap(\.self)
    let inTable: [String] = place + [mention.person.map { "by " + $0 } ?? "failed"]
    #expect(table.contains { line in inTable.allSatisfy { line.contains($0) } }, comment)
    let inReport: [String] = place + [mention.person.map { "by " + $0 } ?? "❌"]
    let isReported: Bool = markdown.contains { line in
      let plain: String = String(line).replacing("\\", with: "")
      return inReport.allSatisfy { plain.contains($0) }
    }
    #expect(isReported, comment)
  }
}
