import Glibc
import RunbookCore
import RunbookEngine
import RunbookSystem

/// Links to supervisors over any kind of byte stream to a shell.
///
///     let transport = SupervisedTransport(dialer: LocalDialer())
///     let (link, facts) = try await transport.connect(to: nil, handshake: handshake) { report in … }
package final class SupervisedTransport: Transport {
  private let dialer: any Dialer
  private let shell: String
  private let timing: LinkTiming
  private let sudo: SudoPasswords?
  private let pulses = IOThreads(limit: 1)
  private let early: EarlyLogins

  /// - Parameters:
  ///   - shell: the words of the POSIX shell that hosts run the supervisor with.
  ///   - timing: other than the default only in tests.
  package init(
    dialer: any Dialer, shell: String = "/bin/sh", timing: LinkTiming = LinkTiming(),
    sudo: SudoPasswords? = nil
  ) {
    self.sudo = sudo
    self.dialer = dialer
    self.shell = shell
    self.timing = timing
    early = EarlyLogins(concurrency: dialer.earlyLogins, lifetime: timing.earlyLogin) {
      (host: Host) async throws(TransportError) -> WaitingShell? in
      try await WaitingShell(on: host, by: dialer, shell: shell, nonce: Self.random(), timing: timing)
    }
  }

  package func expect(_ hosts: [Host]) { early.expect(hosts) }

  package func connect(
    to host: Destination, handshake: Handshake, receive: @escaping @Sendable (HostReport) -> Void
  ) async throws(TransportError) -> (link: any HostLink, facts: HostFacts) {
    guard let run = StateName.encode(handshake.run),
      let hostName = StateName.encode(handshake.hostName)
    else {
      throw .unsuitable(
        "the names of the run and the host are too long for a directory",
        remedy: "give the host a shorter name in the inventory")
    }
    guard let pulse = pulses.assign() else {
      throw .unreachable("this process can't start another thread or was shut down")
    }
    // Both tries below name a new directory alike, in case the first one is only slow.
    let (nonce, directoryID) = (Self.random(), Self.random())
    let log = HostLog(host)
    if let row = host.host, let waiting = await early.take(row) {
      var brief: LinkTiming = timing
      brief.handshake = timing.earlyHandshake
      let link = SupervisorLink(
        nonce: nonce, timing: brief, log: log, sudo: sudo?.credential(for: host), receive: receive)
      if let channel = await waiting.handOver(to: { link.take($0) }) {
        let hello: [UInt8] = SupervisorProgram.hello(
          handshake, run: run, hostName: hostName, nonce: nonce, directoryID: directoryID, shell: shell)
        link.open(
          channel, pulse: pulse, SupervisorProgram.resuming(with: hello, ageInSeconds: waiting.ageInSeconds))
        if let facts = try? await link.handshaken() {
          log("the supervisor is ready in the early login; \(facts.freeBytes >> 20) MiB are free")
          return (link, facts)
        }
      }
      log("the early login has ended or is out of date")
    }
    let link = SupervisorLink(
      nonce: nonce, timing: timing, log: log, sudo: sudo?.credential(for: host), receive: receive)
    let channel: any ByteChannel
    do throws(TransportError) {
      channel = try await dialer.dial(
        host, command: SupervisorProgram.command(shell: shell), receive: { link.take($0) })
    } catch {
      log("no connection: \(error.reason)")
      throw ProcessLimits.descriptorShortage.map { .unreachable($0) } ?? error
    }
    log("the shell is ready; starting the supervisor")
    early.noteOrdinaryLogin()
    link.open(
      channel, pulse: pulse,
      SupervisorProgram.opening(
        handshake, run: run, hostName: hostName, nonce: nonce, directoryID: directoryID,
        shell: shell))
    let facts = try await link.handshaken()
    log("the supervisor is ready; \(facts.freeBytes >> 20) MiB are free")
    return (link, facts)
  }

  package func bring(_ uploadData: UploadData, to host: Destination) async throws(UploadProblem) {
    try await UploadChannel(dialer: dialer, shell: shell, nonce: Self.random(), timing: timing)
      .bring(uploadData, to: host)
  }

  package func shutDown() async {
    early.shutDown()
    await pulses.shutDown()
    await dialer.shutDown()
  }

  /// 128 random bits, so that no output looks like ours and no two directories share a name.
  private static func random() -> String {
    var generator = SystemRandomNumberGenerator()
    let number = [generator.next(), generator.next()].map { String($0, radix: 36) }
    return number.joined()
  }
}

/// The timeouts of a link.
package struct LinkTiming: Sendable {
  /// For the answer to the handshake, counted from the opening of the channel.
  package var handshake = Duration.seconds(Limits.connectSeconds)
  /// The same on an early login, unless that login itself took longer. A new login follows.
  package var earlyHandshake: Duration = .seconds(2)
  /// How long an early login waits for its host's turn.
  package var earlyLogin: Duration = .seconds(60)
  /// From the handshake to the first ping.
  package var ping = Duration.seconds(20)
  /// For any sign of life after a ping; also the interval between later pings.
  package var answer = Duration.seconds(20)
  /// Without a byte in answer to a request, until the host is shown as silent. The link stays open.
  package var silence: Duration = .seconds(5)
  /// For the answer to the oldest request, even while bytes keep arriving. Restarts with each answer.
  package var status = Duration.seconds(120)
  /// For an upload's first answer, and for each further sign of progress.
  package var uploadData = Duration.seconds(60)
  /// For the loop to confirm its exit, before the channel is closed anyway.
  package var leave = Duration.seconds(3)

  package init() {}
}
