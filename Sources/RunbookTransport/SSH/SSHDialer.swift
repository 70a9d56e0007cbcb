import RunbookCore
import RunbookEngine
import RunbookSystem

/// Opens channels over SSH with libssh2, in this process.
///
/// Name look-up, connecting, the handshake and the login happen on connector threads within
/// `connectTimeout`; the session then moves to one of at most four I/O threads, which
/// call `receive`: it must not block, and must not be the place for long work.
package final class SSHDialer: Dialer {
  private let knownHosts = KnownHosts()
  private let connector: SSHConnector
  private let threads: IOThreads
  private let sendBuffer: Int32?
  /// Refuses, before connecting, every host that `ssh` would treat differently.
  private let defersToOpenSSH: Bool

  /// - Parameter sendBuffer: a small one makes the system take bytes slowly, as a bad network
  ///   does.
  init(
    options: SSHOptions = SSHOptions(), connector: SSHConnector? = nil,
    threads: IOThreads = IOThreads(), sendBuffer: Int32? = nil, defersToOpenSSH: Bool = false
  ) {
    self.connector = connector ?? SSHConnector(options: options)
    self.threads = threads
    self.sendBuffer = sendBuffer
    self.defersToOpenSSH = defersToOpenSSH
  }

  package func dial(
    _ host: Destination, command: String, receive: @escaping @Sendable (ByteChannelEvent) -> Void
  ) async throws(TransportError) -> any ByteChannel {
    do {
      return try await open(host, command: command, receive: receive)
    } catch {
      throw error.error
    }
  }

  package var earlyLogins: Int { connector.earlyLogins }

  package func dialEarly(
    _ host: Host, command: String, receive: @escaping @Sendable (ByteChannelEvent) -> Void
  ) async throws(TransportError) -> EarlyLogin? {
    try await connector.logInEarly(to: host) { () async throws(TransportError) -> any ByteChannel in
      do throws(SSHFailure) {
        return try await open(.remote(host), command: command, isEarly: true, receive: receive)
      } catch {
        throw error.error
      }
    }
  }

  /// Like `dial`, but the error tells `AutoDialer` whether to fall back to `ssh`.
  func open(
    _ host: Destination, command: String, isEarly: Bool = false,
    receive: @escaping @Sendable (ByteChannelEvent) -> Void
  ) async throws(SSHFailure) -> any ByteChannel {
    guard case .remote(let host) = host else { preconditionFailure("SSH: asked to dial the local machine") }
    let target = try await target(for: host, isEarly: isEarly)
    return try await connector.connect(to: target) { () throws(SSHFailure) in
      try self.connect(target, command: command, receive: receive)
    }
  }

  package func shutDown() async { await threads.shutDown() }

  /// Runs on a connector thread.
  private func connect(
    _ target: SSHTarget, command: String, receive: @escaping @Sendable (ByteChannelEvent) -> Void
  ) throws(SSHFailure) -> IOChannel {
    let deadline = Deadline(after: target.options.connectTimeout)
    var keys = LoginKeys(target: target, deadline: deadline)
    if defersToOpenSSH, let gap = gap(for: target, &keys, by: deadline) {
      throw SSHFailure(
        .refused("libssh2 can't \(gap)", remedy: "use --transport openssh"), beyondLibSSH2: gap)
    }
    target.log("connecting to \(target.place)")
    let socket: Int32
    do {
      socket = try TCPConnection.open(
        target.address, port: target.port, sendBuffer: sendBuffer, by: deadline)
    } catch {
      throw SSHFailure(.unreachable("\(target.place): \(error.reason)"))
    }
    let connection = try SSHConnection(socket: socket, target: target, deadline: deadline)
    try connection.handshake(knownHosts)
    try connection.logIn(with: &keys)
    let channel = try connection.start(command)
    guard let thread = threads.assign() else {
      throw connection.unreachable("this process can't start another thread or was shut down")
    }
    let handover = connection.handOver(channel)
    let member = thread.adopt { SSHSessionMember(handover, receive: receive) }
    return IOChannel(thread: thread, member: member, patience: target.options.connectTimeout)
  }

  private func gap(for target: SSHTarget, _ keys: inout LoginKeys, by deadline: Deadline) -> String?
  {
    if let gap = LibSSH2Support.gap(in: target.configuration) { return gap }
    keys.orderLikeOpenSSH()
    // The handshake reports a known_hosts file that can't be read.
    return keys.gap ?? (try? knownHosts.keys(for: target, by: deadline)).flatMap(LibSSH2Support.gap)
  }

  private func target(for host: Host, isEarly: Bool) async throws(SSHFailure) -> SSHTarget {
    let target = try await connector.target(for: host, isEarly: isEarly)
    if let reason = target.beyondLibSSH2 {
      throw SSHFailure(
        .refused(
          "libssh2 can't \(reason), as the OpenSSH configuration of \(host.address) requires",
          remedy: "use --transport openssh"), beyondLibSSH2: reason)
    }
    return target
  }
}
