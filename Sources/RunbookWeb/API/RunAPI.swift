import Hummingbird
import RunbookApp
import RunbookCore
import RunbookReport
import RunbookStore
import RunbookSystem

/// Reading runs. The items are those that the commands print with `--json`.
@MainActor struct RunAPI {
  let runs: RunCache
  let location: StateLocation

  func register(on routes: RouterGroup<Visit>, run: RouterGroup<Visit>) {
    routes.get("runs") { try await list($1) }
    run.get { _, visit in
      try await Response.json(
        RunResource(visit.parameter("run"), in: runs, for: visit.guest))
    }
    run.get("tasks") { try await tasks($1) }
    run.get("history") { try await history($1) }
    run.get("events") { try await events($1) }
    run.get("report") { try await report($1) }
    run.get("rollback") { try await rollbackPreview($1) }
    run.get("output") { try await OutputRoutes(runs: runs).download($1) }
  }

  /// The cursor is a run's id, so runs that start meanwhile don't shift the pages.
  private func list(_ visit: Visit) async throws -> Response {
    let paging = try Paging(visit)
    let filter = try RunFilter(visit.query, .api, others: ["limit", "after"])
    let found = try await filter.first(
      paging.limit + 1, after: paging.after, for: visit, in: runs.index)
    let page = try await runs.index.detailed(found.prefix(paging.limit))
    return Paging.page(
      page.map { RunRow($0).json }, next: found.count > paging.limit ? page.last?.id : nil)
  }

  private func tasks(_ visit: Visit) async throws -> Response {
    let paging = try Paging(visit)
    let state = try await runs.store.state(of: visit.parameter("run"))
    return try paging.page(of: TaskRecord.all(in: state, now: SystemClock().now())) { $0 }
  }

  private func history(_ visit: Visit) async throws -> Response {
    let (paging, run) = try (Paging(visit), visit.parameter("run"))
    let source = try? await runs.store.source(of: run)
    var rows = HistoryRows(plan: source?.plan, binding: source?.binding)
    try await runs.store.forEachFact(of: run) { rows.take($0.fact) }
    let summary: RunSummary = try await runs.store.summary(of: run)
    if summary.state == .ended(.rolledBack),
      try await runs.store.detailed(summary).isPartlyRolledBack
    {
      rows.markRollbackAsPartial()
    }
    return try paging.page(of: rows.all) { HistoryRecord($0, run: run) }
  }

  private func events(_ visit: Visit) async throws -> Response {
    let (paging, run) = try (Paging(visit), visit.parameter("run"))
    let after = try min(paging.offset(), await runs.store.summary(of: run).eventCount)
    let facts = try await runs.store.facts(of: run, after: after, limit: paging.limit + 1)
    let items = facts.prefix(paging.limit).map {
      String(decoding: EventCoding.line(run: run, sequence: $0.sequence, $0.fact), as: UTF8.self)
    }
    return Paging.page(items, next: facts.count > paging.limit ? "\(after + paging.limit)" : nil)
  }

  private func report(_ visit: Visit) async throws -> Response {
    let summary = try await runs.store.summary(of: visit.parameter("run"))
    let document = try await runs.store.document(of: summary, state: location.shownState)
    return .content(JSONReport.render(document, visit.words), type: "application/json")
  }

  private func rollbackPreview(_ visit: Visit) async throws -> Response {
    let (paging, run) = try (Paging(visit), visit.parameter("run"))
    let option = RunDecision.Option.pastPointOfNoReturn.rawValue
    guard let isPast = Bool(visit.query[option] ?? "false") else {
      throw HTTPError(.badRequest, message: "`\(option)` must be true or false.")
    }
    let preview = try await runs.store.state(of: run).rollbackPreview(pastPointOfNoReturn: isPast)
    return try paging.page(of: preview.records(run: run)) { $0 }
  }
}
