import Glibc
import RunbookCore
import RunbookEngine
import RunbookSystem
import Synchronization

/// Opens channels with the system's `ssh`, a child process per host.
///
/// Slower to connect than libssh2, but it knows everything that OpenSSH knows: RSA signatures with
/// SHA-2, security keys, certificates, Kerberos, ProxyCommand and ProxyJump. Host keys are held
/// to the same rule: unknown ones are refused unless `acceptNewHostKeys` says otherwise.
package final class OpenSSHDialer: Dialer {
  struct Manner: Sendable {
    /// Prefer the fastest of the ciphers that the configuration allows.
    var isBulk: Bool = false
    var mayPrompt: Bool = true
    var isEarly: Bool = false
  }

  private let connector: SSHConnector
  private let threads: IOThreads
  private let logs = OpenSSHLogs()
  /// What worked for the hosts that needed a second attempt. Servers ban a client for repeated failed logins.
  private let laterOffers: Mutex<[String: KeyOffer]> = Mutex([:])

  init(
    options: SSHOptions = SSHOptions(), connector: SSHConnector? = nil,
    threads: IOThreads = IOThreads()
  ) {
    self.connector = connector ?? SSHConnector(options: options)
    self.threads = threads
  }

  package func dial(
    _ host: Destination, command: String, receive: @escaping @Sendable (ByteChannelEvent) -> Void
  ) async throws(TransportError) -> any ByteChannel {
    try await open(host, command: command, manner: Manner(), receive: receive)
  }

  package func dialForBulk(
    _ host: Destination, command: String, receive: @escaping @Sendable (ByteChannelEvent) -> Void
  ) async throws(TransportError) -> any ByteChannel {
    try await open(host, command: command, manner: Manner(isBulk: true), receive: receive)
  }

  package var earlyLogins: Int { connector.earlyLogins }

  package func dialEarly(
    _ host: Host, command: String, receive: @escaping @Sendable (ByteChannelEvent) -> Void
  ) async throws(TransportError) -> EarlyLogin? {
    try await connector.logInEarly(to: host) { () async throws(TransportError) -> any ByteChannel in
      try await open(.remote(host), command: command, manner: Manner(isEarly: true), receive: receive)
    }
  }

  func open(
    _ host: Destination, command: String, manner: Manner,
    receive: @escaping @Sendable (ByteChannelEvent) -> Void
  ) async throws(TransportError) -> any ByteChannel {
    guard case .remote(let host) = host else { preconditionFailure("ssh: asked to dial the local machine") }
    do throws(SSHFailure) {
      let target = try await connector.target(for: host, isEarly: manner.isEarly)
      return try await connector.connect(to: target, sharing: [.openSSH]) { () throws(SSHFailure) in
        do throws(TransportError) {
          let offer = self.laterOffers.withLock { $0[target.name] } ?? KeyOffer(for: target)
          return try self.connect(host, target, command: command, manner, offer, receive: receive)
        } catch {
          throw SSHFailure(error)
        }
      }
    } catch {
      throw error.error
    }
  }

  package func shutDown() async {
    await threads.shutDown()
    logs.remove()
  }

  /// Runs on a connector thread.
  private func connect(
    _ host: Host, _ target: SSHTarget, command: String, _ manner: Manner, _ offer: KeyOffer,
    receive: @escaping @Sendable (ByteChannelEvent) -> Void
  ) throws(TransportError) -> IOChannel {
    try target.requireUnmoved(host)
    guard let log = logs.make() else {
      throw .unreachable("can't create a log for ssh: \(systemMessage())")
    }
    let askpass = manner.mayPrompt ? target.prompter.flatMap { Askpass($0, path: log.path) } : nil
    let client = try start(host, command, target, log, askpass, offer, isBulk: manner.isBulk)
    var messages = MessageLines()
    let early: [UInt8]
    switch client.waitUntilReady(target, askpass, &messages) {
    case .ready(let bytes):
      early = bytes
      askpass?.login.succeeded()
    case .declined:
      client.dispose()
      throw target.loginDeclined
    case .ended:
      client.dispose()
      let failure = OpenSSHFailure(target: target, lines: messages.lines, isLate: false)
      guard let next = offer.next(after: failure) else { throw failure.error }
      let channel = try connect(host, target, command: command, manner, next, receive: receive)
      laterOffers.withLock { $0[target.name] = next }
      return channel
    case .late:
      client.dispose()
      throw OpenSSHFailure(target: target, lines: messages.lines, isLate: true).error
    }
    guard let thread = threads.assign() else {
      client.dispose()
      throw .unreachable(
        "\(host.address): this process can't start another thread or was shut down")
    }
    let heard = messages
    let member = thread.adopt {
      OpenSSHMember(client, messages: heard, early: early, receive: receive)
    }
    return IOChannel(thread: thread, member: member, patience: target.options.connectTimeout)
  }

  private func start(
    _ host: Host, _ command: String, _ target: SSHTarget, _ log: OpenSSHLogs.Log,
    _ askpass: Askpass?, _ offer: KeyOffer, isBulk: Bool
  ) throws(TransportError) -> OpenSSHClient {
    var options = target.options
    if askpass == nil { options.prompter = nil }
    var arguments = offer.arguments + OpenSSHArguments.make(
      host: host, command: command, options: options, log: log.path,
      destination: target.configuration.destination)
    if isBulk, let allowed = target.configuration["ciphers"] {
      arguments = OpenSSHArguments.fastestFirst(ciphers: allowed) + arguments
    }
    HostLog(host)("starting ssh for \(host.address)")
    // `BatchMode` does not reach the `ssh` of a jump host.
    let environment = askpass?.environment ?? (target.isEarly ? ["SSH_ASKPASS_REQUIRE": "never"] : [:])
    switch OpenSSHClient.start(arguments, environment: environment, log: log) {
    case .success(let client): return client
    case .failure(.system(ENOENT)):
      throw OpenSSHConfigurationReader.failure(of: "ssh", .notInstalled)
    case .failure(.system(let code)):
      throw .unreachable("ssh can't be started for \(host.address): \(systemMessage(code))")
    }
  }
}
