import Hummingbird
import RunbookApp
import RunbookCore
import RunbookSystem

/// The front page: the list of runs.
@MainActor struct RunListRoutes {
  let runs: RunCache
  let launcher: RunLauncher
  let inputs: ListedInputs

  func register(on routes: RouterGroup<Visit>) {
    routes.get { try await list($1) }
  }

  /// Without a state to filter by, the open runs come first and the pages go through the others.
  private func list(_ visit: Visit) async throws -> Response {
    let filter = try RunFilter(visit.query, .page, others: ["after"])
    let (index, most) = (runs.index, Limits.listedRuns)
    let all = try await index.runs(visibleTo: visit.guest)
    var (open, rest) = try ([RunIndex.Run](), all.following(visit.query["after"]))
    if filter.fields["state"] == nil {
      if visit.query["after"] == nil {
        // However many have failed since, a run that has not ended is on the first page.
        let unended = all.filter { $0.summary.isOpen && $0.summary.ended == nil }
        open = try await filter.first(
          most + 1, of: unended + all.filter { $0.summary.isOpen && $0.summary.ended != nil },
          in: index)
      }
      rest = rest.filter { !$0.summary.isOpen }[...]
    }
    let others = try await filter.first(most + 1, of: rest, in: index)
    let page = try await RunsPage(
      open: index.detailed(open.prefix(most)), hasMoreOpen: open.count > most,
      others: index.detailed(others.prefix(most)), hasOlder: others.count > most,
      isFirst: visit.query["after"] == nil, filter: filter,
      inputs: inputs.of((open + others).map(\.summary)),
      runbooks: all.reduce(into: []) { $0.insert($1.summary.identity.name) },
      environments: Set(all.compactMap(\.summary.environment)),
      people: all.reduce(into: []) { $0.insert($1.summary.operator) },
      mayStart: !launcher.names(for: visit.guest, role: .start).isEmpty, words: visit.words,
      now: SystemClock().now())
    return visit.page(page.body, title: visit.words.runs)
  }
}
