import Glibc
import SystemPackage

/// Reads configuration and key files, which are small.
package enum SmallFile {
  private static let limit = 16 << 20

  /// Nil: it can't be read, or is larger than any such file is; `errno` says why.
  package static func bytes(_ path: String) -> [UInt8]? {
    let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
    guard descriptor >= 0 else { return nil }
    defer { close(descriptor) }
    do { return try FileDescriptor(rawValue: descriptor).readToEnd(limit: limit) } catch {
      errno = (error as? Errno)?.rawValue ?? EIO
      return nil
    }
  }

  package static func text(_ path: String) -> String? {
    bytes(path).map { String(decoding: $0, as: UTF8.self) }
  }

  package static func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }
}
