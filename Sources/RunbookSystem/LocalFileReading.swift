import Dispatch
import Glibc
import RunbookCore
import RunbookEngine
import Synchronization

/// Reads the files of this machine that `upload` copies, on a queue of its own.
package struct LocalFileReading: LocalFiles {
  private static let queue = DispatchQueue(label: "local files", attributes: .concurrent)
  private static let piece = 1 << 20
  /// Each directory as `digest` last listed it.
  private static let archives: Mutex<[String: DirectoryArchive]> = .init([:])

  package init() {}

  package func digest(of path: String) async throws(LocalFileProblem) -> FileDigest {
    if path.hasSuffix("/") { return try await digest(ofDirectory: path) }
    return try await perform(path) { (descriptor) throws(LocalFileProblem) in
      var size = 0
      let hash = try SHA256.hash { () throws(LocalFileProblem) in
        let bytes = try Self.read(descriptor, path, at: size, count: Self.piece)
        size += bytes.count
        return bytes.isEmpty ? nil : bytes
      }
      var status = stat()
      guard fstat(descriptor, &status) == 0 else { throw Self.problem(path) }
      return FileDigest(
        size: size, sha256: hash.hexadecimal, mode: Int(status.st_mode & 0o777))
    }
  }

  package func read(
    _ path: String, at offset: Int, count: Int
  ) async throws(LocalFileProblem) -> [UInt8] {
    if let archive = Self.archives.withLock({ $0[path] }) {
      return try await Self.offPool { () throws(LocalFileProblem) in
        try archive.read(at: offset, count: count)
      }
    }
    return try await perform(path) { (descriptor) throws(LocalFileProblem) in
      try Self.read(descriptor, path, at: offset, count: count)
    }
  }

  private func digest(ofDirectory path: String) async throws(LocalFileProblem) -> FileDigest {
    try await Self.offPool { () throws(LocalFileProblem) in
      let archive = try DirectoryArchive(path)
      Self.archives.withLock { $0[path] = archive }
      var size = 0
      let hash = try SHA256.hash { () throws(LocalFileProblem) in
        let bytes = try archive.read(at: size, count: Self.piece)
        size += bytes.count
        return bytes.isEmpty ? nil : bytes
      }
      return FileDigest(size: size, sha256: hash.hexadecimal)
    }
  }

  /// Opens the file for as long as `work` takes, off the cooperative pool.
  private func perform<Success: Sendable>(
    _ path: String, _ work: @escaping @Sendable (Int32) throws(LocalFileProblem) -> Success
  ) async throws(LocalFileProblem) -> Success {
    try await Self.offPool { () throws(LocalFileProblem) in
      let descriptor = try Self.open(path)
      defer { close(descriptor) }
      return try work(descriptor)
    }
  }

  static func offPool<Success: Sendable, Problem: Error>(
    _ work: @escaping @Sendable () throws(Problem) -> Success
  ) async throws(Problem) -> Success {
    let result: Result<Success, Problem> = await withCheckedContinuation { continuation in
      queue.async { continuation.resume(returning: Result(catching: work)) }
    }
    return try result.get()
  }

  /// Opens without blocking: a pipe that has no writer must not stall the run.
  static func open(_ path: String) throws(LocalFileProblem) -> Int32 {
    let descriptor = Glibc.open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
    guard descriptor >= 0 else { throw problem(path) }
    var status = stat()
    guard fstat(descriptor, &status) == 0 else {
      defer { close(descriptor) }
      throw problem(path)
    }
    guard status.st_mode & S_IFMT == S_IFREG else {
      close(descriptor)
      throw LocalFileProblem(
        path: path,
        reason: status.st_mode & S_IFMT == S_IFDIR
          ? "it is a directory; end both paths with `/` to upload its files"
          : "it is not a regular file")
    }
    return descriptor
  }

  static func read(
    _ descriptor: Int32, _ path: String, at offset: Int, count: Int
  ) throws(LocalFileProblem) -> [UInt8] {
    var failure: LocalFileProblem?
    let bytes = [UInt8](unsafeUninitializedCapacity: count) { buffer, initialized in
      while initialized < count {
        let got = pread(
          descriptor, buffer.baseAddress! + initialized, count - initialized,
          offset + initialized)
        if got < 0, errno == EINTR { continue }
        if got < 0 { failure = problem(path) }
        guard got > 0 else { return }
        initialized += got
      }
    }
    if let failure { throw failure }
    return bytes
  }

  static func problem(_ path: String) -> LocalFileProblem {
    LocalFileProblem(path: path, reason: String(cString: strerror(errno)))
  }
}
