import RunbookCore
import RunbookEngine
import Synchronization

/// Stores runs in the SQLite file of a state directory. A process owns a run by locking the run's lock file
/// there, so the kernel releases the run when the process ends.
final class SQLiteBackend: Backend {
  /// The directory's path as the caller gave it.
  private let path: String
  private let directory: StateDirectory
  private let busySeconds: Int
  /// A read-only connection is replaced at the first write.
  private let opened: Mutex<SQLiteConnection>

  var connection: SQLiteConnection { opened.withLock(\.self) }

  /// Opens `directory/reprise.sqlite`.
  ///
  /// - Parameter forWriting: creates the directory and the file if they are missing. If false, write access
  ///   is needed only at the first write, so a read-only directory can be read.
  init(_ path: String, forWriting: Bool, busySeconds: Int) throws(JournalError) {
    self.path = path
    self.busySeconds = busySeconds
    directory = try forWriting ? StateDirectory.forWriting(path) : .existing(path)
    opened = Mutex(
      try forWriting
        ? SQLiteConnection.writing(directory, busySeconds: busySeconds)
        : .reading(directory, busySeconds: busySeconds))
  }

  func read<Success: Sendable>(
    _ work: @Sendable (any Database) throws -> Success
  ) throws(JournalError) -> Success { try connection.read(work) }

  func write<Success: Sendable>(
    _ work: @Sendable (any Database) throws -> Success
  ) throws(JournalError) -> Success { try writable().write(work) }

  func own(_ run: String, isNew: Bool) throws(JournalError) -> any Ownership {
    _ = try writable()
    return LockOwnership(try RunLock.take(run, in: directory))
  }

  /// Only checks that the run is free. The file lock is not passed on: the new process takes it itself.
  func reserve(_ run: String) -> (any Ownership)? {
    RunLock.owner(of: run, in: directory) == nil ? LockOwnership(nil) : nil
  }

  func owners(of runs: [String]) -> [String: RunOwner] {
    var owners: [String: RunOwner] = [:]
    for run in runs { owners[run] = RunLock.owner(of: run, in: directory) }
    return owners
  }

  func holder(of run: String) -> RunOwner? { RunLock.owner(of: run, in: directory) }

  /// Runs `work` while this process does not have the file open.
  func whileClosed(_ work: () throws(JournalError) -> Void) throws(JournalError) {
    connection.close()
    let result = Result(catching: work)
    let new = try SQLiteConnection.reading(directory, busySeconds: busySeconds)
    opened.withLock { $0 = new }
    try result.get()
  }

  /// The connection, reopened for writing if it was read-only.
  private func writable() throws(JournalError) -> SQLiteConnection {
    if connection.isReadOnly {
      let new = try SQLiteConnection.writing(.forWriting(path), busySeconds: busySeconds)
      opened.withLock { $0 = new }
    }
    return connection
  }
}

/// Ownership by file lock. A living process can't lose the lock, so there is nothing to assert.
private final class LockOwnership: Ownership {
  private let lock: Mutex<RunLock?>

  init(_ lock: RunLock?) { self.lock = Mutex(lock) }

  /// A placeholder: no token is needed, but an empty `Reservation.variable` would count as unset.
  let word = "here"
  func assert(_ number: Int, _ db: any Database) -> Bool { true }
  var mayLoseCommits: Bool { false }
  func release() { lock.withLock { $0 = nil } }
  var isLost: Bool { lock.withLock { $0 == nil } }
  func tell(_ notice: @escaping @Sendable (String) -> Void) {}
}
