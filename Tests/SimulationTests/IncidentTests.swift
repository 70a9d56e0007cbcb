import RunbookTestSupport
import Testing

@testable import GeneratedRuns
@testable import RunbookCore
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite("Nothing that happened disappears from the history or the report")
struct IncidentTests {
  @Test func everyFailureCorrectionAndDecisionOfAGeneratedRunIsTold() async throws {
    var failures = 0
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
      var state = began
      for fact in facts { state.apply(fact) }
      let document = RunDocument(state, facts: facts, began: (began.plan, began.binding))
      let told = document.incident(ReportWords(.en)).entries.flatMap(\.rows)
      guard facts.contains(where: { Incident.isTrouble($0.event) }) else { continue }
      var inputs = began.binding.inputs
      for fact in facts {
        let now = told.filter { $0.time == fact.time }
        func isAbout(_ id: TaskID, _ row: HistoryRow) -> Bool {
          (row.step, row.host, row.batch) == (id.step, id.host, id.batch)
        }
        switch fact.event {
        case .taskEnded(let id, .failed), .rollbackTaskEnded(let id, .failed):
          failures += 1
          #expect(now.contains { isAbout(id, $0) && $0.state == .failed }, "seed \(seed)")
        case .confirmed(let id, let person, _), .rollbackSkipped(let id, let person):
          #expect(now.contains { isAbout(id, $0) && $0.by == person }, "seed \(seed)")
        case .adopted(let adoption):
          for (name, old) in inputs where adoption.binding.inputs[name] ?? old != old {
            #expect(now.flatMap(\.changes).contains { $0.name == "$" + name }, "seed \(seed)")
          }
          inputs = adoption.binding.inputs
        default: break
        }
      }
    }
    #expect(failures > 0)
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
