import Foundation
import Testing

@testable import Harness

/// One of three hosts lies. The others go on, and nothing that it says decides for them.
@Suite("A run with a hostile host", .serialized)
struct HostileHostTests {
  /// The hostile one ends first, while the others are at work.
  private static let backup = """
      step backup on all {
        run ```
          echo copying
          echo x >> "$marks/start.$host"
          test "$host" = h2 || sleep 3
          until test -e "$marks/start.h1" && test -e "$marks/start.h3"; do
            test -d "$marks"
            sleep 0.1
          done
          echo copy > "$marks/backup.$host"
        ```
        no rollback "a test"
      }
      step wipe on all {
        run `if test -e "$marks/backup.$host"; then echo whole; else echo lost; fi > "$marks/wipe.$host"`
        no rollback "a test"
      }
    """

  @Test(
    .timeLimit(.minutes(3)),
    arguments: [
      Lie.endsOfOthers(["1.1", "2.1", "3.1"]), .negativeIndex, .hugeOffsets, .flood,
    ])
  func whatItSaysDecidesNothingElsewhereAndEndsNoEngine(_ lie: Lie) async throws {
    try await Site.run { site in
      try await site.servers[1].lie(lie)
      try site.writeRunbook("work", Self.backup)
      let result = try await site.reprise("run", "work")
      #expect(result.status == 75, "\(result.text) \(result.errorText)")
      #expect(result.text.contains("h2: its responses can't be trusted"), "\(result.text)")
      #expect(site.mark("backup.h1") == "copy\n" && site.mark("backup.h3") == "copy\n")
      // Whoever comes later meets the same.
      for command in ["resume", "report", "show"] {
        let later = try await site.reprise(command, "work")
        #expect([0, 75].contains(later.status), "\(command): \(later.text) \(later.errorText)")
      }
      // The host is set right: what ran there is known again, and nothing starts a second time.
      try await site.servers[1].lie(.none)
      let last = try await site.reprise("resume", "work")
      #expect(last.status == 0, "\(last.text) \(last.errorText)")
      for host in site.hosts {
        #expect(site.mark("start.\(host)") == "x\n")
        #expect(site.mark("wipe.\(host)") == "whole\n")
      }
    }
  }

  /// On neither host the time of the action is ever over. One ends it when it is told to; the other one
  /// says that it goes on.
  @Test(.timeLimit(.minutes(3)))
  func aTimeoutThatItIgnoresIsEnforced() async throws {
    let tools = try LoopbackSSHD.makeDirectory()
    let state = try LoopbackSSHD.makeDirectory()
    defer { for path in [tools, state] { try? FileManager.default.removeItem(atPath: path) } }
    try """
    #!/bin/sh
    test "$1" != 1.000 || exec /bin/sleep 1000
    exec /bin/sleep "$@"
    """.write(toFile: "\(tools)/sleep", atomically: true, encoding: .utf8)
    chmod("\(tools)/sleep", 0o755)
    let environment = "SetEnv XDG_STATE_HOME=\(state) PATH=\(tools):/usr/bin:/bin"
    try await Site.run(hosts: 2, configuration: [environment]) { site in
      try await site.servers[1].lie(.neverOver)
      try site.writeRunbook(
        "work",
        """
          step long on all {
            run `echo $$ > "$marks/$host"; while test -d "$marks"; do sleep 0.2; done`
            timeout 1s
            no rollback "a test"
          }
        """)
      let result = try await site.reprise("run", "work", within: .seconds(150))
      #expect(result.status == 75, "\(result.text) \(result.errorText)")
      #expect(result.text.contains("the action timed out"), "\(result.text)")
      #expect(
        result.text.contains("it is long overdue, and h2 has not reported a result"),
        "\(result.text)")
      for host in site.hosts {
        let pid = try #require(site.mark(host).flatMap { pid_t($0.dropLast()) })
        #expect(kill(pid, 0) != 0, "it lives on \(host)")
      }
      // Asked again, it tells the truth, and nobody has to decide.
      try await site.servers[1].lie(.none)
      let last = try await site.reprise("resume", "work")
      #expect(last.status == 1, "\(last.text) \(last.errorText)")
    }
  }

  @Test(.timeLimit(.minutes(2)))
  func itCannotWriteToATerminal() async throws {
    try await Site.run { site in
      try await site.servers[1].lie(.controlCharacters)
      try site.writeRunbook("work", Self.backup)
      let result = try await site.reprise("run", "work")
      #expect(result.text.contains("red"), "\(result.text)")
      for text in [result.text, result.errorText, try await site.reprise("show", "work").text] {
        #expect(
          !text.unicodeScalars.contains { $0.properties.generalCategory == .control && $0 != "\n" })
      }
    }
  }
}
