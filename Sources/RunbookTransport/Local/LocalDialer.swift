import Glibc
import RunbookCore
import RunbookEngine
import RunbookSystem

/// Opens channels to shells on this machine: local steps use the same supervisor, without SSH.
package final class LocalDialer: Dialer {
  private let shell: [String]
  private let environment: [String: String]
  private let hiding: Set<String>
  private let connectors = ConnectorPool(limit: 4)
  private let threads = IOThreads(limit: 2)

  /// - Parameters:
  ///   - shell: the command, as words, that takes the place of the login shell.
  ///   - environment: added to our own for the shell.
  ///   - hiding: variables to remove from the shell's environment. They hold secrets, and a secret is passed
  ///     only to code that mentions it.
  package init(
    shell: [String] = ["/bin/sh"], environment: [String: String] = [:], hiding: Set<String> = []
  ) {
    precondition(!shell.isEmpty, "local: a shell without words")
    self.shell = shell
    var environment = environment
    // A systemd service may have no HOME.
    if getenv("HOME") == nil, environment["HOME"] == nil {
      environment["HOME"] = OpenSSHConfiguration.home
    }
    self.environment = environment
    self.hiding = hiding
  }

  package func dial(
    _ host: Destination, command: String, receive: @escaping @Sendable (ByteChannelEvent) -> Void
  ) async throws(TransportError) -> any ByteChannel {
    try await connectors.run(
      cancelled: TransportError.unreachable("starting a shell was cancelled"),
      discard: { (channel: IOChannel) in channel.close() },
      work: { self.start(command, receive) })
  }

  package func shutDown() async { await threads.shutDown() }

  private func start(
    _ command: String, _ receive: @escaping @Sendable (ByteChannelEvent) -> Void
  ) -> Result<IOChannel, TransportError> {
    if let reason = ProcessLimits.descriptorShortage { return .failure(.unreachable(reason)) }
    guard let thread = threads.assign() else {
      return .failure(.unreachable("this process can't start another thread or was shut down"))
    }
    let words = shell.dropFirst() + ["-c", command]
    switch ProcessPipes.start(
      shell[0], Array(words), environment: environment, hiding: hiding)
    {
    case .failure(.system(let code)):
      return .failure(.unreachable("\(shell[0]) can't be started: \(systemMessage(code))"))
    case .success(let process):
      let member = thread.adopt { LocalMember(process, receive: receive) }
      return .success(IOChannel(thread: thread, member: member))
    }
  }
}
