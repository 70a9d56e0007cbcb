import Glibc

/// A way to close every descriptor above standard error in a new process.
enum DescriptorClosing: Sendable {
  typealias CloseFrom =
    @convention(c) (UnsafeMutablePointer<posix_spawn_file_actions_t>, Int32) -> Int32

  /// With one call, which glibc has since 2.34.
  case atOnce(CloseFrom)
  case oneByOne

  static let best: DescriptorClosing =
    dlsym(nil, "posix_spawn_file_actions_addclosefrom_np").map {
      .atOnce(unsafeBitCast($0, to: CloseFrom.self))
    }
    ?? .oneByOne

  /// Room for the descriptors that other threads open before the process starts.
  private static let margin: Int32 = 256

  func add(to actions: inout posix_spawn_file_actions_t) {
    switch self {
    case .atOnce(let closeFrom): _ = closeFrom(&actions, 3)
    case .oneByOne:
      // glibc ignores a descriptor that is not open, and rejects one above the limit.
      for descriptor in 3...(Self.highestOpen + Self.margin) {
        posix_spawn_file_actions_addclose(&actions, descriptor)
      }
    }
  }

  private static var highestOpen: Int32 {
    guard let directory = opendir("/proc/self/fd") else {
      return Int32(clamping: min(sysconf(Int32(_SC_OPEN_MAX)), 65_536))
    }
    defer { closedir(directory) }
    var highest: Int32 = 2
    while let entry = readdir(directory) {
      let name = UnsafeRawPointer(entry) + (MemoryLayout<dirent>.offset(of: \.d_name) ?? 0)
      highest = max(highest, atoi(name.assumingMemoryBound(to: CChar.self)))
    }
    return highest
  }
}
