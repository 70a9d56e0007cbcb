import Glibc
import SystemPackage

extension LocalFileReading {
  /// The permissions of group and others that the directories on the way to a file take away.
  ///
  /// The runbooks' own directory and those above it don't count. A private home says nothing about the files in it.
  package static func closedPermissions(of path: String, from base: String) -> Int {
    // A link may lead through other directories than those that the path names.
    let own: String = Path.absolute(base)
    return closedPermissions(toward: Path.whole(path), from: own)
      | closedPermissions(toward: Path.absolute(path), from: own)
  }

  private static func closedPermissions(toward path: String, from base: String) -> Int {
    let own: FilePath = FilePath(base).lexicallyNormalized()
    var directory: FilePath = FilePath(path).lexicallyNormalized()
    var closed: Int = 0
    while directory.removeLastComponent(), !own.starts(with: directory) {
      var status: stat = stat()
      if stat(directory.string, &status) == 0 { closed |= closedPermissions(below: status) }
    }
    return closed
  }

  /// Those that one directory takes away.
  static func closedPermissions(below directory: stat) -> Int {
    (directory.st_mode & S_IXGRP == 0 ? 0o070 : 0) | (directory.st_mode & S_IXOTH == 0 ? 0o007 : 0)
  }

  package func closedPermissions(of path: String, from base: String) async -> Int {
    await Self.offPool { () throws(Never) in Self.closedPermissions(of: path, from: base) }
  }
}
