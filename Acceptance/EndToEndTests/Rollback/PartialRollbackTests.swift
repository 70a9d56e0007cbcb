import Testing

@testable import Harness

@Suite("Rollbacks that can't undo everything")
struct PartialRollbackTests {
  private let place: Workplace

  init() async throws {
    place = try Workplace()
    try place.writeRunbook(
      "work",
      """
      step make { run `touch made` rollback `rm made` }
      step mail { run `true` no rollback "it was sent" }
      step stuck { run `true` rollback `false` }
      step gate { check `false` }
      step later { run `true` no rollback "never reached" }
      """)
    let run = try await place.reprise("run", "work")
    #expect(run.text.contains("Rollback and more:  reprise show "), "\(run.text)")
    let shown = try await place.reprise("show", "work")
    #expect(shown.text.contains("To undo the steps that can be undone:"), "\(shown.text)")
  }

  @Test func aDryRunListsBothKindsAndRecordsNothing() async throws {
    let before = try await place.reprise("history", "work", "--events", "--json").text
    #expect(
      try await place.reprise("rollback", "work", "--dry-run").text == """
        This rollback cannot undo:
            mail  it was sent
        It would undo, in this order:
            stuck  `false`
            make   `rm made`
        Dry run: nothing was changed, and the hosts were not checked for newer changes.

        """)
    let json = try await place.reprise("rollback", "work", "--dry-run", "--json").text
    #expect(json.contains(#""step":"mail","verdict":"cannotUndo","detail":"it was sent"}"#))
    #expect(try await place.reprise("history", "work", "--events", "--json").text == before)
  }

  @Test func aFailedRollbackCanBeSkippedOnTheRecord() async throws {
    let failed = try await place.reprise("rollback", "work")
    #expect(failed.text.hasPrefix("This rollback cannot undo:\n    mail"), "\(failed.text)")
    #expect(failed.status == 1 && failed.text.contains("reprise show"))
    #expect(try await place.reprise("show", "work").text.contains("--skip-rollback stuck"))
    let refused = try await place.reprise("resume", "work", "--skip-rollback", "make")
    #expect(refused.status == 64 && refused.errorText.contains("can be skipped: stuck"))
    let done = try await place.reprise("resume", "work", "--skip-rollback", "stuck")
    #expect(done.status == 0 && done.text.contains("is partly rolled back"), "\(done.text)")
    #expect(done.text.contains("stuck  skipped by "))
    #expect(try await place.shell("test -e runbooks/made").status == 1)
    for command in ["history", "report"] {
      #expect(try await place.reprise(command, "work").text.contains("rollback skipped"))
    }
    #expect(
      try await place.reprise("show", "work", "--json").text.contains(
        #""step":"stuck","state":"done""#))
  }
}
