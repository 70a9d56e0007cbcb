import Runbook
import RunbookApp
import RunbookSystem

/// What all connections know about runs, so that more browsers do not mean more journal reads.
@MainActor final class RunCache {
  let store: any RunStore
  private let commands: Commands
  private var watched: [String: WatchedFacts] = [:]
  /// The results of `store.detailed`, each valid while the run's event count is unchanged.
  private var details: [String: RunSummary] = [:]

  init(store: any RunStore, commands: Commands) {
    self.store = store
    self.commands = commands
  }

  /// The latest runs, newest first.
  func recent() async throws -> [RunSummary] {
    var runs: [RunSummary] = []
    for run in try await store.runs(limit: 1000) { runs.append(try await detailed(run)) }
    details = Dictionary(runs.filter { !$0.isOver }.map { ($0.id, $0) }) { $1 }
    return runs
  }

  /// The current view of a run. It is dropped once nobody has looked at it for a minute.
  func facts(of run: String) async throws -> WatchedFacts {
    let now = SystemClock().now()
    watched = watched.filter { now < $0.value.readAt + 60_000 }
    let facts: WatchedFacts
    if let known = watched[run] {
      facts = known
    } else {
      let loaded = try await WatchedFacts(run, in: store, commands: commands)
      // Another request may have loaded it during the `await`.
      facts = watched[run] ?? loaded
    }
    watched[run] = facts
    try await facts.refresh()
    return facts
  }

  private func detailed(_ run: RunSummary) async throws -> RunSummary {
    guard let known = details[run.id], known.eventCount == run.eventCount else {
      return try await store.detailed(run)
    }
    var run = run
    run.isWaiting = run.owner != nil && known.isWaiting
    run.isRollingBack = known.isRollingBack
    run.isDeadEnd = known.isDeadEnd
    run.limit = known.limit
    return run
  }
}
