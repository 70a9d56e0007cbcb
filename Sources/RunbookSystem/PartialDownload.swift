import Glibc
import RunbookCore
import RunbookEngine
import SystemPackage

extension LocalFileReading {
  /// Bytes per request. The host holds as many in its state directory.
  private static let block: Int = 4 << 20

  package func download(_ source: RemoteFile, to path: String) async throws(DownloadProblem)
    -> FileDigest
  {
    let wanted = try await source.digest()
    if (try? await digest(of: path))?.hasContent(of: wanted) == true { return wanted }
    let part = try await Self.offPool { () throws(DownloadProblem) in try PartialDownload(of: path)
    }
    // What an earlier transfer left may be from another version of the file. If so, start over once.
    for start in part.size > 0 && part.size <= wanted.size ? [part.size, 0] : [0] {
      try await Self.offPool { () throws(DownloadProblem) in try part.keep(start, of: wanted.size) }
      for offset in stride(from: start, to: wanted.size, by: Self.block) {
        let bytes = try await source.read(at: offset, count: min(Self.block, wanted.size - offset))
        try await Self.offPool { () throws(DownloadProblem) in try part.append(bytes) }
      }
      guard (try? await digest(of: part.path))?.hasContent(of: wanted) == true else { continue }
      try await Self.offPool { () throws(DownloadProblem) in try part.install() }
      return wanted
    }
    if wanted.size < Limits.changingFileBytes,
      case let bytes = try await source.read(at: 0, count: Limits.changingFileBytes),
      bytes.count < Limits.changingFileBytes
    {
      try await Self.offPool { () throws(DownloadProblem) in
        try part.keep(0, of: bytes.count)
        try part.append(bytes)
        try part.install()
      }
      return FileDigest(size: bytes.count, sha256: SHA256.hash(bytes).hexadecimal)
    }
    unlink(part.path)
    throw .failed("the checksum does not match; the file may have changed during the transfer")
  }
}

/// The locked, private file in which a download grows, beside its destination.
private final class PartialDownload: Sendable {
  /// Bytes that must stay free: the journal may be on the same disk.
  private static let reserve: Int = 32 << 20

  let path: String
  /// Its size when it was opened.
  let size: Int
  private let destination: String
  private let descriptor: Int32

  init(of destination: String) throws(DownloadProblem) {
    for slash in destination.indices.dropFirst() where destination[slash] == "/" {
      let directory = String(destination[..<slash])
      guard mkdir(directory, 0o700) == 0 || errno == EEXIST else { throw Self.problem(directory) }
    }
    var status = stat()
    if lstat(destination, &status) == 0, status.st_mode & S_IFMT != S_IFREG {
      throw .failed("\(destination) exists and is not a regular file")
    }
    let path = destination + ".reprise-part"
    let flags = O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC
    let descriptor = open(path, flags, 0o600)
    guard descriptor >= 0 else { throw Self.problem(path) }
    guard flock(descriptor, LOCK_EX | LOCK_NB) == 0, fstat(descriptor, &status) == 0,
      status.st_uid == geteuid(), status.st_nlink == 1
    else {
      close(descriptor)
      throw .failed("\(path) belongs to another download")
    }
    (self.path, self.destination, self.descriptor) = (path, destination, descriptor)
    size = status.st_size
  }

  deinit { close(descriptor) }

  /// Truncates the file to `count` bytes, and checks that the rest will fit.
  func keep(_ count: Int, of total: Int) throws(DownloadProblem) {
    var disk = statvfs()
    guard ftruncate(descriptor, count) == 0, fstatvfs(descriptor, &disk) == 0 else {
      throw Self.problem(path)
    }
    guard Double(disk.f_bavail) * Double(disk.f_frsize) >= Double(total - count + Self.reserve)
    else { throw .failed("there is no space for \(total) bytes at \(destination)") }
  }

  func append(_ bytes: [UInt8]) throws(DownloadProblem) {
    do { try FileDescriptor(rawValue: descriptor).writeAll(bytes) } catch {
      throw .failed("\(path): \(error)")
    }
  }

  /// Renames the file into place. An existing one becomes `NAME.~N~`, as with `cp --backup=numbered`.
  func install() throws(DownloadProblem) {
    guard fsync(descriptor) == 0 else { throw Self.problem(path) }
    var number = 1
    while access("\(destination).~\(number)~", F_OK) == 0 { number += 1 }
    guard rename(destination, "\(destination).~\(number)~") == 0 || errno == ENOENT,
      rename(path, destination) == 0
    else { throw Self.problem(destination) }
    let directory = open(Path.directory(of: destination), O_RDONLY | O_CLOEXEC)
    guard directory >= 0 else { return }
    fsync(directory)
    close(directory)
  }

  private static func problem(_ path: String) -> DownloadProblem {
    .failed("\(path): \(String(cString: strerror(errno)))")
  }
}
