import Logging
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem
import RunbookTransport

/// Reaches this machine through a child shell, containers through their clients, and all other hosts over SSH.
package struct SessionTransport: Transport {
  private let remote: SupervisedTransport
  private let local: SupervisedTransport
  private let containers: SupervisedTransport
  private let containerDialer: ContainerDialer
  private let prompter: LoginPrompter?
  let notice: @Sendable (String) -> Void

  /// - Parameters:
  ///   - secrets: variables of this process that local steps do not get.
  ///   - notice: gets a sentence for people, from any thread.
  package init(
    _ hosts: HostAccess, hiding secrets: Set<String> = [],
    notice: @escaping @Sendable (String) -> Void = { Output.error.write(Printable.text($0) + "\n") }
  ) {
    if hosts.verbose { VerboseLog.start() }
    var ssh = hosts.ssh
    // A guest must not accept a host key for the server, or try the passphrases of its keys.
    if HiddenInput.isAvailable, !Person.isServed {
      ssh.prompter = LoginPrompter(askpass: Path.absolute("/proc/self/exe")) {
        HiddenInput.line(after: $0, isCancelled: $1)
      }
    }
    prompter = ssh.prompter
    let (far, near) = (hosts.transport.dialer(options: ssh, notice: notice), LocalDialer(hiding: secrets.union(Self.ownSecrets)))
    remote = SupervisedTransport(dialer: far, sudo: SudoLogin.passwords)
    local = SupervisedTransport(dialer: near, sudo: SudoLogin.passwords)
    containerDialer = ContainerDialer(local: near, ssh: far)
    containers = SupervisedTransport(dialer: containerDialer, sudo: SudoLogin.passwords)
    self.notice = notice
  }

  /// Our own variables to hide from local steps: the operator's credentials, a state with a password, and the tag of
  /// a run whose step has started this process.
  static var ownSecrets: [String] {
    let state = Terminal.environment(StateLocation.stateVariable) ?? ""
    return [Person.variable, SudoLogin.variable, "reprise_tag"]
      + (StateLocation.shown(state) == state ? [] : [StateLocation.stateVariable])
  }

  package func connect(
    to host: Destination, handshake: Handshake,
    receive: @escaping @Sendable (HostReport) -> Void
  ) async throws(TransportError) -> (link: any HostLink, facts: HostFacts) {
    let made: (link: any HostLink, facts: HostFacts)
    do {
      made = try await transport(to: host).connect(to: host, handshake: handshake, receive: receive)
    } catch {
      throw host.host.map { ContainerDialer.explained(error, for: $0) } ?? error
    }
    // Only runs have an owner. The state of other commands is temporary anyway.
    if let fallback = made.facts.fallback, !handshake.owner.isEmpty {
      notice(
        "\(Words.host(host.target)): the home directory was full or not writable, so this run's "
          + "state is in \(fallback.path)"
          + (fallback.isVolatile ? ", where it will not survive a reboot" : ""))
    }
    return made
  }

  package func expect(_ hosts: [Host]) { remote.expect(hosts.filter { $0.route == nil }) }

  package func bring(_ uploadData: UploadData, to host: Destination) async throws(UploadProblem) {
    try await transport(to: host).bring(uploadData, to: host)
  }

  func place(of client: ContainerClient) async throws(TransportError) -> HostPlace? {
    try await containerDialer.place(of: client)
  }

  package func shutDown() async {
    if let prompter { await blocking { prompter.close() } }
    await containers.shutDown()
    await remote.shutDown()
    await local.shutDown()
  }

  private func transport(to destination: Destination) -> SupervisedTransport {
    switch destination.host?.route {
    case .container?: containers
    case .local?: local
    case nil: destination == .local ? local : remote
    }
  }
}

/// `--verbose`: `11:57:52.123 db-1 → run t12-1, 2145 bytes`, on standard error.
private struct VerboseLog: LogHandler {
  let place: String
  var logLevel = Logger.Level.debug
  var metadata: Logger.Metadata = [:]

  subscript(metadataKey key: String) -> Logger.Metadata.Value? {
    get { metadata[key] }
    set { metadata[key] = newValue }
  }

  func log(event: LogEvent) {
    let time = SystemClock().now()
    let milliseconds = String(1000 + time.milliseconds % 1000).dropFirst()
    let text = Printable.text("\(place) \(event.message)")
    Output.error.write("\(ClockText.local.time(time)).\(milliseconds) \(text)\n")
  }

  /// Once for each process, as swift-log demands.
  static func start() { _ = started }
  private static let started: Void = LoggingSystem.bootstrap { VerboseLog(place: $0) }
}
