import Testing

@testable import Harness

@Suite("An action that runs while no engine watches")
struct UnattendedHostTests {
  /// `soon CONDITION` waits for it for a minute at most.
  private static let waiting = """
    soon() { for _ in $(seq 600); do if eval "$1"; then return 0; fi; sleep 0.1; done; echo "never: $1"; exit 1; }
    """

  /// A stopped engine is like a network that has gone silent: the link stays open.
  @Test(.timeLimit(.minutes(3)), arguments: [("KILL", "1M"), ("KILL", "100M"), ("STOP", "1M")])
  func itsOutputStaysWithinTheLimit(_ signal: String, _ laterLimit: String) async throws {
    try await Workplace().expect(
      """
      step chatty {
        run ```
          cd HERE; echo ready; until [ -e go ]; do sleep 0.1; done
          seq 3000000; touch printed; until [ -e end ]; do sleep 0.1; done
        ```
        no rollback "a test"
      }
      """,
      """
      \(Self.waiting)
      "$reprise" run work --output-limit 1M < /dev/null > first 2>&1 & engine=$!
      trap 'touch go end; kill -KILL $engine 2> /dev/null || :' EXIT
      soon 'grep -q ready first'; kill -\(signal) $engine; touch go
      soon '[ -e printed ] && [ "$(du -sm home | cut -f 1)" -le 4 ]'
      kill -KILL $engine 2> /dev/null || :; wait $engine || :; touch end
      ends 0 resume --output-limit \(laterLimit) > /dev/null
      status=0; "$reprise" logs work chatty > log 2> gap || status=$?; [ $status = 1 ]
      grep 'bytes of standard output are missing' gap
      [ "$(head -n 2 log | xargs)" = 'ready 1' ]; [ "$(tail -n 1 log)" = 3000000 ]; [ "$(tr -d '0-9a-z\\n' < log | wc -c)" = 0 ]
      """)
  }

  @Test func gcKeepsTheBackupOfAFileThatIsBeingApplied() async throws {
    try await Workplace().expect(
      #"step conf { write "HERE/conf" { content "new" } apply `cd HERE; touch begun; timeout 60 sh -c 'until [ -e go ]; do sleep 0.1; done'` }"#,
      """
      printf old > conf; "$reprise" run work < /dev/null > first 2>&1 & engine=$!
      timeout 60 sh -c 'until [ -e begun ]; do sleep 0.1; done'; kill -KILL $engine; wait $engine || :
      ends 0 gc --older-than 0; touch go; ends 0 rollback work --yes; has conf old
      """)
  }

  @Test(.timeLimit(.minutes(3))) func gcKeepsItsDirectoryUntilItHasEnded() async throws {
    try await Site.run(hosts: 2) { site in
      try site.writeRunbook(
        "work",
        """
          step work on all {
            run ```
              echo x > "$marks/begun.$host"
              while [ "$host" = h1 ] && [ -d "$marks" ] && [ ! -e "$marks/go" ]; do sleep 0.1; done
            ```
            no rollback "a test"
          }
        """)
      let engine = try site.start(["run", "work"])
      #expect(await waitUntil(.seconds(30)) { site.mark("begun.h1") != nil })
      engine.kill()
      _ = try await engine.wait()
      #expect(try await site.reprise("resume", "--without", "h1").status == 0)
      let claims = "find \(site.stateHome) -path '*/h1/*.c' | wc -l"
      let first = try await site.reprise("gc")
      #expect(first.text.contains("an action is still running"), "\(first.bothStreams)")
      #expect(try site.shell(claims) == "1\n")
      try site.write("marks/go", "")
      let ended = "grep -l '^E' $(find \(site.stateHome) -path '*/h1/*.c') | wc -l"
      #expect(await waitUntil(.seconds(30)) { (try? site.shell(ended)) == "1\n" })
      #expect(try await site.reprise("gc").status == 0)
      #expect(try site.shell(claims) == "0\n")
    }
  }
}
