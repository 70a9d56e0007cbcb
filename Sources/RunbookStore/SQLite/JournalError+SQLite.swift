import CSQLite
import Glibc
import RunbookCore
import RunbookEngine

extension JournalError {
  init(_ error: SQLiteError, path: String, busySeconds: Int) {
    let detail = error.message
    switch error.kind {
    case SQLITE_FULL: self = .full(path: path)
    case SQLITE_CORRUPT, SQLITE_NOTADB: self = .damaged(path: path, detail: detail)
    // Our statements and rows fit our schema, so these errors mean that the file was altered.
    case SQLITE_ERROR, SQLITE_CONSTRAINT, SQLITE_MISMATCH:
      self = .damaged(path: path, detail: detail)
    case SQLITE_BUSY, SQLITE_LOCKED: self = .busy(path: path, seconds: busySeconds)
    case SQLITE_READONLY, SQLITE_PERM, SQLITE_CANTOPEN, SQLITE_AUTH:
      self = .notWritable(path: path, reason: detail)
    case SQLITE_IOERR:
      // SQLite also reports an I/O error when a full disk keeps its shared memory file from growing.
      self =
        hasSpace(path)
        ? .notWritable(path: path, reason: "\(detail) (\(error.code))")
        : .full(path: path)
    default: self = .other("\(path): \(detail) (\(error.code))")
    }
  }

  /// The error of a system call on `path`.
  init(errno code: CInt, path: String) {
    switch code {
    case ENOENT: self = .notFound(path: path)
    case ENOSPC, EDQUOT: self = .full(path: path)
    default: self = .notWritable(path: path, reason: String(cString: strerror(code)))
    }
  }
}

/// False if the filesystem of `path` has too little room for SQLite to grow a file.
private func hasSpace(_ path: String) -> Bool {
  var facts = statvfs()
  guard statvfs(path, &facts) == 0 else { return true }
  return UInt64(facts.f_bavail) * UInt64(facts.f_frsize) >= 64 << 10
}
