import Testing

@testable import Harness

@Suite("An action that a shutdown ends")
struct ShutdownTests {
  @Test(arguments: ["check `true`", "check `false`"])
  func isNotStartedAgainAfterTheReboot(_ check: String) async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "work", "step boot { run `echo x >> starts; kill -TERM $$` \(check) no rollback \"a test\" }")
    let result = try await place.shell(
      """
      export REPRISE_BOOT_ID_FILE=$PWD/boot
      echo first > boot; "$reprise" run work
      echo second > boot; "$reprise" resume work
      """)
    #expect(result.status == 75, "\(result.text)")
    #expect(try await place.shell("cat runbooks/starts").text == "x\n")
    #expect(try await place.reprise("history", "work").text.ranges(of: "rebooted").count == 1)
  }

  /// The second branch outlasts the wait for an ordinary signal, and then detaches the engine.
  @Test(arguments: [("systemctl", "stopping"), ("runlevel", "2 6")])
  func aSlowShutdownStartsNoRollback(_ tool: String, _ answer: String) async throws {
    let place = try Workplace()
    try place.write(tool, "#!/bin/sh\necho \(answer)\n")
    try place.writeRunbook(
      "work",
      """
      on failure rollback
      parallel {
        step boot { run `echo x >> starts; kill -TERM $$` check `true` rollback `rm starts` }
        phase meanwhile {
          step wait { check `test -e starts` for 4s within 1m }
          step leave { check `test ! -e pid || { p=$(cat pid); rm pid; kill "$p"; }` }
        }
      }
      """)
    let result = try await place.shell(
      """
      chmod +x \(tool); export PATH="$PWD:$PATH" REPRISE_BOOT_ID_FILE=$PWD/boot
      echo first > boot; sh -c 'echo $$ > runbooks/pid; exec "$0" run work' "$reprise"
      echo second > boot; "$reprise" resume work
      """)
    #expect(result.status == 75 && result.text.contains("boot is in doubt"), "\(result.text)")
    #expect(try await place.shell("cat runbooks/starts").text == "x\n")
    let events = try await place.reprise("history", "work", "--events", "--json").text
    #expect(events.contains(#""shuttingDown":true"#))
  }
}
