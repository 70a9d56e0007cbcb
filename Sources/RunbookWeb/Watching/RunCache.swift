import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// What all connections know about runs, so that more browsers do not mean more journal reads.
@MainActor final class RunCache {
  let store: any RunStore
  private let commands: Commands
  private var watched: [String: WatchedFacts] = [:]
  /// The results of `store.detailed`, each valid while the run's event count is unchanged.
  private var details: [String: RunSummary] = [:]
  private var listedNames: [String: String] = [:]

  init(store: any RunStore, commands: Commands) {
    self.store = store
    self.commands = commands
  }

  /// The latest runs that a guest may see, newest first.
  func recent(for guest: Invitations.Guest) async throws -> [RunSummary] {
    let runs = try await visible(to: guest, limit: guest.runbooks.isEmpty ? 1000 : .max)
    return try await detailed(runs.prefix(1000))
  }

  /// Every run that a guest may see, newest first.
  func all(for guest: Invitations.Guest) async throws -> [RunSummary] {
    try await detailed(visible(to: guest, limit: .max)[...])
  }

  /// Without the details that only a run's events provide.
  func visible(to guest: Invitations.Guest, limit: Int) async throws -> [RunSummary] {
    let all = try await store.runs(limit: limit)
    if guest.runbooks.isEmpty { return all }
    var runs: [RunSummary] = []
    for run in all where guest.maySee(runbook: try await listedName(of: run)) { runs.append(run) }
    return runs
  }

  /// The name under which a run's runbook is listed. `runbook` alone would not tell `diagnose` from
  /// `patroni/diagnose`.
  func listedName(of run: RunSummary) async throws -> String {
    // An id can be used again after its run was archived.
    let key = "\(run.id) \(run.started.milliseconds)"
    if let name = listedNames[key] { return name }
    let name = try await store.description(of: run.id)?.listedName ?? run.runbook
    listedNames[key] = name
    return name
  }

  func detailed(_ runs: ArraySlice<RunSummary>) async throws -> [RunSummary] {
    var result: [RunSummary] = []
    for run in runs {
      let run = try await detailed(run)
      details[run.id] = run.hasDetails ? run : nil
      result.append(run)
    }
    return result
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
    run.isPartlyRolledBack = known.isPartlyRolledBack
    run.limit = known.limit
    run.without = known.without
    return run
  }
}
