import Glibc
import RunbookSystem

/// An `ssh` child process, served by an I/O thread.
final class OpenSSHMember: IOMember {
  /// How long to wait for the final messages of `ssh` after its output has ended.
  private static let lastWords = Duration.seconds(1)

  private let client: OpenSSHClient
  private let receive: @Sendable (ByteChannelEvent) -> Void
  private var messages: MessageLines
  /// Standard error that was read before this member took over.
  private var early: [UInt8]
  private var traffic = PipeTraffic()
  var waitingCount: Int { traffic.waitingCount }
  var hasBacklog: Bool { traffic.hasBacklog }
  private var isOutputOpen = true
  private var isErrorOpen = true
  private var isLogOpen = true
  private(set) var wakeAt: Deadline?

  init(
    _ client: OpenSSHClient, messages: MessageLines, early: [UInt8],
    receive: @escaping @Sendable (ByteChannelEvent) -> Void
  ) {
    self.client = client
    self.messages = messages
    self.receive = receive
    self.early = early
  }

  func addInterests(to entries: inout [pollfd]) {
    for (descriptor, isOpen) in [
      (client.pipes.output, isOutputOpen), (client.pipes.errors, isErrorOpen),
      (client.log.descriptor, isLogOpen),
    ] where isOpen {
      entries.append(pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0))
    }
    if traffic.isWriting && isOutputOpen {
      entries.append(pollfd(fd: client.pipes.input, events: Int16(POLLOUT), revents: 0))
    }
  }

  func queue(_ bytes: [UInt8]) { traffic.queue(bytes) }

  func serve() -> IOProgress {
    traffic.beginTurn()
    if let reason = traffic.overflow { return finish("the host \(reason)") }
    if !early.isEmpty {
      receive(.error(early))
      early = []
    }
    traffic.write(to: client.pipes.input)
    isOutputOpen = isOutputOpen && traffic.read(client.pipes.output) { receive(.output($0)) }
    isErrorOpen = isErrorOpen && traffic.read(client.pipes.errors) { receive(.error($0)) }
    isLogOpen = isLogOpen && OpenSSHClient.gather(client.log.descriptor) { messages.add($0) }
    guard !isOutputOpen && !hasBacklog else { return .open }
    // A ProxyCommand may hold standard error open, so the wait for final messages is bounded.
    if wakeAt == nil { wakeAt = Deadline(after: Self.lastWords) }
    guard !(isErrorOpen || isLogOpen) || wakeAt?.hasPassed == true else { return .open }
    let reason = messages.reason.map { ": \($0)" } ?? ""
    return finish("ssh exited\(reason)")
  }

  func dispose() { client.dispose() }

  private func finish(_ reason: String) -> IOProgress {
    receive(.closed(reason))
    return .finished
  }
}
