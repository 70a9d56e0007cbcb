import Dispatch
import Glibc
import RunbookCore
import RunbookEngine
import SystemPackage

/// Reads the files of this machine that `upload` copies, on a queue of its own.
package struct LocalFileReading: LocalFiles {
  private static let queue = DispatchQueue(label: "local files", attributes: .concurrent)
  private static let piece = 1 << 20

  package init() {}

  package func digest(of path: String) async throws(LocalFileProblem) -> FileDigest {
    try await source(at: path).digest
  }

  package func stamp(of path: String) async -> FileStamp? {
    try? await perform(path) { (descriptor) throws(LocalFileProblem) in
      var status = stat()
      guard fstat(descriptor, &status) == 0 else { throw Self.problem(path) }
      let changed = status.st_ctim
      return FileStamp(size: status.st_size, version: "\(status.st_ino).\(changed.tv_sec).\(changed.tv_nsec)")
    }
  }

  package func source(at path: String) async throws(LocalFileProblem) -> UploadSource {
    try await Self.offPool { () throws(LocalFileProblem) in
      if let directory = UploadedDirectory(name: path) { return try LocalDirectory.read(directory) }
      return UploadSource(digest: try Self.hash(path) { _ in }, listing: nil)
    }
  }

  package func parcel(of listing: DirectoryListing, in directory: String) async throws(LocalFileProblem) -> Parcel {
    let parcel = try await Self.offPool { () throws(LocalFileProblem) in try DirectoryParcel(listing, in: directory) }
    return Parcel(digest: parcel.digest) { (offset, count) async throws(LocalFileProblem) in
      try await Self.offPool { () throws(LocalFileProblem) in try parcel.read(at: offset, count: count) }
    }
  }

  package func read(
    _ path: String, at offset: Int, count: Int
  ) async throws(LocalFileProblem) -> [UInt8] {
    try await perform(path) { (descriptor) throws(LocalFileProblem) in
      try Self.read(descriptor, path, at: offset, count: count)
    }
  }

  /// - Parameter also: gets each piece of the file.
  static func hash(_ path: String, also: ([UInt8]) -> Void) throws(LocalFileProblem) -> FileDigest {
    let descriptor = try open(path)
    defer { close(descriptor) }
    var status = stat()
    guard fstat(descriptor, &status) == 0 else { throw problem(path) }
    var (hasher, size) = (SHA256.Hasher(), 0)
    let count = min(piece, max(4096, status.st_size))
    while case let bytes = try read(descriptor, path, at: size, count: count), !bytes.isEmpty {
      hasher.update(bytes)
      also(bytes)
      size += bytes.count
    }
    return FileDigest(size: size, sha256: hasher.finish(), mode: Int(status.st_mode & 0o777))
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
    do { return try FileDescriptor(rawValue: descriptor).read(count, at: offset) } catch {
      throw LocalFileProblem(path: path, reason: "\(error)")
    }
  }

  static func problem(_ path: String) -> LocalFileProblem {
    LocalFileProblem(path: path, reason: String(cString: strerror(errno)))
  }
}
