import Glibc

/// Whether what waits on standard input is meant for this process. In `… | while read host; do reprise …; done` it is not,
/// and reading it would end the loop.
package enum StandardInput {
  package enum Use: Sendable {
    /// A terminal, a device, or a stream that is at its end.
    case nothing
    /// A pipe or file that was set up for this process.
    case own
    /// A file of which the caller has read a part.
    case callers
    /// A pipe that the caller may read too, or that it has left open without writing to it.
    case unclear
  }

  /// Programs that stand between a shell and its command, and pass their input on.
  private static let wrappers: Set<String> = ["sudo", "doas", "timeout", "time", "flock", "setsid"]

  /// Reads nothing.
  package static var use: Use {
    var status: stat = stat()
    guard fstat(0, &status) == 0 else { return .nothing }
    if status.st_mode & S_IFMT == S_IFREG {
      let position: Int = lseek(0, 0, SEEK_CUR)
      return position == 0 ? .own : position < status.st_size ? .callers : .nothing
    }
    guard [S_IFIFO, S_IFSOCK].contains(status.st_mode & S_IFMT) else { return .nothing }
    if events(within: 0) == Int16(POLLHUP) { return .nothing }
    guard let held = descriptors(ofCallerFor: status), !held.contains(0) else { return .unclear }
    // A shell has given the other end to the previous command, which may take its time.
    if held.isEmpty, status.st_mode & S_IFMT == S_IFIFO { return .own }
    return events(within: 1000) == 0 ? .unclear : .own
  }

  /// All of it; nil if it has more than `limit` bytes, or can't be read. A file keeps its position.
  ///
  /// - Parameter waiting: called once if the end is long in coming.
  package static func bytes(limit: Int, waiting: () -> Void) -> [UInt8]? {
    let start: Int = lseek(0, 0, SEEK_CUR)
    defer { if start >= 0 { lseek(0, start, SEEK_SET) } }
    var bytes: [UInt8] = []
    var buffer: [UInt8] = Array(repeating: 0, count: 16_384)
    var hasWaited: Bool = false
    while bytes.count <= limit {
      guard events(within: 3000) != 0 else {
        if !hasWaited { waiting() }
        hasWaited = true
        continue
      }
      let count: Int = read(0, &buffer, buffer.count)
      if count == 0 { return bytes }
      if count < 0, errno != EINTR, errno != EAGAIN { return nil }
      bytes += buffer.prefix(max(0, count))
    }
    return nil
  }

  private static func events(within milliseconds: Int32) -> Int16 {
    var entry: pollfd = pollfd(fd: 0, events: Int16(POLLIN), revents: 0)
    return poll(&entry, 1, milliseconds) > 0 ? entry.revents : 0
  }

  /// The descriptors by which the calling program reads this stream as its own input, or writes to it. Nil if they can't
  /// be seen.
  private static func descriptors(ofCallerFor stream: stat) -> [Int]? {
    let directory: String = "/proc/\(caller)/fd"
    guard let listing = opendir(directory) else { return nil }
    defer { closedir(listing) }
    var found: [Int] = []
    while let entry = readdir(listing) {
      let name: String = withUnsafeBytes(of: &entry.pointee.d_name) {
        String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self)
      }
      var (link, target): (stat, stat) = (stat(), stat())
      guard let number = Int(name), lstat("\(directory)/\(name)", &link) == 0 else { continue }
      guard stat("\(directory)/\(name)", &target) == 0 else {
        if errno == ENOENT { continue }
        return nil
      }
      if target.st_dev == stream.st_dev, target.st_ino == stream.st_ino,
        number == 0 || link.st_mode & S_IWUSR != 0
      {
        found.append(number)
      }
    }
    return found
  }

  private static var caller: Int {
    var process: Int = Int(getppid())
    while let match = SmallFile.text("/proc/\(process)/stat")?.firstMatch(of: /\((.*)\) \S (\d+)/),
      wrappers.contains(String(match.1)), let parent = Int(match.2)
    {
      process = parent
    }
    return process
  }
}
