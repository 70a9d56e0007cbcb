import CSQLite
import Glibc
import RunbookCore
import RunbookEngine
import Synchronization

/// One connection to the SQLite file. Calls block, so only the journal's own threads make them.
///
/// A class because it owns the open file.
final class SQLiteConnection: Sendable {
  let path: String
  let isReadOnly: Bool
  /// A write-ahead log that has grown beyond this many bytes is truncated to it when it restarts.
  static let logLimit = 64 << 20
  private let busySeconds: Int
  private let openFiles: OpenFiles
  /// nil once it was closed.
  private let database: Mutex<SQLiteDatabase?>

  /// Opens the file for writing: makes it where it is missing, brings it to the newest version.
  static func writing(
    _ directory: StateDirectory, busySeconds: Int
  ) throws(JournalError) -> SQLiteConnection {
    let connection = try SQLiteConnection(path: directory.database, busySeconds: busySeconds)
    try connection.use { db in
      try setWAL(db, patience: busySeconds)
      try db.run("PRAGMA foreign_keys = ON")
      try db.run("PRAGMA synchronous = FULL")
      try db.run("PRAGMA journal_size_limit = \(logLimit)")
      guard try db.first("PRAGMA synchronous", read: { try $0.int(0) }) == full else {
        throw JournalError.other("\(directory.database): synchronous is not FULL")
      }
      try Schema.migrate(db, path: directory.database)
    }
    return connection
  }

  /// Opens the file for reading while others write.
  ///
  /// If the directory is read-only and no writer left a WAL, the file is opened as immutable.
  static func reading(
    _ directory: StateDirectory, busySeconds: Int
  ) throws(JournalError) -> SQLiteConnection {
    let path = directory.database
    guard access(path, F_OK) == 0 else { throw JournalError(errno: errno, path: path) }
    // A new file gets its first page before its `-shm` exists, so an empty file with one was truncated.
    guard size(of: path) > 0 || access(path + "-shm", F_OK) != 0 else {
      throw .damaged(path: path, detail: "it is empty")
    }
    do {
      let connection = try SQLiteConnection(path: path, isReadOnly: true, busySeconds: busySeconds)
      try connection.checkVersion(of: directory)
      return connection
    } catch .notWritable(_, let reason) {
      guard access(directory.path, W_OK) != 0, size(of: path + "-wal") == 0 else {
        throw .notWritable(path: path, reason: reason)
      }
      let connection = try SQLiteConnection(
        path: path, opened: immutableURI(of: path), isReadOnly: true,
        busySeconds: busySeconds)
      try connection.checkVersion(of: directory)
      return connection
    }
  }

  /// Does `work` in one transaction that takes the write lock at its start.
  func write<Success: Sendable>(
    _ work: @Sendable (any Database) throws -> Success
  ) throws(JournalError) -> Success {
    try openFiles.check()
    let result = try use { db in try db.transaction(.writing) { try work(db) } }
    try openFiles.check()
    try use { db in WALCheckpoint.runIfDue(db, path: path) }
    return result
  }

  /// Does `work` on one snapshot of the file.
  func read<Success: Sendable>(
    _ work: @Sendable (any Database) throws -> Success
  ) throws(JournalError) -> Success {
    try use { db in try db.transaction(.reading) { try work(db) } }
  }

  /// Closes the connection. The last connection to a file checkpoints the WAL and removes it.
  func close() { database.withLock { $0 = nil } }

  private func use<Success: Sendable>(
    _ work: @Sendable (SQLiteDatabase) throws -> Success
  ) throws(JournalError) -> Success {
    try JournalError.mappingErrors(path: path) {
      try database.withLock { database in
        guard let database else { throw JournalError.other("\(path): it was closed") }
        return try work(database)
      }
    } own: { error in
      (error as? SQLiteError).map { JournalError($0, path: path, busySeconds: busySeconds) }
    }
  }

  private init(
    path: String, opened address: String? = nil, isReadOnly: Bool = false, busySeconds: Int
  ) throws(JournalError) {
    self.path = path
    openFiles = OpenFiles(path: path)
    self.isReadOnly = isReadOnly
    self.busySeconds = busySeconds
    do {
      database = Mutex(
        try SQLiteDatabase(
          address ?? path, isReadOnly: isReadOnly, patience: BusyTimeout(seconds: busySeconds)))
    } catch {
      throw JournalError(error, path: path, busySeconds: busySeconds)
    }
  }

  /// Upgrades an older file by opening it for writing once. A read-only file is left as it is: a reader can
  /// use the older schema.
  private func checkVersion(of directory: StateDirectory) throws(JournalError) {
    guard try !read({ try Schema.isCurrent($0, path: path) }) else { return }
    do {
      _ = try SQLiteConnection.writing(directory, busySeconds: busySeconds)
    } catch .notWritable {}
  }

  /// Retries by hand: two processes may create the file at once, and SQLite does not wait for locks when it
  /// switches the journal mode.
  private static func setWAL(_ db: SQLiteDatabase, patience seconds: Int) throws {
    let patience = BusyTimeout(seconds: seconds)
    for attempt in 0... {
      do {
        let mode = try db.first("PRAGMA journal_mode = WAL") { try $0.text(0) }
        guard mode == "wal" else {
          throw SQLiteError(SQLITE_READONLY, message: "no WAL: \(mode ?? "")")
        }
        return
      } catch let error as SQLiteError where error.kind == SQLITE_BUSY {
        guard patience.shouldRetry(attempt) else { throw error }
      }
    }
  }

  private static func immutableURI(of path: String) -> String {
    "file:" + path.percentEncoded(keeping: "/") + "?immutable=1"
  }

  private static func size(of path: String) -> Int {
    var facts = stat()
    return stat(path, &facts) == 0 ? Int(facts.st_size) : 0
  }

  private static let full = 2
}

/// The busy handler: SQLite asks it before each retry on a locked file.
///
/// Its pauses are short, since another run's commit takes about a millisecond; SQLite's own grow to 100 ms.
final class BusyTimeout: Sendable {
  private let length: Duration
  private let start = Mutex<ContinuousClock.Instant?>(nil)

  init(seconds: Int) { length = .seconds(seconds) }

  func shouldRetry(_ attempt: Int) -> Bool {
    let now = ContinuousClock.now
    let began = start.withLock { start in
      if attempt == 0 { start = now }
      return start ?? now
    }
    guard now - began < length else { return false }
    usleep(attempt < 100 ? 500 : 5_000)
    return true
  }
}
