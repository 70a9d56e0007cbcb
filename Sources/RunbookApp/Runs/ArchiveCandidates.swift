import RunbookCore
import RunbookEngine

extension RunStore {
  /// The runs whose last event is at least `age` milliseconds old, oldest first.
  package func archiveCandidates(
    olderThan age: Int, now: Timestamp
  ) async throws(JournalError) -> [(run: RunSummary, obstacle: ArchiveObstacle?)] {
    let all = try await runs(limit: .max)
    let successes = all.filter { $0.state == .ended(.succeeded) }.map { ($0.identity, $0) }
    let latest = Dictionary(successes) { $0.lastEvent < $1.lastEvent ? $1 : $0 }
    let notifying = Set(try await untold().map(\.run))
    // An undelivered message is dropped after a day.
    let yesterday = now + -86_400_000

    func obstacle(_ run: RunSummary) -> ArchiveObstacle? {
      if run.owner != nil { return .owned }
      if case .stopped(.copied) = run.state { return .copied }
      if !run.isOver { return .unfinished }
      if latest[run.identity]?.id == run.id { return .latestSuccess }
      return notifying.contains(run.id) && run.lastEvent > yesterday ? .notifying : nil
    }
    return all.reversed().filter { $0.lastEvent <= now + -age }.map { ($0, obstacle($0)) }
  }
}
