import Glibc
import RunbookCore
import RunbookEngine
import RunbookLanguage
import RunbookSystem
import SystemPackage

/// Reads and writes text files: runbooks, parts, inventories. A `reprise:` path names an embedded file.
package enum TextFile {
  /// - Parameters:
  ///   - isTyped: false for a path from a runbook, which may be untrusted. Pipes and devices are
  ///     then refused.
  ///   - help: the advice to show if the file can't be read.
  package static func read(
    _ path: String, isTyped: Bool = true, help: String = "check its name and its permissions"
  ) throws(CommandError) -> SourceFile {
    if let bytes = BuiltInRunbooks.file(path) { return SourceFile(name: path, bytes: bytes) }
    do throws(LocalFileProblem) {
      var status = stat()
      let mode = stat(path, &status) == 0 ? Int(status.st_mode) : 0
      return SourceFile(name: path, bytes: try bytes(of: path, mayWait: isTyped), mode: mode)
    } catch {
      throw .unreadable(path: path, reason: error.reason, help: help)
    }
  }

  /// A file that a runbook in that directory names. It is private if a directory on the way to it is.
  static func read(_ name: String, from directory: String) -> SourceFile? {
    let path: String = Path.join(directory, name)
    guard let file = try? read(path, isTyped: false) else { return nil }
    let closed: Int = LocalFileReading.closedPermissions(of: path, from: directory)
    return closed == 0 ? file : SourceFile(name: path, bytes: file.bytes, mode: (file.privateMode ?? 0o644) & ~closed)
  }

  /// The whole content of a local file.
  package static func bytes(
    of path: String, mayWait: Bool = true
  ) throws(LocalFileProblem) -> [UInt8] {
    let descriptor = open(path, O_RDONLY | O_CLOEXEC | (mayWait ? 0 : O_NONBLOCK))
    guard descriptor >= 0 else { throw unreadable(path, errno) }
    defer { close(descriptor) }
    var status = stat()
    if !mayWait, fstat(descriptor, &status) == 0,
      ![S_IFREG, S_IFDIR].contains(status.st_mode & S_IFMT)
    {
      throw LocalFileProblem(path: path, reason: "it is a pipe or a device, not a file")
    }
    do {
      return try FileDescriptor(rawValue: descriptor).readToEnd(limit: Limits.textFileBytes)
    } catch Errno.fileTooLarge {
      throw LocalFileProblem(path: path, reason: "it is larger than \(Limits.textFileBytes >> 20) MiB")
    } catch {
      throw LocalFileProblem(path: path, reason: "\(error)")
    }
  }

  /// Replaces a file atomically, keeping its owner and mode. A device or pipe is written to directly.
  ///
  /// The directory may be an untrusted checkout, so a symbolic link must not redirect the write to another
  /// file. Such a link is refused, both at `path` and at the temporary file's path.
  package static func write(_ text: String, to path: String) throws(CommandError) {
    var status = stat()
    let isThere = stat(path, &status) == 0
    if isThere, status.st_mode & S_IFMT != S_IFREG {
      let descriptor = open(path, O_WRONLY | O_CLOEXEC)
      guard descriptor >= 0 else { throw unwritable(path, errno) }
      if let failure = write(text, to: descriptor) { throw unwritable(path, failure) }
      return
    }
    var own = stat()
    if lstat(path, &own) == 0, own.st_mode & S_IFMT == S_IFLNK {
      let target = realpath(path, nil)
      defer { free(target) }
      throw .output(
        reason: "\(path) is a symbolic link, so it was not written: pass the path of its target"
          + (target.map { ": " + String(cString: $0) } ?? ""))
    }
    let part = "\(path).\(getpid()).part"
    let descriptor = open(
      part, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC,
      isThere ? status.st_mode & 0o777 : 0o666)
    guard descriptor >= 0 else { throw unwritable(errno == EEXIST ? part : path, errno) }
    if isThere {
      // Best effort: only root can change a file's owner.
      _ = fchown(descriptor, status.st_uid, status.st_gid)
      _ = fchmod(descriptor, status.st_mode & 0o777)
    }
    var failure = write(text, to: descriptor)
    if failure == nil, rename(part, path) != 0 { failure = errno }
    guard let failure else { return }
    unlink(part)
    throw unwritable(path, failure)
  }

  /// Creates a new file. Fails if anything exists at the path, even a link.
  package static func create(_ text: String, at path: String) throws(CommandError) {
    let descriptor = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o666)
    guard descriptor >= 0 else { throw unwritable(path, errno) }
    guard let failure = write(text, to: descriptor) else { return }
    unlink(path)
    throw unwritable(path, failure)
  }

  /// Writes the whole text and closes the descriptor. Returns `errno` on failure.
  private static func write(_ text: String, to descriptor: Int32) -> Int32? {
    let file = FileDescriptor(rawValue: descriptor)
    do { _ = try file.closeAfter { try file.writeAll(text.utf8) } } catch {
      return (error as? Errno)?.rawValue ?? EIO
    }
    return nil
  }

  package static func exists(_ path: String) -> Bool {
    BuiltInRunbooks.file(path) != nil || access(path, F_OK) == 0
  }

  /// Whether the path exists and is not a directory.
  package static func isFile(_ path: String) -> Bool {
    var status = stat()
    return stat(path, &status) == 0 && status.st_mode & S_IFMT != S_IFDIR
  }

  /// The sorted names of the `.runbook` files in a directory, without extension; empty if it can't be read.
  package static func runbooks(in directory: String) -> [String] {
    names(in: directory).filter { $0.hasSuffix(".runbook") }
      .map { String($0.dropLast(".runbook".count)) }.sorted()
  }

  package static func names(in directory: String) -> [String] { entries(in: directory) ?? [] }

  /// Like `names`, but nil for a file, or for a directory that can't be read.
  static func entries(in directory: String) -> [String]? {
    if let names = BuiltInRunbooks.names(in: directory) { return names.isEmpty ? nil : names }
    guard let stream = opendir(directory.isEmpty ? "." : directory) else { return nil }
    defer { closedir(stream) }
    var names: [String] = []
    while let entry = readdir(stream) {
      let name = withUnsafePointer(to: &entry.pointee.d_name) {
        $0.withMemoryRebound(to: CChar.self, capacity: 256) { String(cString: $0) }
      }
      names.append(name)
    }
    return names
  }

  private static func unwritable(_ path: String, _ code: Int32) -> CommandError {
    .output(reason: "\(path): " + String(cString: strerror(code)))
  }

  private static func unreadable(_ path: String, _ code: Int32) -> LocalFileProblem {
    LocalFileProblem(path: path, reason: String(cString: strerror(code)))
  }
}
