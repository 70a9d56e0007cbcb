import Testing

@testable import Harness

/// Code that exits with 0 after a cancel has either given up or finished. It is neither taken as done nor repeated.
@Suite(.timeLimit(.minutes(3))) struct CaughtCancelTests {
  /// Logs its beginning and, once `go` exists, its end. On TERM, the handler runs.
  private func work(handler: String) -> String {
    """
    ```
      trap '\(handler)' TERM
      echo begun >>"$marks/log"
      while test -d "$marks" && ! test -e "$marks/go"; do sleep 0.1 || :; done
      echo finished >>"$marks/log"
    ```
    """
  }

  private func cancel(_ command: [String], at site: Site) async throws {
    let engine = try site.start(command)
    try #require(await waitUntil(.seconds(30)) { site.mark("log") != nil })
    #expect(try await site.reprise("cancel", "work").status == 0)
    #expect(try await engine.wait().status == 1)
    try site.write("marks/go", "")
    let resumed = try await site.reprise("resume", "work")
    #expect(resumed.status == 75, "\(resumed.text)")
    #expect(resumed.text.contains("it was cancelled, but exited with 0"), "\(resumed.text)")
  }

  @Test(arguments: [
    ("exit 0", "--rerun", "begun\nbegun\nfinished\nwiped\n"),
    (#"touch "$marks/go""#, "--accept", "begun\nfinished\nwiped\n"),
  ])
  func theOperatorDecidesAboutAnAction(handler: String, decision: String, log: String) async throws
  {
    try await Site.run(hosts: 1) { site in
      try site.writeRunbook(
        "work",
        """
        step backup on all {
          run \(work(handler: handler))
          check `test -s "$marks/log"`
          no rollback "a test"
        }
        step wipe on all { run `echo wiped >>"$marks/log"` no rollback "a test" }
        """)
      try await cancel(["run", "work"], at: site)
      #expect(site.mark("log")?.contains("wiped") == false)
      #expect(try await site.reprise("resume", "work", decision, "backup").status == 0)
      #expect(site.mark("log") == log)
    }
  }

  @Test func theOperatorDecidesAboutARollback() async throws {
    try await Site.run(hosts: 1) { site in
      try site.writeRunbook(
        "work", "step s on all { run `true`\nrollback \(work(handler: "exit 0"))\n}")
      #expect(try await site.reprise("run", "work").status == 0)
      try await cancel(["rollback", "work", "--yes"], at: site)
      #expect(site.mark("log") == "begun\n")
      try await site.reprise("resume", "work", "--rerun", "s")
      #expect(site.mark("log") == "begun\nbegun\nfinished\n")
    }
  }
}
