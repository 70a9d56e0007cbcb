import Glibc
import RunbookCore
import RunbookEngine

/// The directory that holds the SQLite file and the lock files: `--state DIR`.
///
/// Whoever can write here decides what `resume` runs, and whoever can read here sees what hosts
/// printed. So it belongs to the user who runs this program, and to nobody else.
struct StateDirectory: Sendable {
  /// Absolute, without symbolic links.
  let path: String

  var database: String { path + "/reprise.sqlite" }

  func lockFile(of run: String) -> String { path + "/" + run + ".lock" }

  /// Opens the directory for writing, creating it if needed. Sets its mode to 0700 and the SQLite file's to
  /// 0600 before any write, because a clone or a copy may have looser modes.
  ///
  /// A directory with other uses keeps its mode, or other users would be locked out of it. Examples:
  /// `--state /tmp`, or an untrusted checkout in which `state` is a link to `/etc`.
  static func forWriting(_ path: String) throws(JournalError) -> StateDirectory {
    if Glibc.access(path, F_OK) != 0 { try make(path) }
    let directory = try existing(path)
    guard Glibc.access(directory.path, W_OK | X_OK) == 0 else {
      throw .notWritable(path: path, reason: String(cString: strerror(errno)))
    }
    if directory.isForStateAlone(as: path) {
      guard chmod(directory.path, 0o700) == 0 else { throw JournalError(errno: errno, path: path) }
    }
    // SQLite gives `-wal` and `-shm` the same mode. An existing file is not opened: closing it would drop the
    // locks that another connection of this process holds.
    let file = open(directory.database, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
    if file >= 0 {
      close(file)
    } else if errno != EEXIST {
      throw JournalError(errno: errno, path: directory.database)
    } else if isLink(directory.database) {
      throw .notWritable(path: path, reason: "reprise.sqlite is a symbolic link")
    }
    guard chmod(directory.database, 0o600) == 0 else {
      throw JournalError(errno: errno, path: directory.database)
    }
    return directory
  }

  /// True if `name` is not a symbolic link and the directory has no subdirectories.
  private func isForStateAlone(as name: String) -> Bool {
    guard !Self.isLink(name), let entries = opendir(path) else { return false }
    defer { closedir(entries) }
    var directories = 0
    while let entry = readdir(entries) {
      if Int(entry.pointee.d_type) == Int(DT_DIR) { directories += 1 }
    }
    // `.` and `..`
    return directories <= 2
  }

  private static func isLink(_ path: String) -> Bool {
    var path = path
    while path.count > 1, path.last == "/" { path.removeLast() }
    var facts = stat()
    return lstat(path, &facts) == 0 && facts.st_mode & S_IFMT == S_IFLNK
  }

  /// The directory as it is, for a process that only reads.
  static func existing(_ path: String) throws(JournalError) -> StateDirectory {
    guard let real = realpath(path, nil) else { throw JournalError(errno: errno, path: path) }
    defer { free(real) }
    let directory = StateDirectory(path: String(cString: real))
    var facts = stat()
    guard stat(directory.path, &facts) == 0 else { throw JournalError(errno: errno, path: path) }
    guard facts.st_mode & S_IFMT == S_IFDIR else {
      throw .notWritable(path: path, reason: String(cString: strerror(ENOTDIR)))
    }
    if let kind = Filesystem.networkKind(of: directory.path) {
      throw .networkFilesystem(path: path, kind: kind)
    }
    for file in [directory.path] + ["", "-wal", "-shm"].map({ directory.database + $0 }) {
      // For a symbolic link, check the owner of both the link and its target.
      for look in [lstat, stat] {
        guard look(file, &facts) == 0, facts.st_uid != geteuid() else { continue }
        throw .foreign(path: file, owner: userName(facts.st_uid))
      }
    }
    return directory
  }

  private static func userName(_ id: uid_t) -> String {
    getpwuid(id).map { String(cString: $0.pointee.pw_name) } ?? "user \(id)"
  }

  /// Creates the directory and its missing parents, and syncs the new entries to disk.
  private static func make(_ path: String) throws(JournalError) {
    let parent = parent(of: path)
    if Glibc.access(parent, F_OK) != 0 { try make(parent) }
    guard mkdir(path, 0o700) == 0 || errno == EEXIST else {
      throw JournalError(errno: errno, path: path)
    }
    let descriptor = open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard descriptor >= 0 else { return }
    fsync(descriptor)
    close(descriptor)
  }

  private static func parent(of path: String) -> String {
    var path = Substring(path)
    while path.count > 1, path.last == "/" { path.removeLast() }
    guard let slash = path.lastIndex(of: "/") else { return "." }
    return slash == path.startIndex ? "/" : String(path[..<slash])
  }
}
