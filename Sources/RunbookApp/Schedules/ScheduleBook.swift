import RunbookCore
import RunbookEngine

/// What all servers know about a schedule: up to which time it is settled, and who has paused it.
package struct ScheduleBook: Sendable {
  private let store: any RunStore
  private let cursorName: String
  private let pauseName: String

  package init(of schedule: Schedule, in store: any RunStore) {
    self.store = store
    cursorName = schedule.cursorName
    pauseName = Self.pauseSetting(of: schedule.person)
  }

  /// Nil if no server has seen the schedule yet.
  func cursor() async throws(JournalError) -> Timestamp? {
    Self.time(try await store.setting(cursorName))
  }

  /// For a cursor that a wrong clock has left in the future. The keys keep what has started from starting again.
  func rewind(to time: Timestamp) async throws(JournalError) {
    try await store.updateSetting(cursorName) { _ in String(time.milliseconds) }
  }

  /// A slower server does not move the cursor back.
  func advance(to time: Timestamp) async throws(JournalError) {
    try await store.updateSetting(cursorName) {
      String(max(Self.time($0) ?? time, time).milliseconds)
    }
  }

  package func pausedBy() async throws(JournalError) -> String? {
    try await store.setting(pauseName).flatMap { $0.isEmpty ? nil : $0 }
  }

  package func pause(by person: String) async throws(JournalError) {
    try await store.updateSetting(pauseName) { _ in person }
  }

  /// The name of the setting that says which runbook the schedule of this name has last had.
  static func runbookSetting(of person: String) -> String { "\(person) runs" }

  /// A new schedule stays paused if it replaces a paused one of the same runbook.
  ///
  /// - Parameter gone: each as `Schedule.person`.
  /// - Returns: the one whose pause it has taken.
  func inheritPause(of gone: [String], for runbook: String) async throws(JournalError) -> String? {
    guard try await cursor() == nil else { return nil }
    for former in gone where try await store.setting(Self.runbookSetting(of: former)) == runbook {
      guard let person = try await store.setting(Self.pauseSetting(of: former)), !person.isEmpty
      else { continue }
      try await pause(by: person)
      return former
    }
    return nil
  }

  private static func pauseSetting(of person: String) -> String { "\(person) paused" }

  /// Nothing that was due during the pause is made up for.
  package func resume(at now: Timestamp) async throws(JournalError) {
    guard try await pausedBy() != nil else { return }
    try await advance(to: now)
    try await store.updateSetting(pauseName) { _ in "" }
  }

  private static func time(_ text: String?) -> Timestamp? {
    text.flatMap { Int($0) }.flatMap {
      (0..<1 << 47).contains($0) ? Timestamp(milliseconds: $0) : nil
    }
  }
}

extension RunStore {
  /// Changes a setting. The change is repeated if another process was faster.
  nonisolated(nonsending) func updateSetting(_ name: String, _ change: (String?) -> String)
    async throws(JournalError)
  {
    for _ in 0..<20 {
      let old = try await setting(name)
      let new = change(old)
      if new == old { return }
      if try await replaceSetting(name, old: old, new: new) { return }
    }
    throw .other("other processes keep changing `\(name)`")
  }
}
