import Testing

@testable import Harness

@Suite("Outputs that are declared not secret", .serialized)
struct NotSecretTests {
  private static let password = ["PW": "hunter22"]

  @Test func selectHostsAndSurviveAResume() async throws {
    try await Site.run(hosts: 2) { site in
      try site.writeRunbook(
        "work",
        """
        secret pw from env "PW"
        step look on all {
          output leads: bool from `test "$pw" && test "$host" = h2 && echo true || echo false` not secret
          output saved from `test "$pw" && cat "$marks/setting"` not secret
        }
        hosts primary in all where leads
        step off on primary { run `: >"$marks/setting"` rollback at end `echo "$saved $host" >"$marks/setting"` }
        step work { check `test -e "$marks/fixed"` }
        """)
      try site.write("marks/setting", "3600 1\n")
      let run = try await site.reprise("run", "work", environment: Self.password)
      #expect(run.status == 1 && site.mark("setting") == nil, "\(run.bothStreams)")
      try site.write("marks/fixed", "")
      #expect(try await site.reprise("resume", environment: Self.password).status == 0)
      #expect(site.mark("setting") == "3600 1 h2\n")
    }
  }

  @Test(arguments: [
    #"run `echo "$pw"` output leak not secret no rollback "a test""#,
    #"output leak from `echo "a $pw"` not secret"#,
    #"output leak from `test ! -e "$marks/fixed" || echo "$pw"` not secret lasting"#,
  ])
  func failIfTheyHoldASecretAfterAll(_ step: String) async throws {
    try await Site.run(hosts: 1) { site in
      try site.writeRunbook(
        "work",
        """
        secret pw from env "PW"
        step look on all { \(step) }
        step work on all { check `test -e "$marks/fixed" && echo "$leak" >"$marks/used"` }
        """)
      #expect(try await site.reprise("run", "work", environment: Self.password).status == 1)
      try site.write("marks/fixed", "")
      let resumed = try await site.reprise("resume", environment: Self.password)
      #expect(
        resumed.status != 0 && resumed.text.contains("contains a secret"), "\(resumed.bothStreams)")
      #expect(site.mark("used") == nil)
      try site.shell("! grep -rq hunter22 state")
    }
  }

  @Test func aSecretOutputReachesTheCheckOfItsOwnStep() async throws {
    try await Site.run(hosts: 1) { site in
      try site.writeRunbook(
        "work",
        """
        secret pw from env "PW"
        step login on all {
          output token from `test "$pw" && echo session | tr a-z A-Z`
          check `echo "$token" | tee "$marks/used"`
        }
        """)
      let run = try await site.reprise("run", "work", environment: Self.password)
      #expect(run.status == 0 && site.mark("used") == "SESSION\n", "\(run.bothStreams)")
      try site.shell("! grep -rq SESSION state")
    }
  }
}
