import Glibc
import RunbookCore
import RunbookEngine
import Synchronization

/// Detects that the files of an open database were removed, replaced or truncated.
///
/// If they are removed, SQLite reports no error and commits to an unlinked file. If one is truncated, SQLite
/// may lose pages or crash the process.
///
/// A class because its state belongs to the open connection.
final class OpenFiles: Sendable {
  private struct FileIdentity {
    var device: UInt
    var inode: UInt
    var size: Int
  }
  private let path: String
  private let known = Mutex<[String: FileIdentity]>([:])

  init(path: String) { self.path = path }

  /// - Throws: `damaged` if a file was removed, replaced or truncated.
  func check() throws(JournalError) {
    // SQLite itself truncates the WAL to `logLimit` when it restarts it.
    for (suffix, shortest) in [
      ("", Int.max), ("-wal", SQLiteConnection.logLimit), ("-shm", Int.max),
    ] {
      var facts = stat()
      let isThere = stat(path + suffix, &facts) == 0
      let sight = FileIdentity(
        device: UInt(facts.st_dev), inode: UInt(facts.st_ino), size: Int(facts.st_size))
      let problem: String? = known.withLock { known in
        guard let before = known[suffix] else {
          if isThere { known[suffix] = sight }
          return nil
        }
        if !isThere { return "was removed" }
        if sight.inode != before.inode || sight.device != before.device { return "was replaced" }
        if sight.size < min(before.size, shortest) { return "was truncated" }
        known[suffix] = sight
        return nil
      }
      if let problem {
        throw .damaged(path: path + suffix, detail: "it \(problem) during the run")
      }
    }
  }
}
