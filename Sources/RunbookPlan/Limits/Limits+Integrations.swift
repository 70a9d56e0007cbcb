/// Notifications, assistants and drafts.
extension Limits {
  /// Slack splits a message at 4,000 characters, Mattermost at 16,383,
  /// and Teams refuses one of over 28 KB.
  package static let chatBytes: Int = 4000
  /// For a receiver that finds the usual size too large.
  package static let shortChatBytes: Int = 500
  package static let chatInputs: Int = 10
  package static let chatInputCharacters: Int = 100
  package static let retryAfterSeconds: Int = 3600

  package static let assistantCalls: Int = 256
  /// The time limit for a command. It is long because `plan` contacts hosts, which may be slow.
  package static let assistantCallSeconds: Int = 600

  /// The most commands accepted. Nobody would read a longer runbook.
  package static let draftCommands: Int = 200
  package static let draftHistoryBytes: Int = 1 << 20
  /// The most lines in one command.
  package static let draftBlockLines: Int = 100
  package static let draftPageBytes: Int = 256 << 10
  package static let draftLineBytes: Int = 8 << 10
  package static let draftSteps: Int = 500
  /// Reading a line may start a process.
  package static let draftCodeLines: Int = 2_000
}
