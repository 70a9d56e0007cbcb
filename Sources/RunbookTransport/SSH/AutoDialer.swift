import RunbookCore
import RunbookEngine
import Synchronization

/// Opens channels with libssh2, and with the system's `ssh` where libssh2 can't.
///
/// A feature that libssh2 lacks is found before connecting (`LibSSH2Support`), except for the server's
/// algorithms. From then on this process uses `ssh` for that host. `notice` is called once per reason.
package final class AutoDialer: Dialer {
  private struct Place: Hashable {
    var name: String
    var address: String
    var user: String?
    var port: Int?

    init(_ host: Host) { (name, address, user, port) = (host.name, host.address, host.user, host.port) }
  }
  private struct Memory: Sendable {
    var servedByOpenSSH: Set<Place> = []
    var failedWithOpenSSH: Set<Place> = []
    var said: Set<String> = []
  }

  private let connector: SSHConnector
  private let libssh2: SSHDialer
  private let openSSH: OpenSSHDialer
  private let prompter: LoginPrompter?
  private let notice: @Sendable (String) -> Void
  private let memory = Mutex(Memory())

  /// - Parameter notice: receives a message for the operator, on any thread.
  package init(
    options: SSHOptions = SSHOptions(), notice: @escaping @Sendable (String) -> Void = { _ in }
  ) {
    connector = SSHConnector(options: options)
    let threads = IOThreads()
    libssh2 = SSHDialer(connector: connector, threads: threads, defersToOpenSSH: true)
    openSSH = OpenSSHDialer(connector: connector, threads: threads)
    prompter = options.prompter
    self.notice = notice
  }

  package func dial(
    _ host: Destination, command: String, receive: @escaping @Sendable (ByteChannelEvent) -> Void
  ) async throws(TransportError) -> any ByteChannel {
    let place = host.host.map(Place.init)
    if let place, memory.withLock({ $0.servedByOpenSSH.contains(place) }) {
      return try await openSSH.dial(host, command: command, receive: receive)
    }
    let failure: SSHFailure
    do {
      return try await libssh2.open(host, command: command, receive: receive)
    } catch {
      failure = error
    }
    guard let reason = failure.beyondLibSSH2, let row = host.host, let place else { throw failure.error }
    let channel = try await openSSH.dial(host, command: command, receive: receive)
    remember(place, row, reason)
    return channel
  }

  /// Prefers `ssh`, because libssh2 encrypts 16 bytes at a time. That must cost
  /// neither a prompt nor a failed login, so it is only for operators whose keys have been enough so far.
  package func dialForBulk(
    _ host: Destination, command: String, receive: @escaping @Sendable (ByteChannelEvent) -> Void
  ) async throws(TransportError) -> any ByteChannel {
    guard let place = host.host.map(Place.init) else {
      return try await dial(host, command: command, receive: receive)
    }
    if memory.withLock({ $0.servedByOpenSSH.contains(place) }) {
      return try await openSSH.dialForBulk(host, command: command, receive: receive)
    }
    if prompter?.hasAsked != true, !memory.withLock({ $0.failedWithOpenSSH.contains(place) }) {
      let channel: (any ByteChannel)? = try? await openSSH.open(
        host, command: command, manner: .init(isBulk: true, mayPrompt: false), receive: receive)
      if let channel { return channel }
      memory.withLock { _ = $0.failedWithOpenSSH.insert(place) }
    }
    return try await dial(host, command: command, receive: receive)
  }

  package var earlyLogins: Int { connector.earlyLogins }

  package func dialEarly(
    _ host: Host, command: String, receive: @escaping @Sendable (ByteChannelEvent) -> Void
  ) async throws(TransportError) -> EarlyLogin? {
    try await connector.logInEarly(to: host) { () async throws(TransportError) -> any ByteChannel in
      let failure: SSHFailure
      do throws(SSHFailure) {
        return try await libssh2.open(.remote(host), command: command, isEarly: true, receive: receive)
      } catch {
        failure = error
      }
      guard let reason = failure.beyondLibSSH2 else { throw failure.error }
      let channel: any ByteChannel = try await openSSH.open(
        .remote(host), command: command, manner: .init(isEarly: true), receive: receive)
      remember(Place(host), host, reason)
      return channel
    }
  }

  package func shutDown() async {
    await libssh2.shutDown()
    await openSSH.shutDown()
  }

  private func remember(_ place: Place, _ host: Host, _ reason: String) {
    let isNew = memory.withLock { memory in
      memory.servedByOpenSSH.insert(place)
      return memory.said.insert(reason).inserted
    }
    guard isNew else { return }
    notice("\(host.name) needs the system's ssh, because libssh2 can't \(reason)")
  }
}

extension SSHImplementation {
  package func dialer(
    options: SSHOptions, notice: @escaping @Sendable (String) -> Void
  ) -> any Dialer {
    switch self {
    case .auto: AutoDialer(options: options, notice: notice)
    case .libssh2: SSHDialer(options: options)
    case .openssh: OpenSSHDialer(options: options)
    }
  }
}
