import Hummingbird
import RunbookCore
import RunbookSystem

/// The front page: the list of runs.
@MainActor struct RunListRoutes {
  let runs: RunCache

  func register(on routes: RouterGroup<Visit>) {
    routes.get { try await list($1) }
  }

  private func list(_ visit: Visit) async throws -> Response {
    let filter = RunsPage.Filter(visit.query)
    let all = try await runs.recent(for: visit.guest)
    var matching: [RunSummary] = []
    for run in all where filter.fits(run) {
      if !filter.host.isEmpty {
        let bindings = try await runs.store.bindings(of: run.id)
        guard bindings.contains(where: { $0.host(filter.host) != nil }) else { continue }
      }
      matching.append(run)
    }
    let body = RunsPage.markup(
      matching, of: all, filter, for: visit.reader, now: SystemClock().now(), clock: .local)
    return visit.page(body, title: visit.words.runs)
  }
}
