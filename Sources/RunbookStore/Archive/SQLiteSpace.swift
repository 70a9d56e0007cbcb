import Glibc
import Runbook

extension DatabaseStore {
  package func shrink() async throws(JournalError) -> Shrinkage {
    let isInUse = try await runs(limit: .max).contains { $0.owner != nil }
    return try await thread.run { [backend] () throws(JournalError) in
      try (backend as? SQLiteBackend).map(SQLiteSpace.init)?.shrink(isInUse: isInUse) ?? .notNeeded
    }
  }
}

/// Returns disk space of an SQLite file. Uses its own connections, since this works only outside transactions.
struct SQLiteSpace {
  /// Writers wait while the file is rewritten, and give up after 30 seconds.
  private static let mostBytesWhileInUse = 100 << 20
  private static let busySeconds = 30
  private let path: String

  init(_ backend: SQLiteBackend) { path = backend.connection.path }

  func shrink(isInUse: Bool) throws(JournalError) -> Shrinkage {
    try connected { db in
      func pragma(_ name: String) throws -> Int {
        try db.first("PRAGMA \(name)") { try $0.int(0) } ?? 0
      }
      let free = try pragma("freelist_count")
      guard free > 0 else {
        // An earlier call may have been killed before its checkpoint.
        try emptyLog(db)
        return .notNeeded
      }
      let used = try (pragma("page_count") - free) * pragma("page_size")
      if isInUse, used > Self.mostBytesWhileInUse { return .postponed }
      try emptyLog(db)
      try db.runAll("VACUUM")
      try emptyLog(db)
      var facts = stat()
      guard stat(path, &facts) == 0 else { throw JournalError(errno: errno, path: path) }
      return .shrunk(bytes: Int(facts.st_size))
    }
  }

  func emptyLog() throws(JournalError) { try connected { try emptyLog($0) } }

  /// Checkpoints under the write lock, for the reason given in `WALCheckpoint`.
  private func emptyLog(_ db: SQLiteDatabase) throws {
    let patience = BusyTimeout(seconds: Self.busySeconds)
    var attempt = 0
    // A reader's snapshot holds back the pages that are newer.
    while try !db.transaction(.writing, checkpoint) {
      guard patience.shouldRetry(attempt) else {
        throw JournalError.busy(path: path, seconds: Self.busySeconds)
      }
      attempt += 1
    }
    // The first commit after a complete checkpoint truncates the log. This one changes nothing.
    try db.runAll("PRAGMA journal_size_limit = 0; PRAGMA application_id = \(Schema.applicationID)")
  }

  /// Returns whether the whole log was copied.
  private func checkpoint() throws -> Bool {
    let db = try SQLiteDatabase(path)
    try db.runAll("PRAGMA synchronous = FULL")
    return try db.first("PRAGMA wal_checkpoint(PASSIVE)") {
      try $0.int(0) == 0 && $0.int(1) == $0.int(2)
    } ?? false
  }

  private func connected<Success: Sendable>(
    _ work: (SQLiteDatabase) throws -> Success
  ) throws(JournalError) -> Success {
    try JournalError.mappingErrors(path: path) {
      let db = try SQLiteDatabase(path, patience: BusyTimeout(seconds: Self.busySeconds))
      try db.runAll("PRAGMA synchronous = FULL")
      return try work(db)
    } own: { error in
      (error as? SQLiteError).map { JournalError($0, path: path, busySeconds: Self.busySeconds) }
    }
  }
}
