import RunbookCore
import RunbookEngine

/// Environments that a configuration no longer has. A lock bears its environment's name, and must outlast a renaming.
@MainActor struct FormerEnvironments {
  private let configuration: Configuration

  init(of configuration: Configuration) { self.configuration = configuration }

  /// Those in which an open run holds one of these locks, and works in the same place as `state`.
  func holding(_ locks: [String], against state: RunState, in store: any RunStore)
    async throws(JournalError) -> [String]
  {
    var names: [String] = []
    for run in try await store.openRuns()
    where run.id != state.runID && configuration.environment(named: run.environment) == nil {
      // A damaged run must not keep all others from starting.
      guard let other = try? await store.state(of: run.id), isSamePlace(state, other) else {
        continue
      }
      for lock in locks {
        names += other.lockNames.filter { $0.hasPrefix(lock + "@") }.map {
          String($0.dropFirst(lock.count + 1))
        }
      }
    }
    return names.filter { configuration.environment(named: $0) == nil }.withoutRepeats
  }

  private func isSamePlace(_ state: RunState, _ other: RunState) -> Bool {
    let (own, theirs) = (state.binding.hosts, other.binding.hosts)
    if own.isEmpty || theirs.isEmpty {
      return other.description?.configuration == configuration.path
    }
    return own.contains(where: Whereabouts.Index(of: theirs).contains)
  }
}
