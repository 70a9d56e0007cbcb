import RunbookCore
import RunbookEngine
import RunbookSystem

/// Makes the runs of one runbook look for collisions one after the other, even if they start at the same instant.
///
/// A setting names the run that was admitted last, and how many events it had. The next run waits until that one has
/// committed more, since only then can it be seen to be at work. It then looks, and replaces the setting. If another run
/// was faster, it looks again. No process ever has to give a turn back, so a killed one delays the next by seconds at most.
@MainActor struct StartTurn {
  private let name: String
  private let last: String?
  private let run: String
  private let store: any RunStore

  /// The milliseconds that an admitted run may need for its next commit.
  private static let patience: Int = 10_000

  /// Returns once the run that had the last turn can be seen.
  init(of state: RunState, in store: any RunStore) async throws(JournalError) {
    let name: String = Self.name(for: state)
    let last: String? = try await store.setting(name)
    (self.name, self.last, self.run, self.store) = (name, last, state.runID, store)
    let words: [String] = (last ?? "").split(separator: " ").map(String.init)
    guard words.count == 3, words[0] != state.runID, let events = Int(words[1]),
      let time = Int(words[2])
    else { return }
    let clock = SystemClock()
    let left: Int = Self.patience - max(0, SystemClock.wall.milliseconds - max(0, time))
    let deadline: Timestamp = clock.now() + max(0, left)
    while clock.now() < deadline, try await store.setting(name) == last,
      try await Self.eventCount(of: words[0], in: store) <= events
    {
      await clock.sleep(until: clock.now() + 20)
    }
  }

  /// Returns false if another run has taken the turn meanwhile.
  func take() async throws(JournalError) -> Bool {
    let events: Int = try await Self.eventCount(of: run, in: store)
    let value = "\(run) \(events) \(SystemClock.wall.milliseconds)"
    // A state that can't be written refuses the run's commit too, and that error names the remedy.
    return (try? await store.replaceSetting(name, old: last, new: value)) ?? true
  }

  /// Spares the next run the wait if a lock has refused this run's commit.
  static func giveUp(for state: RunState, in store: any RunStore) async {
    let name: String = Self.name(for: state)
    guard let last = try? await store.setting(name), last.hasPrefix(state.runID + " ") else {
      return
    }
    _ = try? await store.replaceSetting(name, old: last, new: state.runID)
  }

  private static func name(for state: RunState) -> String { "turn of " + state.identity.name }

  private static func eventCount(of run: String, in store: any RunStore)
    async throws(JournalError) -> Int
  {
    try await store.summary(ifAny: run)?.position ?? 0
  }
}
