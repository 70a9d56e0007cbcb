import Hummingbird
import RunbookApp
import RunbookCore
import RunbookEngine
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
    let (after, sees) = (visit.query["after"], visit.sees)
    let counts = try await runs.store.census().filter { sees($0.key) }
    let (folds, hasState) = (!filter.isSearch, filter.fields["state"] != nil)
    @Sendable func isListed(_ kind: RunKind) -> Bool { !(folds && FoldedRuns.folds(kind)) }
    var (open, folded) = ([RunIndex.Run](), FoldedRuns())
    if !hasState, after == nil {
      // However many have failed since, a run that has not ended is on the first page.
      open = try await filter.first(
        most + 1, after: nil, for: visit, in: index, among: { $0.outcome == nil }, where: \.isOpen)
      open += try await filter.first(
        most + 1, after: nil, for: visit, in: index,
        among: { $0.outcome?.isFinal == false && isListed($0) })
      if folds {
        folded = try await FoldedRuns(
          among: counts.filter { filter.admits($0.key) }, in: runs.store)
      }
    }
    let others = try await filter.first(
      most + 1, after: after, for: visit, in: index,
      among: { isListed($0) && (hasState || $0.outcome?.isFinal != false) },
      where: { hasState || !$0.isOpen })
    var standIns: [RunSummary] = []
    for run in folded.newest { standIns.append(try await runs.store.detailed(run)) }
    let shownOpen = try await index.detailed(open.prefix(most))
    let (unended, failed) = (
      shownOpen.filter { $0.ended == nil }, shownOpen.filter { $0.ended != nil }
    )
    let page = try await RunsPage(
      open: unended + FoldedRuns.merge(standIns.filter(\.isOpen), into: failed),
      hasMoreOpen: open.count > most,
      others: FoldedRuns.merge(
        standIns.filter { !$0.isOpen }, into: index.detailed(others.prefix(most))),
      older: others.count > most ? others[most - 1].summary.id : nil, folded: folded.earlier,
      isFirst: after == nil, filter: filter,
      inputs: inputs.of((open + others).map(\.summary) + standIns),
      runbooks: Set(counts.keys.map(\.identity.name)),
      environments: Set(counts.keys.compactMap(\.identity.environment)),
      people: Set(counts.keys.map(\.operator)),
      mayStart: !launcher.catalog.names(for: visit.guest, role: .start).isEmpty, words: visit.words,
      now: SystemClock().now(), clock: visit.zone.clock)
    return visit.page(page.body, title: visit.words.runs)
  }
}
