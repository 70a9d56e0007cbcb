import Foundation
import Testing

@testable import Harness

/// A run that fails at each of its steps in turn leaves the hosts as they were.
@Suite("Rolling back", .serialized)
struct RollbackTests {
  /// Twelve steps on each host, in a directory of its own; `failing` names the one that fails.
  static let steps: [(name: String, body: String)] = [
    (
      "made",
      """
      run `mkdir "$marks/$host/made"; test "$failing" != made`
      rollback anytime `rm -rf "$marks/$host/made"`
      """
    ),
    (
      "appended",
      """
      run `echo more >> "$marks/$host/old"; test "$failing" != appended`
      rollback anytime `sed -i '$d' "$marks/$host/old"`
      """
    ),
    ("file", #"write "$marks/$host/file" { content "new\n" mode "0600" }"#),
    ("fresh", #"write "$marks/$host/fresh" { content `echo "$host"` }"#),
    ("aside", #"stash "$marks/$host/data/*""#),
    (
      "refilled",
      """
      run `echo new > "$marks/$host/data/one"; test "$failing" != refilled`
      rollback anytime `rm -f "$marks/$host/data/one"`
      """
    ),
    ("kept", #"run `echo "$host" >> "$marks/../kept"` no rollback "only a note""#),
    ("far", #"stash "$marks/$host/raft/*" "$marks/$host/link" to "$marks/../far""#),
    ("uploaded", #"upload "payload" to "$marks/$host/uploaded""#),
    ("replaced", #"upload "payload" to "$marks/$host/binary""#),
    (
      "moved",
      """
      run `mv "$marks/$host/binary" "$marks/$host/moved"; test "$failing" != moved`
      rollback anytime `test ! -e "$marks/$host/moved" || mv "$marks/$host/moved" "$marks/$host/binary"`
      """
    ),
    ("last", #"run `test "$failing" != last` rollback anytime `true`"#),
  ]

  /// The files are back by then, and nothing is kept of them any more.
  @Test(.timeLimit(.minutes(2)))
  func goesOnWhereAnApplyFailed() async throws {
    try await Site.run(hosts: 1) { site in
      try site.writeRunbook(
        "work",
        """
          step conf on all {
            write "$marks/f" { content "new" }
            apply `test ! -e "$marks/first"; cat "$marks/f" > "$marks/loaded"`
          }
          step aside on all {
            stash "$marks/data/*"
            apply `test ! -e "$marks/second"; ls "$marks/data" > "$marks/listed"`
          }
        """)
      try site.write("marks/f", "old")
      try site.write("marks/data/one", "1")
      #expect(try await site.reprise("run", "work").status == 0)
      try site.shell("touch marks/first marks/second")
      for obstacle in ["second", "first"] {
        #expect(try await site.reprise("rollback", "work").status == 1)
        try site.shell("rm marks/\(obstacle)")
      }
      let undone = try await site.reprise("rollback", "work")
      #expect(undone.status == 0, "\(undone.text) \(undone.errorText)")
      #expect(try site.shell("cat marks/f marks/loaded marks/listed") == "oldoldone\n")
    }
  }

  /// The old file comes back without the secret that the new one had.
  /// The step's own one holds all the time.
  @Test(.timeLimit(.minutes(1)), arguments: ["tcp \"127.0.0.1:1\" within 1s", "state == \"gone\""])
  func failsWhereItsOwnCheckDoesNotHold(_ check: String) async throws {
    try await Site.run(hosts: 1) { site in
      try site.writeRunbook(
        "work",
        """
          input state = "there"
          step serve on all {
            run `test -d "$marks"`
            check tcp "$host_address:$host_port"
            check state == "there"
            rollback { run `true` check \(check) }
          }
        """)
      #expect(try await site.reprise("run", "work").status == 0)
      let undone = try await site.reprise("rollback", "work")
      #expect(
        undone.status == 1 && undone.text.contains("stopped during rollback"), "\(undone.text)")
    }
  }

  @Test(.timeLimit(.minutes(1)))
  func needsNoSecretThatItDoesNotUse() async throws {
    try await Site.run(hosts: 1) { site in
      try site.writeRunbook(
        "work",
        """
          secret password from env "TEST_PASSWORD"
          step one on all { write "$marks/f" { content `echo "$password"` } }
        """)
      try site.write("marks/f", "old")
      let given = ["TEST_PASSWORD": "correct horse"]
      #expect(try await site.reprise("run", "work", environment: given).status == 0)
      #expect(try site.shell("cat marks/f") == "correct horse\n")
      let undone = try await site.reprise("rollback", "work")
      #expect(undone.status == 0, "\(undone.text) \(undone.errorText)")
      #expect(try site.shell("cat marks/f") == "old")
    }
  }

  @Test(.timeLimit(.minutes(5)))
  func leavesTheHostsAsTheyWereWhereverItFails() async throws {
    try await Site.run { site in
      try site.write("runbooks/payload", (0..<5000).map { "line \($0)\n" }.joined())
      try site.writeRunbook(
        "work",
        "  input failing: string\n  on failure rollback\n"
          + Self.steps.map { name, body in
            """
              step \(name) on all {
                \(body)
                check `test "$failing" != \(name)`
              }
            """
          }.joined(separator: "\n"))
      for host in site.hosts {
        for (path, text) in [
          ("old", "1\n"), ("file", "was\n"), ("data/one", "1"), ("data/.hidden", "2"),
          ("data/deep/er", "3"), ("raft/journal", "\u{1}\u{2}"), ("binary", "old"),
        ] { try site.write("marks/\(host)/\(path)", text) }
        try FileManager.default.createSymbolicLink(
          atPath: "\(site.directory)/marks/\(host)/link", withDestinationPath: "raft")
        try FileManager.default.setAttributes(
          [.posixPermissions: 0o751], ofItemAtPath: "\(site.directory)/marks/\(host)/binary")
      }
      let before = try hash(site)

      for (number, step) in Sample.of(Self.steps.enumerated(), 4, for: "rollback") {
        let failed = try await site.reprise("run", "work", "--input", "failing=\(step.name)")
        let said = failed.text + failed.errorText
        #expect(failed.status == 1, "failing at \(step.name): \(said)")
        #expect(said.contains("rolled back"), "failing at \(step.name): \(said)")
        #expect(try hash(site) == before, "failing at \(step.name): \(said)")
        #expect(said.contains("only a note") == (number >= 6), "failing at \(step.name): \(said)")
      }
      let whole = try await site.reprise("run", "work", "--input", "failing=none")
      #expect(whole.status == 0, "\(whole.text) \(whole.errorText)")
      #expect(try hash(site) != before)
      #expect(try await site.reprise("rollback", try site.newestRun()).status == 0)
      #expect(try hash(site) == before)
    }
  }

  /// Every path below `marks` with its kind, mode, owner and content.
  private func hash(_ site: Site) throws -> String {
    try site.shell(
      "cd marks && find . -printf '%P %y %m %U:%G %l\\n' | sort && "
        + "find . -type f | sort | xargs sha256sum")
  }
}
