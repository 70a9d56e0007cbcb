import Glibc
import RunbookCore
import RunbookEngine

/// The ownership of a run: an exclusive lock on a file of its own, with the owner's pid in it.
///
/// A class because it owns an open file. The lock belongs to the open file description (`F_OFD_SETLK`), so
/// the kernel drops it however the process ends. The descriptor is close-on-exec, so no child keeps the lock.
/// A second descriptor in the same process is locked out just like another process.
final class RunLock: Sendable {
  private let descriptor: CInt
  private let path: String

  /// Takes the lock of `run`, or throws `owned` where another process has it.
  static func take(_ run: String, in directory: StateDirectory) throws(JournalError) -> RunLock {
    let path = directory.lockFile(of: run)
    // Retry in two cases. The owner removed the file between our open and our lock, which makes the lock
    // worthless. Or the owner was killed while spawning a child, which holds the lock until its exec; each
    // turn then waits 100 ms.
    for turn in 0..<100 {
      let descriptor = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0o600)
      guard descriptor >= 0 else { throw JournalError(errno: errno, path: path) }
      guard isLocked(descriptor, command: setLock) else {
        close(descriptor)
        let owner = owner(from: path)
        if turn < 99, !isAlive(owner.process) { continue }
        throw .owned(run: run, process: owner.process, isStopped: owner.isStopped)
      }
      if isStill(descriptor, at: path) {
        let lock = RunLock(descriptor: descriptor, path: path)
        try lock.writeProcess()
        return lock
      }
      close(descriptor)
    }
    throw .other("\(path): repeatedly created and removed")
  }

  /// The process that owns `run` now, or nil. Only tests the lock, so a reader never keeps an owner out.
  static func owner(of run: String, in directory: StateDirectory) -> RunOwner? {
    let path = directory.lockFile(of: run)
    let descriptor = open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { return nil }
    defer { close(descriptor) }
    var request = flock()
    request.l_type = Int16(F_WRLCK)
    let asked = withUnsafeMutablePointer(to: &request) {
      fcntl(descriptor, askLock, UnsafeMutableRawPointer($0))
    }
    guard asked == 0, request.l_type != Int16(F_UNLCK) else { return nil }
    return owner(from: path)
  }

  private init(descriptor: CInt, path: String) {
    self.descriptor = descriptor
    self.path = path
  }

  /// Removes the file before unlocking it; a process that has already opened it notices (`isStill`).
  deinit {
    unlink(path)
    close(descriptor)
  }

  private func writeProcess() throws(JournalError) {
    let text = Array("\(getpid())\n".utf8)
    guard ftruncate(descriptor, 0) == 0, pwrite(descriptor, text, text.count, 0) == text.count
    else { throw JournalError(errno: errno, path: path) }
  }

  private static func isLocked(_ descriptor: CInt, command: CInt) -> Bool {
    var request = flock()
    request.l_type = Int16(F_WRLCK)
    return withUnsafeMutablePointer(to: &request) {
      fcntl(descriptor, command, UnsafeMutableRawPointer($0))
    } == 0
  }

  private static func isStill(_ descriptor: CInt, at path: String) -> Bool {
    var opened = stat()
    var named = stat()
    return fstat(descriptor, &opened) == 0 && stat(path, &named) == 0
      && opened.st_ino == named.st_ino && opened.st_dev == named.st_dev
  }

  /// Reads the pid from the file. Waits up to 100 ms for it, because a new owner locks first and then writes.
  private static func owner(from path: String) -> RunOwner {
    var process = 0
    for _ in 0..<100 {
      process = contents(of: path).flatMap { Int($0.prefix { $0 != "\n" }) } ?? 0
      if isAlive(process) { break }
      poll(nil, 0, 1)
    }
    return RunOwner(process: process, isStopped: RunOwner.isStopped(process))
  }

  private static func isAlive(_ process: Int) -> Bool {
    process != 0 && (kill(pid_t(truncatingIfNeeded: process), 0) == 0 || errno == EPERM)
  }

  // The header hides these constants behind a feature macro that Swift's importer does not set. Linux uses
  // the same numbers on every architecture.
  private static let askLock: CInt = 36  // F_OFD_GETLK
  private static let setLock: CInt = 37  // F_OFD_SETLK
}
