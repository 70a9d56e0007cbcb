import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// What all connections know about runs, so that more browsers do not mean more journal reads.
@MainActor final class RunCache {
  let store: any RunStore
  private(set) lazy var index: RunIndex = RunIndex(store: store) { [weak self] run in
    guard let self, let facts = watched[run], (try? await facts.refresh()) != nil else {
      return nil
    }
    return facts.state
  }
  private let commands: Commands
  private var watched: [String: WatchedFacts] = [:]

  init(store: any RunStore, commands: Commands) {
    self.store = store
    self.commands = commands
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

  /// A view that is quick to get for a long run, because it starts from the snapshot. Unless somebody watches the run
  /// already, it lacks what only the events tell.
  func glance(at run: String, for visit: Visit) async throws -> RunView {
    if let known = watched[run], SystemClock().now() < known.readAt + 60_000 {
      return try await facts(of: run).view(for: visit)
    }
    var summary = try await store.summary(of: run)
    let state = try await store.state(of: run)
    summary.addDetails(of: state)
    let context = RunView.Context(
      summary: summary, decisions: [], timeline: RunTimeline(), liveProgress: LiveProgress(),
      evidence: RunEvidence(), commands: commands, clock: visit.zone.clock, now: SystemClock().now()
    )
    return RunView(state, context, for: visit.reader(of: state), hasClocks: false)
  }

  /// What the last run of a runbook has left half done, for somebody who is about to start another.
  func warning(for identity: RunIdentity, to guest: Invitations.Guest, but run: String? = nil) async
    -> String?
  {
    let earlier = await EarlierRuns.of(identity, in: store, but: run)
    guard let warning = earlier.warning else { return nil }
    return earlier.halfDone.map { guest.sees($0.run) } == true
      ? warning : "Somebody else's run has left changes half done."
  }
}
