import Testing

@testable import Harness

@Suite("reconnect")
struct ReconnectTests {
  @Test(arguments: ["libssh2", "openssh"])
  func checksAndLaterStepsUseANewLogin(_ transport: String) async throws {
    try await Site.run(hosts: 1) { site in
      let note = #"check `echo "$SSH_CONNECTION" >> "$marks/logins"`"#
      try site.writeRunbook(
        "work",
        """
        step old on all { \(note) }
        step login on all { reconnect \(note) }
        step new on all { \(note) }
        """)
      let run = try await site.reprise("run", "work", "--transport", transport)
      let logins = (site.mark("logins") ?? "").split(separator: "\n")
      try #require(run.status == 0 && logins.count == 3, "\(run.bothStreams)")
      #expect(logins[0] != logins[1] && logins[1] == logins[2])
    }
  }
}
