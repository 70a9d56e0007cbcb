import Glibc
import RunbookCore
import RunbookEngine

extension DatabaseStore {
  package func usedBytes() async throws(JournalError) -> Int {
    try await read { db in
      let sql =
        db is PostgresDatabase
        ? """
        SELECT CAST(sum(pg_total_relation_size(oid)) AS INTEGER) FROM pg_class
        WHERE relnamespace = CAST('reprise' AS regnamespace) AND relkind = 'r'
        """
        : "SELECT (page_count - freelist_count) * page_size FROM pragma_page_count, pragma_freelist_count, pragma_page_size"
      return try db.first(sql) { try $0.count(0) } ?? 0
    }
  }

  package func shrink() async throws(JournalError) -> Shrinkage {
    try await thread.run { [backend] () throws(JournalError) in
      try (backend as? SQLiteBackend).map(SQLiteSpace.init)?.shrink() ?? .notNeeded
    }
  }
}

/// Returns disk space of an SQLite file. Uses its own connections, since this works only outside transactions.
struct SQLiteSpace {
  private static let busySeconds: Int = 30
  private let backend: SQLiteBackend
  private let path: String

  init(_ backend: SQLiteBackend) {
    self.backend = backend
    path = backend.connection.path
  }

  /// Only while no other process has the file open: to that process, a shorter file is a damaged one
  /// (`OpenFiles`). One that opens it meanwhile waits.
  func shrink() throws(JournalError) -> Shrinkage {
    let free = try backend.read { try $0.first("PRAGMA freelist_count") { try $0.int(0) } }
    var result = Shrinkage.notNeeded
    // Closing the last connection also removes the log.
    try backend.whileClosed { () throws(JournalError) in
      guard free ?? 0 > 0 else { return }
      do throws(JournalError) {
        try connected(seconds: 1) { db in
          try db.runAll("PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE; COMMIT; VACUUM")
        }
      } catch .busy {
        result = .postponed
        return
      }
      var facts = stat()
      guard stat(path, &facts) == 0 else { throw JournalError(errno: errno, path: path) }
      result = .shrunk(bytes: Int(facts.st_size))
    }
    return result
  }

  /// Copies the log into the file, under the write lock for the reason given in `WALCheckpoint`.
  func emptyLog() throws(JournalError) {
    try connected(seconds: Self.busySeconds) { db in
      let patience = BusyTimeout(seconds: Self.busySeconds)
      var attempt = 0
      // A reader's snapshot holds back the pages that are newer.
      while try !db.transaction(.writing, checkpoint) {
        guard patience.shouldRetry(attempt) else {
          throw JournalError.busy(path: path, seconds: Self.busySeconds)
        }
        attempt += 1
      }
    }
    try backend.whileClosed { () throws(JournalError) in }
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
    seconds: Int, _ work: (SQLiteDatabase) throws -> Success
  ) throws(JournalError) -> Success {
    try JournalError.mappingErrors(path: path) {
      let db = try SQLiteDatabase(path, patience: BusyTimeout(seconds: seconds))
      try db.runAll("PRAGMA synchronous = FULL")
      return try work(db)
    } own: { error in
      (error as? SQLiteError).map { JournalError($0, path: path, busySeconds: seconds) }
    }
  }
}
