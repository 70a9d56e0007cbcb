import Foundation
import RunbookTestSupport
import Synchronization
import Testing

@testable import RunbookCore
@testable import RunbookTransport

@Suite(.serialized) struct BulkChannelTests {
  private let ofLibSSH2 = LibSSH2.hasRSASHA2 ? "aes256-gcm@openssh.com" : "aes128-ctr"

  /// The cipher of a bulk channel, from the server's log.
  private func cipher(
    _ kind: SSHImplementation, configuration: String = "", server lines: [String] = [],
    prompter: LoginPrompter? = nil
  ) async throws -> String? {
    let found = Mutex<String?>(nil)
    try await LoopbackSSHD.run(options: .init(configuration: ["LogLevel DEBUG1"] + lines)) {
      servers in
      var options = servers[0].options
      let file = servers[0].directory + "/config"
      try configuration.write(to: file)
      (options.configurationFile, options.prompter) = (file, prompter)
      let dialer = kind.dialer(options: options) { Issue.record("said \($0)") }
      let recorder = ChannelRecorder()
      let channel = try await dialer.dialForBulk(
        servers[0].host("web-1"), command: "exec cat", receive: recorder.receive)
      channel.write(Array("hello".utf8))
      #expect(await recorder.wait { $0.output == Array("hello".utf8) })
      await dialer.shutDown()
      let log = try String(contentsOfFile: servers[0].log, encoding: .utf8)
      let last = log.matches(of: /client->server cipher: (\S+)/).last.map { String($0.1) }
      found.withLock { $0 = last }
    }
    return found.withLock { $0 }
  }

  @Test(arguments: [SSHImplementation.auto, .openssh])
  func usesSSHWithGCM(_ kind: SSHImplementation) async throws {
    #expect(try await cipher(kind) == "aes128-gcm@openssh.com")
  }

  @Test func keepsToTheTransportThatWasAskedFor() async throws {
    #expect(try await cipher(.libssh2) == ofLibSSH2)
  }

  @Test func keepsToTheCiphersThatBothSidesAllow() async throws {
    #expect(
      try await cipher(.auto, configuration: "Ciphers aes256-ctr,aes128-ctr\n") == "aes256-ctr")
    #expect(try await cipher(.auto, server: ["Ciphers aes192-ctr"]) == "aes192-ctr")
  }

  @Test func theLoginIsNotTheReasonWhySSHEnded() {
    var messages = MessageLines()
    messages.add("Authenticated to db using \"publickey\".\ndebug1: Sending command\n".utf8)
    #expect(messages.reason == nil)
    messages.add("Connection to db closed by remote host.\n".utf8)
    #expect(messages.reason == "Connection to db closed by remote host.")
  }

  @Test func doesNotTrySSHOnceALoginHasNeededThePrompt() async throws {
    let prompter = LoginPrompter(askpass: "/bin/false") { _, _ in Array("sesame".utf8) }
    _ = LoginPrompter.Login(prompter).answer(.init(text: "ada@db's password: "))
    #expect(try await cipher(.auto, prompter: prompter) == ofLibSSH2)
  }
}
