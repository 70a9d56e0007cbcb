import Foundation
import Testing

@testable import Harness

/// Passwords typed at a real terminal, while the live view is shown.
@Suite(.serialized, .enabled(if: LoopbackSSHD.canHavePasswords, "needs root"))
struct LoginPromptTests {
  @Test(arguments: ["libssh2", "openssh"])
  func aPasswordCanBeCancelledMistypedAndTyped(_ transport: String) async throws {
    let settings = ["PasswordAuthentication yes", "PubkeyAuthentication no", "LogLevel INFO"]
    try await LoopbackSSHD.run(options: .init(configuration: settings)) { servers in
      let (server, password) = (servers[0], UUID().uuidString)
      let process = try await server.restart(withPassword: password)
      defer { process.end() }
      let place = try Workplace()
      try place.write("runbooks/hosts.tsv", "name\taddress\tport\ndb1\t127.0.0.1\t\(server.port)\n")
      try place.writeRunbook(
        "login",
        """
          inventory "hosts.tsv"
          hosts db is "db1"
          step look on db { run `true` no rollback "a test" }
        """)
      let options =
        "--transport \(transport) --known-hosts \(server.knownHosts) --identity \(server.identity)"

      let unattended = try await place.shell("$reprise run login \(options)")
      try #require(unattended.status == 69, "\(unattended.text)")
      #expect(unattended.text.contains("terminal"))

      let cancelled = try TypedTerminal("$reprise resume login; stty -a", in: place)
      try await cancelled.answer("root@127.0.0.1's password: ", "\u{3}")
      let screen = try await cancelled.wait().text
      #expect(screen.contains("cancelled") && screen.contains(" echo "), "\(screen)")

      let terminal = try TypedTerminal("$reprise resume login", in: place)
      try await terminal.answer("password: ", "typo\r")
      try await terminal.answer("Try again.", password + "\r")
      let ended = try await terminal.wait()
      #expect(ended.status == 0 && !ended.text.contains(password), "\(ended.text)")
      #expect(try await place.shell("grep -r \(password) . \(server.home)").status == 1)
      #expect(try await place.shell("grep -c 'Failed password' \(server.log)").text == "1\n")
    }
  }
}
