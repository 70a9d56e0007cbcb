import Glibc
import RunbookCore
import Synchronization
import SystemPackage

/// Runs a local program to completion, with a timeout, and captures its output. Blocks the calling thread.
///
/// Connecting to a host can start several short programs (`ssh -G`, `ssh-keygen`). swift-subprocess 1.0 forks, and in
/// a debug build it took two to six times the processor time for each, more with a larger environment.
package struct Program {
  package enum Failure: Error {
    case notInstalled
    /// The program timed out and was killed with its process group.
    case late
    case reason(String)
  }

  package var exitStatus: Int32
  package var output: [UInt8]
  package var errors: String

  package var lines: [Substring] {
    String(decoding: output, as: UTF8.self).split(separator: "\n")
  }

  /// - Parameters:
  ///   - input: the program's standard input.
  ///   - environment: added to our own.
  ///   - seconds: the timeout, after which its process group is killed.
  ///   - isCancelled: polled while the program runs; true kills it like the timeout.
  package static func run(
    _ program: String, _ arguments: [String], input: [UInt8] = [], environment: [String: String] = [:],
    seconds: Int = 10, isCancelled: () -> Bool = { false }
  ) throws(Failure) -> Program {
    try run(
      program, arguments, input: input, environment: environment, by: Deadline(after: .seconds(seconds)),
      isCancelled: isCancelled)
  }

  package static func run(
    _ program: String, _ arguments: [String], input: [UInt8] = [], environment: [String: String] = [:],
    by deadline: Deadline, isCancelled: () -> Bool = { false }
  ) throws(Failure) -> Program {
    let file = input.isEmpty ? nil : unnamedFile(input)
    if file == nil, !input.isEmpty { throw .reason(systemMessage()) }
    defer { if let file { close(file) } }
    guard let output = DescriptorPair() else { throw .reason(systemMessage()) }
    defer { close(output.first) }
    guard let errors = DescriptorPair() else {
      close(output.second)
      throw .reason(systemMessage())
    }
    defer { close(errors.first) }

    let spawned = ChildProcess.spawn(
      program, arguments, input: file, output: output.second, errors: errors.second, environment: environment)
    close(output.second)
    close(errors.second)
    let child: ChildProcess
    switch spawned {
    case .success(let process): child = process
    case .failure(.system(ENOENT)): throw .notInstalled
    case .failure(.system(let code)):
      throw .reason("\(program) can't be started: \(systemMessage(code))")
    }

    var text: [[UInt8]] = [[], []]
    var open = [output.first, errors.first]
    while open.contains(where: { $0 >= 0 }) {
      var entries = open.map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
      if isCancelled() {
        child.killAndReap()
        throw .reason("\(program) was cancelled")
      }
      let count = retryOnInterrupt { poll(&entries, 2, min(deadline.milliseconds, 100)) }
      if count == 0 && !deadline.hasPassed { continue }
      if count <= 0 || text[0].count + text[1].count > Limits.programOutputBytes {
        child.killAndReap()
        if count <= 0 { throw .late }
        throw .reason("\(program) prints more than \(Limits.programOutputBytes >> 20) MiB")
      }
      for index in 0..<2 where entries[index].revents != 0 {
        if let bytes = readAvailable(open[index]) {
          text[index] += bytes
        } else {
          open[index] = -1
        }
      }
    }
    guard let status = child.reap(by: deadline) else { throw .late }
    return Program(
      exitStatus: status, output: text[0], errors: String(decoding: text[1], as: UTF8.self))
  }

  /// Nil at the end of the file.
  private static func readAvailable(_ descriptor: Int32) -> [UInt8]? {
    do { return try FileDescriptor(rawValue: descriptor).read(upTo: 16384).unlessEmpty } catch {
      return error as? Errno == .wouldBlock ? [] : nil
    }
  }

  /// An unlinked temporary file. Used for input, which may be more than a pipe holds.
  static func unnamedFile(_ bytes: [UInt8]) -> Int32? {
    let directory = getenv("TMPDIR").map { String(cString: $0) } ?? "/tmp"
    var path = Array("\(directory)/reprise-XXXXXX".utf8CString)
    let descriptor = mkstemp(&path)
    guard descriptor >= 0 else { return nil }
    _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
    unlink(path)
    guard (try? FileDescriptor(rawValue: descriptor).writeAll(bytes)) != nil else {
      close(descriptor)
      return nil
    }
    lseek(descriptor, 0, SEEK_SET)
    return descriptor
  }
}

/// A program that may outlive this process. Only its standard error is kept.
///
/// A class because it is shared with the thread that reaps the program.
package final class DetachedProgram: Sendable {
  package let process: Int
  private let errors: Int32
  private let end: Mutex<Int32?> = Mutex(nil)

  /// - Parameter environment: added to our own.
  package init(
    _ program: String, _ arguments: [String], environment: [String: String], input: Int32? = nil
  ) throws(Program.Failure) {
    guard let errors = Program.unnamedFile([]) else { throw .reason(systemMessage()) }
    self.errors = errors
    let nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC)
    defer { close(nowhere) }
    let spawned = ChildProcess.spawn(
      program, arguments, input: input, output: nowhere, errors: errors, environment: environment)
    let child: ChildProcess
    switch spawned {
    case .success(let process): child = process
    case .failure(.system(let code)):
      close(errors)
      throw .reason("\(program) can't be started: \(systemMessage(code))")
    }
    process = Int(child.pid)
    _ = OperatingSystemThread.start { [self] in
      var status: Int32 = 0
      retryOnInterrupt { waitpid(child.pid, &status, 0) }
      end.withLock { [status] in $0 = status }
    }
  }

  deinit { close(errors) }

  package var hasEnded: Bool { end.withLock { $0 != nil } }

  /// Nil while it runs, and if it was killed.
  package var exitStatus: Int32? { end.withLock { $0.flatMap { $0 & 0x7f == 0 ? $0 >> 8 : nil } } }

  /// The beginning of what it wrote to its standard error.
  package var complaint: String {
    var buffer = [UInt8](repeating: 0, count: 16 << 10)
    let count = pread(errors, &buffer, buffer.count, 0)
    return String(decoding: buffer.prefix(max(0, count)), as: UTF8.self)
  }
}
