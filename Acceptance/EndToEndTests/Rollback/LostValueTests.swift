import Testing

@testable import Harness

@Suite("Outputs whose true value is not at hand")
struct LostValueTests {
  private let place: Workplace

  init() throws { place = try Workplace() }

  private func used() async throws -> String {
    try await place.shell("cat runbooks/used 2>/dev/null").text
  }

  private func snapshot(_ clauses: String, from source: String = "") throws {
    try place.writeRunbook(
      "work",
      """
      step snap {
        \(clauses)
        output id = "latest" \(source)
        rollback `echo "delete $id" >> used`
      }
      step use { run `echo "restore $id" >> used` rollback `true` }
      """)
  }

  @Test func aKilledSupervisorLeavesTheValueInDoubt() async throws {
    try snapshot("run `echo snap-42; kill -9 $PPID` check `true`")
    let run = try await place.reprise("run", "work")
    #expect(run.status == 75 && run.text.contains("the output id may be incomplete"), "\(run.text)")
    #expect(try await used() == "")
    #expect(try await place.reprise("resume", "work", "--accept", "snap").status == 0)
    #expect(try await place.reprise("rollback", "work").status == 0)
    #expect(try await used() == "restore snap-42\ndelete snap-42\n")
  }

  @Test func aRerunThatIsNotNeededDoesNotBringTheDefaultBack() async throws {
    try snapshot(
      "unless `test -e made` run `touch made; echo snap-42; kill -9 $PPID` if interrupted rerun")
    #expect(try await place.reprise("run", "work").status == 75)
    let rollback = try await place.reprise("rollback", "work")
    #expect(
      rollback.status == 75 && rollback.text.contains("with the default value"), "\(rollback.text)")
    #expect(try await used() == "")
  }

  @Test(arguments: ["", "from `echo snap-42`"])
  func theRollbackAfterAFailedCheckGetsTheValue(_ source: String) async throws {
    try snapshot("run `echo snap-42` check `false`", from: source)
    #expect(try await place.reprise("run", "work").status == 1)
    #expect(try await place.reprise("rollback", "work").status == 0)
    #expect(try await used() == "delete snap-42\n")
  }

  @Test func aRetryThatIsNotNeededKeepsTheValue() async throws {
    try snapshot("unless `test -e made` run `touch made; echo snap-42` check `test -e well`")
    #expect(try await place.reprise("run", "work").status == 1)
    #expect(try await place.reprise("resume", "work").status == 1)
    try place.write("runbooks/well", "")
    #expect(try await place.reprise("resume", "work").status == 0)
    #expect(try await used() == "restore snap-42\n")
  }

  @Test(arguments: [("--rerun", "new-password"), ("--accept", ""), ("--skip-rollback", "")])
  func aRollbackAsksBeforeItUsesAChangedSecret(_ flag: String, _ restored: String) async throws {
    try place.write("runbooks/admin", "admin-password")
    try place.write("runbooks/password", "old-password")
    try place.writeRunbook(
      "work",
      """
      secret admin from file "admin"
      step save { check `true` output old from `: "$admin"; cat password` }
      step rotate {
        run `printf new-password > password`
        rollback { run `printf %s "$old" > used` check `true` }
      }
      """)
    #expect(try await place.reprise("run", "work").status == 0)
    let rollback = try await place.reprise("rollback", "work", "--yes")
    #expect(rollback.status == 75 && rollback.text.contains("\(flag) rotate"), "\(rollback.text)")
    #expect(try await place.reprise("resume", "work").status == 75)
    #expect(try await used() == "")
    #expect(try await place.reprise("resume", "work", flag, "rotate").status == 0)
    #expect(try await used() == restored)
  }

  @Test func failedOutputCodeShowsItsStatusAndText() async throws {
    try place.writeRunbook(
      "work", "step ask { check `true` output x from `echo why; echo more >&2; exit 3` }")
    let run = try await place.reprise("run", "work")
    #expect(run.status == 1)
    #expect(run.text.contains("the output x: its code exited with status 3"), "\(run.text)")
    #expect(run.text.contains("Output   why\n             more\n"), "\(run.text)")
  }
}
