import Glibc
import SystemPackage

/// A process started here, with our ends of its three streams, non-blocking.
package struct ProcessPipes: Sendable {
  package let process: ChildProcess
  package let input: Int32
  package let output: Int32
  package let errors: Int32

  package static func start(
    _ program: String, _ arguments: [String], environment: [String: String] = [:],
    hiding: Set<String> = []
  ) -> Result<ProcessPipes, ChildProcess.Failure> {
    var pairs: [DescriptorPair] = []
    defer { for pair in pairs { Glibc.close(pair.second) } }
    for _ in 0..<3 {
      guard let pair = DescriptorPair() else {
        let code = errno
        for pair in pairs { Glibc.close(pair.first) }
        return .failure(.system(code))
      }
      pairs.append(pair)
    }
    let spawned = ChildProcess.spawn(
      program, arguments, input: pairs[0].second, output: pairs[1].second,
      errors: pairs[2].second, environment: environment, hiding: hiding)
    for pair in pairs {
      if case .success = spawned { setNonBlocking(pair.first) } else { Glibc.close(pair.first) }
    }
    return spawned.map {
      ProcessPipes(
        process: $0, input: pairs[0].first, output: pairs[1].first, errors: pairs[2].first)
    }
  }

  /// Closes the pipes. The process sees end of file and runs until it exits by itself.
  package func close() { for descriptor in [input, output, errors] { Glibc.close(descriptor) } }
}

/// Moves the bytes of a process's pipes, a bounded part at a time, so that others get their turn.
package struct PipeTraffic {
  private static let turnLimit = 512 << 10
  private static let readSize = 64 << 10
  private static let queueLimit = 64 << 20

  /// Bytes that wait for the process.
  package private(set) var waitingCount = 0
  /// Reading had to stop before the end.
  package private(set) var hasBacklog = true
  private var waiting: ArraySlice<[UInt8]> = []
  /// How much of the first waiting chunk has been written.
  private var start = 0

  package init() {}

  package var isWriting: Bool { !waiting.isEmpty }

  /// An error message if too much input is queued for the process.
  package var overflow: String? {
    waitingCount > Self.queueLimit
      ? "is not reading its input: \(waitingCount >> 20) MiB are queued" : nil
  }

  package mutating func queue(_ bytes: [UInt8]) {
    guard !bytes.isEmpty else { return }
    waiting.append(bytes)
    waitingCount += bytes.count
  }

  package mutating func beginTurn() { hasBacklog = false }

  package mutating func write(to descriptor: Int32) {
    while let chunk = waiting.first {
      let count = chunk.withUnsafeBytes { bytes in
        retryOnInterrupt {
          send(descriptor, bytes.baseAddress! + start, bytes.count - start, Int32(MSG_NOSIGNAL))
        }
      }
      if count < 0 {
        // The pipe is full, or the process has exited; reading its output detects the exit.
        if errno != EAGAIN { (waiting, start, waitingCount) = ([], 0, 0) }
        return
      }
      start += count
      waitingCount -= count
      if start == chunk.count {
        waiting.removeFirst()
        start = 0
      }
    }
  }

  /// False: the end of the stream.
  package mutating func read(_ descriptor: Int32, _ take: ([UInt8]) -> Void) -> Bool {
    var total = 0
    while total < Self.turnLimit {
      let bytes: [UInt8]
      do { bytes = try FileDescriptor(rawValue: descriptor).read(upTo: Self.readSize) } catch {
        return error as? Errno == .wouldBlock
      }
      if bytes.isEmpty { return false }
      take(bytes)
      total += bytes.count
    }
    hasBacklog = true
    return true
  }
}
