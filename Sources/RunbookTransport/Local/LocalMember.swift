import Glibc
import RunbookSystem

/// A local shell, served by an I/O thread.
final class LocalMember: IOMember {
  private let shell: ProcessPipes
  private let receive: @Sendable (ByteChannelEvent) -> Void
  private var traffic = PipeTraffic()
  private var isErrorOpen = true
  var waitingCount: Int { traffic.waitingCount }
  var hasBacklog: Bool { traffic.hasBacklog }

  init(_ shell: ProcessPipes, receive: @escaping @Sendable (ByteChannelEvent) -> Void) {
    self.shell = shell
    self.receive = receive
  }

  func addInterests(to entries: inout [pollfd]) {
    entries.append(pollfd(fd: shell.output, events: Int16(POLLIN), revents: 0))
    if isErrorOpen {
      entries.append(pollfd(fd: shell.errors, events: Int16(POLLIN), revents: 0))
    }
    if traffic.isWriting {
      entries.append(pollfd(fd: shell.input, events: Int16(POLLOUT), revents: 0))
    }
  }

  func queue(_ bytes: [UInt8]) { traffic.queue(bytes) }

  /// The end of the shell's output is the end of the channel: wrappers in the background may hold
  /// its standard error for as long as their actions run.
  func serve() -> IOProgress {
    traffic.beginTurn()
    if let reason = traffic.overflow {
      receive(.closed("the shell \(reason)"))
      return .finished
    }
    traffic.write(to: shell.input)
    let isOpen = traffic.read(shell.output) { receive(.output($0)) }
    if isErrorOpen { isErrorOpen = traffic.read(shell.errors) { receive(.error($0)) } }
    guard !isOpen else { return .open }
    receive(.closed("the shell exited"))
    return .finished
  }

  /// The supervisor's loop sees end of file and exits. A separate thread reaps the shell, killing it if it
  /// does not exit in time. Its background processes keep running.
  func dispose() {
    shell.close()
    let process = shell.process
    if process.hasBeenReaped() { return }
    // Without a thread the child is left to init once we end.
    _ = OperatingSystemThread.start { process.reapAlone(by: Deadline(after: .seconds(5))) }
  }
}
