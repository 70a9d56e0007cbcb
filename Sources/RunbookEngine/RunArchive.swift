import RunbookCore

/// A store from which runs can be moved away.
package protocol ArchiveSource: Sendable {
  /// Whether `directory` holds this very store, even through links or mounts.
  func isStored(in directory: String) -> Bool

  /// Opens an archive for this store's runs, and creates it if it is missing.
  func archive(in directory: String) async throws(JournalError) -> any RunArchive

  /// The archive to which the run with this id was moved, if any.
  func archiveDirectory(of run: String) async throws(JournalError) -> String?

  /// The archives that have received a run with an event at or after this time, newest first. Those of version 2 are
  /// not dated, and always listed.
  func archiveDirectories(activeSince time: Timestamp) async throws(JournalError)
    -> [(directory: String, isDated: Bool)]

  /// Without the free space in a file.
  func usedBytes() async throws(JournalError) -> Int

  /// Returns the space of deleted runs to the filesystem. That needs room for the remaining data twice.
  func shrink() async throws(JournalError) -> Shrinkage
}

/// An ordinary state directory that receives runs.
///
/// A run is deleted from its source, in one transaction, only after its copy is committed and verified. So an
/// interruption leaves it complete in one place or in both, and the move can be repeated.
package protocol RunArchive: Sendable {
  /// Returns nil if the run was moved.
  func move(_ run: RunSummary) async throws(JournalError) -> ArchiveObstacle?

  /// Leaves the whole archive in its `reprise.sqlite`, so that this one file can be copied.
  func finish() async throws(JournalError)
}

/// Why an old run stays in its state. The raw values appear in `archive --json`.
package enum ArchiveObstacle: String, Sendable {
  /// It can be resumed, and may hold locks.
  case unfinished
  /// It continues in another state, and points there.
  case copied
  case owned
  /// `/metrics` and the estimates of the next run read it, and `rollback NAME` may mean it.
  case latestSuccess
  case notifying
  /// A host still has files that it has set aside.
  case setAside
  /// One of its hosts could not be cleaned up.
  case hostUnreachable
  case damaged
  /// The archive has a different run with its id.
  case conflict
}

/// What became of the space that deleted runs left in a state.
package enum Shrinkage: Equatable, Sendable {
  /// The file has no free space, or a database server manages it.
  case notNeeded
  case shrunk(bytes: Int)
  /// Another process has the state open.
  case postponed
}
