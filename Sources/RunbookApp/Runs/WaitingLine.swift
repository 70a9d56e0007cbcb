import RunbookCore
import RunbookEngine
import RunbookSystem

/// A place among the commands that wait to start one runbook. They start in the order in which they came, so that an older
/// deployment never follows a newer one.
///
/// The line is a setting. A place is a lease, which lapses if its command has died.
@MainActor package struct WaitingLine {
  private static let name: String = "waiting"
  private static let leaseMilliseconds: Int = 8000

  private let store: any RunStore
  private let subject: String
  private let ticket: String = RunID.newTag()

  package init(for identity: RunIdentity, in store: any RunStore) {
    self.store = store
    subject = SHA256.hash(Array(identity.description.utf8)).prefix(8).hexadecimal
  }

  /// Takes a place or renews it, and returns how many are ahead.
  package func stand() async throws(JournalError) -> Int {
    var ahead: Int = 0
    try await update { places in
      let own: [String] = [
        subject, ticket, "\(SystemClock.wall.milliseconds + Self.leaseMilliseconds)",
      ]
      let position: Int = places.firstIndex { $0[1] == ticket } ?? places.count
      places.replaceSubrange(position..<min(position + 1, places.count), with: [own])
      ahead = places[..<position].count { $0[0] == subject }
    }
    return ahead
  }

  package func leave() async {
    // Otherwise the lease lapses.
    try? await update { places in places.removeAll { $0[1] == ticket } }
  }

  private func update(_ change: (inout [[String]]) -> Void) async throws(JournalError) {
    try await store.updateSetting(Self.name) { text in
      var places: [[String]] = (text ?? "").pieces(between: "\n").map { $0.pieces(between: " ") }
        .filter { $0.count == 3 && Int($0[2]) ?? 0 > SystemClock.wall.milliseconds }
      change(&places)
      return places.map { $0.joined(separator: " ") }.joined(separator: "\n")
    }
  }
}
