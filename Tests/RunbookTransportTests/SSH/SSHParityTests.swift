import Foundation
import RunbookTestSupport
import Synchronization
import Testing

@testable import RunbookCore
@testable import RunbookTransport

/// Wherever plain `ssh` gets in, we do: with the same credentials, the same environment, and no more
/// connections or failed logins in the server's log.
@Suite(.serialized) struct SSHParityTests {
  private let secret = UUID().uuidString
  private static let describeSession = """
    env | sed -E 's/^(SSH_(CLIENT|CONNECTION|AUTH_SOCK|USER_AUTH))=.*/\\1/' | sort
    echo "from ${SSH_CLIENT%% *}"; cat "$SSH_USER_AUTH"; ssh-add -l 2>&1; true
    """

  @Test(arguments: SSHSetup.withKeys) func keys(_ setup: SSHSetup) async throws {
    try await withServer(setup) { try await compare(setup, $0) }
  }

  @Test(
    .enabled(if: LoopbackSSHD.canHavePasswords, "needs root"), arguments: SSHSetup.withPasswords)
  func passwords(_ setup: SSHSetup) async throws {
    try await withServer(setup) { server in
      let process = try await server.restart(withPassword: secret)
      defer { process.end() }
      try await compare(setup, server)
    }
  }

  @Test func libSSH2SignsWithSHA1OnlyIfTheConfigurationAllowsIt() async throws {
    let setup = try #require(SSHSetup.withKeys.first { $0.server.contains("+ssh-rsa") })
    try await withServer(setup) { server in
      let options = SSHOptions(configurationFile: server.directory + "/config")
      _ = try await shell("echo PubkeyAcceptedKeyTypes ssh-ed25519 >>config", server)
      let (reason, _) = try await SSHImplementation.libssh2.refusal(server, options)
      #expect(reason.contains("forbids ssh-rsa"))
      _ = try await shell("sed -i '$s/ed25519/rsa/' config", server)
      #expect(await SSHImplementation.libssh2.failure(server, options) == nil)
    }
  }

  @Test func onlyAnAcceptedPasswordIsReusedAndOnlyForItsServer() {
    let count = Mutex<UInt8>(0)
    let prompter = LoginPrompter(askpass: "") { _, _ in
      count.withLock { count in
        count += 1
        return [count]
      }
    }
    func answer(_ text: String, _ author: String?, succeeds: Bool = true) -> [UInt8]? {
      let login = LoginPrompter.Login(prompter)
      defer { if succeeds { login.succeeded() } }
      return login.answer(.init(text: text, author: author))
    }
    let (password, passphrase) = ("me@a's password: ", "Enter passphrase for key 'k': ")
    #expect(answer(password, "a", succeeds: false) == [1])
    #expect(
      [answer(password, "a"), answer(password, "a"), answer(password, "b")] == [[2], [2], [3]])
    #expect(
      [answer(passphrase, nil), answer(passphrase, nil), answer(passphrase, "b")] == [
        [4], [4], [5],
      ])
    #expect([answer("Code: ", "a"), answer("Code: ", "a")] == [[6], [7]])
  }

  private func compare(_ setup: SSHSetup, _ server: LoopbackSSHD) async throws {
    let identities = setup.identities.map { $0.replacing("DIR", with: server.directory) }
    let settings = (setup.options ?? []).map { "-o " + $0 }
    let flags = (identities.map { "-i " + $0 } + settings).joined(separator: " ")
    _ = try takeLogins(server)
    let expected = try await shell(
      "ssh -F config \(flags) \(setup.destination) \"$COMMAND\"", server)
    let logins = try takeLogins(server)
    #expect(expected.contains(setup.shows))

    let (notices, prompts) = (Texts(), Texts())
    let tests = try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")
    let reprise = URL(fileURLWithPath: tests).deletingLastPathComponent().path + "/reprise"
    var options = SSHOptions(
      identities: identities, connectTimeout: .seconds(60),
      configurationFile: server.directory + "/config")
    if setup.prompts > 0 {
      options.prompter = LoginPrompter(askpass: reprise) { prompt, _ in
        prompts.all.withLock { $0.append(prompt) }
        return Array(secret.utf8)
      }
    }
    let dialer = AutoDialer(options: options) { text in notices.all.withLock { $0.append(text) } }
    // A second connection must not ask again.
    for _ in 0...setup.prompts {
      let recorder = ChannelRecorder()
      _ = try await dialer.dial(
        Host(name: "db", address: "127.0.0.1", sshOptions: setup.options),
        command: Self.describeSession,
        receive: recorder.receive)
      #expect(await recorder.waitForClose())
      #expect(String(decoding: recorder.record.output, as: UTF8.self) == expected)
      #expect(try takeLogins(server) == logins)
    }
    await dialer.shutDown()
    let (notice, asked) = (notices.all.withLock { $0.joined() }, prompts.all.withLock { $0 })
    #expect(setup.fallback.map { notice.contains($0) } ?? notice.isEmpty, "\(notice)")
    #expect(asked.count == setup.prompts, "\(asked)")
  }

  /// Connections and login attempts since the last call. The method `none` only asks for the list of methods.
  private func takeLogins(_ server: LoopbackSSHD) throws -> [Substring] {
    defer { truncate(server.log, 0) }
    return try String(contentsOfFile: server.log, encoding: .utf8)
      .matches(of: /Connection from|(?:Failed|Partial|Accepted) (?!none|key |certificate)\S+/).map(
        \.output)
  }

  private func withServer(_ setup: SSHSetup, _ body: (LoopbackSSHD) async throws -> Void)
    async throws
  {
    setenv("LC_PARITY", "sent", 0)
    try await LoopbackSSHD.run(options: .init(hostKeyTypes: ["ed25519"])) { servers in
      let server = servers[0]
      func lines(_ text: String) -> String {
        text.replacing("; ", with: "\n").replacing("DIR", with: server.directory) + "\n"
      }
      let key = setup.client.contains("IdentityFile") ? "" : "IdentityFile DIR/identity"
      try lines(
        "\(setup.client); Host *; Port \(server.port); UserKnownHostsFile DIR/known_hosts; "
          + "IdentityAgent none; KexAlgorithms curve25519-sha256; \(key)"
      ).write(to: server.directory + "/config")
      server.stop()
      let path = server.directory + "/sshd_config"
      let stock = try String(contentsOfFile: path, encoding: .utf8)
      try (lines("LogLevel VERBOSE; ExposeAuthInfo yes; " + setup.server) + stock).write(to: path)
      try await server.start()
      // The probe of `start` is logged as a connection.
      await waitUntil(.seconds(30)) {
        (try? String(contentsOfFile: server.log, encoding: .utf8))?.contains("Connection from")
          == true
      }
      let agent = try await LoopbackAgent(directory: server.directory)
      defer { agent.stop() }
      _ = try await shell(
        """
        key() { ssh-keygen -t ed25519 -N '' -f "$@"; }
        allow() { cat "$1.pub" >>authorized_keys; }
        printf '#!/bin/sh\\necho $SECRET\\n' >askpass; chmod +x askpass
        until ssh-add -D; do :; done
        \(setup.prepare)
        """, server)
      try await body(server)
    }
  }

  private func shell(_ script: String, _ server: LoopbackSSHD) async throws -> String {
    let done = try await SpawnedProcess.shell(
      "set -e; " + script, in: server.directory,
      environment: ProcessInfo.processInfo.environment.merging([
        "SECRET": secret, "COMMAND": Self.describeSession,
        "SSH_AUTH_SOCK": server.directory + "/agent",
        "SSH_ASKPASS": server.directory + "/askpass", "SSH_ASKPASS_REQUIRE": "force",
      ]) { $1 })
    guard done.status == 0 else { throw TestFailure(done.text) }
    // Debian now builds ssh without GSSAPI.
    return done.text.replacing(
      /config line \d+: Unsupported option [^\n]*\n/.matchingSemantics(.unicodeScalar), with: "")
  }
}

private final class Texts: Sendable {
  let all = Mutex<[String]>([])
}
