import Hummingbird
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookStore
import RunbookSystem

/// The read-only endpoints of the first release, in JSON Lines. They share their encoders with the commands' `--json`.
@MainActor struct APIRoutes {
  let runs: RunCache

  func register(on routes: RouterGroup<Visit>) {
    routes.get("runs") { try await list($1) }
    let run = routes.group("run/:run").add(middleware: RunAccess(runs: runs, redirects: false))
    run.get { try await tasks(of: $1.parameter("run")) }
    run.get("history") { try await history(of: $1.parameter("run")) }
    run.get("events") { try await events($1) }
  }

  /// The latest runs, and the open ones before those.
  private func list(_ visit: Visit) async throws -> Response {
    let sees = visit.sees
    var listed = try await runs.index.runs(
      RunQuery(limit: Limits.apiRuns) { $0.hasStarted && sees($0) })
    if listed.count == Limits.apiRuns {
      let older = RunQuery(before: listed.last?.summary.id) { !$0.isOver && sees($0) }
      listed += try await runs.index.runs(older) { $0.summary.isOpen }
    }
    return try await jsonLines(runs.index.detailed(listed).map { RunRow($0).json })
  }

  private func tasks(of run: String) async throws -> Response {
    jsonLines(
      TaskRecord.all(in: try await runs.store.state(of: run), now: SystemClock().now()).map(\.json))
  }

  private func history(of run: String) async throws -> Response {
    var rows = HistoryRows(plan: try? await runs.store.source(of: run).plan)
    try await runs.store.forEachFact(of: run) { rows.take($0.fact) }
    return jsonLines(rows.all.map { HistoryRecord($0, run: run).json })
  }

  private func events(_ visit: Visit) async throws -> Response {
    let run = try visit.parameter("run")
    let after = max(0, Int(visit.query["after"] ?? "") ?? 0)
    let lines = try await runs.store.facts(of: run, after: after, limit: Limits.apiEvents).map {
      String(decoding: EventCoding.line(run: run, sequence: $0.sequence, $0.fact), as: UTF8.self)
    }
    return jsonLines(lines)
  }

  private func jsonLines(_ lines: [String]) -> Response {
    .content(lines.map { $0 + "\n" }.joined(), type: "application/x-ndjson")
  }
}
