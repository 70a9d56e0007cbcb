import FoundationEssentials
import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookTransport

/// A host that goes down while it is logged in to has refused nothing: trying again helps.
@Suite(.serialized) struct CutLoginTests {
  @Test(arguments: [SSHImplementation.libssh2, .openssh])
  func aConnectionThatEndsAnywhereBeforeTheShellMayComeBack(
    _ kind: SSHImplementation
  ) async throws {
    // Since 9.8, sshd would shut out an address that keeps breaking off its logins.
    let configuration = LoopbackSSHD.version >= 908 ? ["PerSourcePenalties no"] : []
    try await LoopbackSSHD.run(options: .init(configuration: configuration)) { servers in
      // A second key, so that there would be another one to try on the dead connection.
      let other = servers[0].directory + "/other"
      try await LoopbackSSHD.makeKey(other)
      var options = servers[0].options
      options.identities = [other, servers[0].identity]
      options.acceptNewHostKeys = true
      var cuts = 0
      for cut in 1...40 {
        let relay = try CuttingRelay(to: servers[0].port, cut: cut)
        defer { relay.stop() }
        options.knownHostsFile = servers[0].directory + "/known-\(cut)"
        let failure = await kind.failure(port: relay.port, options)
        guard let failure else { break }
        cuts += 1
        #expect(failure.isTransient, "cut \(cut): \(failure)")
      }
      // The greeting, keys exchanged, a key refused, a key taken, a channel.
      #expect((5..<40).contains(cuts))
    }
  }

  @Test func aHostThatRefusesTooManyKeysIsNotTriedAgain() async throws {
    // Since 10.6, the first six keys that a client only asks about would not count.
    let counting = LoopbackSSHD.version >= 1006 ? ["PubkeyAuthOptions max-pk-ok:0"] : []
    let configuration = ["MaxAuthTries 2"] + counting
    try await LoopbackSSHD.run(options: .init(configuration: configuration)) { servers in
      var options = servers[0].options
      options.identities = (1...4).map { servers[0].directory + "/wrong-\($0)" }
      for key in options.identities { try await LoopbackSSHD.makeKey(key) }
      let (reason, _) = try await SSHImplementation.libssh2.refusal(servers[0], options)
      #expect(reason.contains("MaxAuthTries"))
      #expect(!reason.contains("wrong-3"))
    }
  }

  @Test func aServerThatDisconnectsAfterTheLoginOnlyClosesTheChannel() async throws {
    try await LoopbackSSHD.run { servers in
      let log = servers[0].directory + "/port"
      let server = try SpawnedProcess(
        "/usr/bin/python3", ["-c", Self.disconnectingServer], log: log, errors: log + ".errors")
      defer { server.end() }
      func port() -> Int? {
        (try? String(contentsOfFile: log, encoding: .utf8)).flatMap { Int($0) }
      }
      try #require(await waitUntil(.seconds(60)) { port() != nil })
      var options = servers[0].options
      options.acceptNewHostKeys = true
      let dialer = SSHImplementation.libssh2.dialer(options: options) { _ in }
      let recorder = ChannelRecorder()
      let channel = try await dialer.dial(
        Host(name: "a", address: "127.0.0.1", port: port()), command: "exec cat",
        receive: recorder.receive)
      channel.write([10])
      #expect(await recorder.waitForClose())
      await dialer.shutDown()
    }
  }

  /// Lets anyone in, and answers the first byte with SSH_MSG_DISCONNECT. OpenSSH can't be made to do that.
  private static let disconnectingServer = """
    import paramiko, socket
    class Server(paramiko.ServerInterface):
        def get_allowed_auths(self, user): return "publickey"
        def check_auth_publickey(self, user, key): return paramiko.AUTH_SUCCESSFUL
        def check_channel_request(self, kind, number): return paramiko.OPEN_SUCCEEDED
        def check_channel_exec_request(self, channel, command): return True
    listener = socket.create_server(("127.0.0.1", 0))
    print(listener.getsockname()[1], end="", flush=True)
    link = paramiko.Transport(listener.accept()[0])
    link.add_server_key(paramiko.ECDSAKey.generate())
    link.start_server(server=Server())
    channel = link.accept(60)
    channel.recv(1)
    link._send_message(paramiko.Message().add_byte(bytes([1])).add_int(11).add_string("bye").add_string(""))
    link.join(60)
    """
}

extension SSHImplementation {
  fileprivate func failure(port: Int, _ options: SSHOptions) async -> TransportError? {
    let dialer = dialer(options: options) { _ in }
    var result: TransportError?
    do throws(TransportError) {
      _ = try await dialer.dial(
        Host(name: "a", address: "127.0.0.1", port: port), command: "exec cat",
        receive: ChannelRecorder().receive)
    } catch {
      result = error
    }
    await dialer.shutDown()
    return result
  }
}
