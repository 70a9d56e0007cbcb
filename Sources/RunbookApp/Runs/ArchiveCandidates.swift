import RunbookCore
import RunbookEngine

/// The runs whose last event is at least so old, and why some of them have to stay.
package struct ArchiveCandidates: Sendable {
  package let query: RunQuery
  private let latestSuccesses: Set<String>
  /// Those that have been rolled back, but still hold a schedule.
  private var holding: Set<String> = []
  private let notifying: Set<String>
  /// An undelivered message is dropped after a day.
  private let yesterday: Timestamp

  /// - Parameter age: in milliseconds.
  @MainActor package init(in store: any RunStore, olderThan age: Int, now: Timestamp)
    async throws(JournalError)
  {
    let successes = try await store.census().filter { $0.key.outcome == .succeeded }
    var latest: Set<String> = []
    for (identity, time) in Dictionary(
      successes.map { ($0.identity, $1.lastEvent) }, uniquingKeysWith: max)
    {
      let query = RunQuery(activeSince: time) {
        $0.identity == identity && $0.outcome == .succeeded
      }
      if let run = try await store.runs(query).first { latest.insert(run.id) }
    }
    (query, latestSuccesses) = (RunQuery(idleSince: now + -age), latest)
    (notifying, yesterday) = (Set(try await store.untold().map(\.run)), now + -86_400_000)
    for identity in Set((ServiceConfiguration.current?.content.schedules ?? []).map(\.identity)) {
      holding.formUnion(try await HalfDoneRun.holding(identity, in: store).map(\.run.id))
    }
  }

  package func obstacle(for run: RunSummary) -> ArchiveObstacle? {
    if run.owner != nil { return .owned }
    if case .stopped(.copied) = run.state { return .copied }
    if !run.isOver || holding.contains(run.id) { return .unfinished }
    if latestSuccesses.contains(run.id) { return .latestSuccess }
    return notifying.contains(run.id) && run.lastEvent > yesterday ? .notifying : nil
  }

  package func isMovable(_ run: RunSummary) -> Bool {
    query.matches(run) && obstacle(for: run) == nil
  }
}
