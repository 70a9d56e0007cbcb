/// What a client may cost `reprise serve`.
extension Limits {
  package struct Rate: Sendable {
    package let burst: Int
    package let perSecond: Int
  }

  package static let headerBytes: Int = 16 << 10
  package static let bodyBytes: Int = 64 << 10
  /// For the whole request to arrive, however steadily it trickles in.
  package static let requestSeconds: Int = 10
  /// Everything that a client sends on one connection, including what is discarded.
  package static let connectionBytes: Int = 1 << 20
  /// For the client to accept the next part of a response.
  package static let responseSeconds: Int = 30
  package static let connections: Int = 512
  package static let guestReads: Rate = Rate(burst: 600, perSecond: 20)
  package static let guestWrites: Rate = Rate(burst: 60, perSecond: 1)
  /// Requests without a valid invitation, per client address.
  package static let strangerRequests: Rate = Rate(burst: 60, perSecond: 1)
  package static let previews: Int = 4
  /// Commands that one guest's command lines may have on the server at once.
  package static let commandsPerGuest: Int = 100
  package static let commands: Int = 400
  /// For which a command's output is kept for a caller who has lost the connection.
  package static let absenceSeconds: Int = 3600
  /// For which a prompt waits for such a caller.
  package static let absenceAtPromptSeconds: Int = 120
  /// The output that is kept for them. Beyond it the command waits, as it would for a full pipe.
  package static let unreadBytes: Int = 16 << 20
  /// By which a deferred run may start late.
  package static let latenessSeconds: Int = 3600
  /// The message in `RunLauncher` spells it out.
  package static let previewSeconds: Int = 120
  package static let apiPageItems: Int = 1000
  package static let idempotencyKeyCharacters: Int = 255
}
