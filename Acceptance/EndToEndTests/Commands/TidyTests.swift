import Foundation
import Testing

@testable import Harness

/// `stash`, `gc` and `doctor`: what is left after runs, here and on hosts.
@Suite("Tidying up after runs", .serialized)
struct TidyTests {
  /// Names of the state directories of the servers' account.
  private func directories(_ home: String) -> [String] {
    ((try? FileManager.default.contentsOfDirectory(atPath: home + "/reprise")) ?? [])
      .filter { !$0.hasPrefix(".") }.sorted()
  }

  private func newestDirectory(_ site: Site, in home: String) async throws -> String {
    let id = try await site.newestRun()
    let name: String? = directories(home).first { $0.hasPrefix(id + "-") }
    return try #require(name)
  }

  @Test(.timeLimit(.minutes(2)))
  func gcRemovesOnlyTheDirectoriesOfEndedRunsOfThisState() async throws {
    let home = try LoopbackSSHD.makeDirectory()
    defer { try? FileManager.default.removeItem(atPath: home) }
    let own = ["XDG_STATE_HOME": home + "/here"]
    // A host that takes its time.
    let slow = #"ForceCommand sleep 1; exec sh -c "$SSH_ORIGINAL_COMMAND""#
    try await Site.run(hosts: 1, configuration: [slow]) { site in
      try site.writeRunbook(
        "work",
        """
          step one on all { run `touch "$marks/one"` no rollback "a test" }
          step two { run `test -e "$marks/go"` no rollback "a test" }
        """)
      #expect(try await site.reprise("run", "work", environment: own).status == 1)
      let failed = try await newestDirectory(site, in: home + "/here")
      try site.write("marks/go", "")
      #expect(try await site.reprise("run", "work", environment: own).status == 0)
      let done = try await newestDirectory(site, in: home + "/here")
      for name in [done, "zzzz"] {
        try FileManager.default.createDirectory(
          atPath: "\(home)/here/reprise/\(name)/local", withIntermediateDirectories: true)
      }
      let told = try await site.reprise("gc", "--dry-run", environment: own)
      #expect(told.status == 0, "\(told.text) \(told.errorText)")
      #expect(told.text.contains("would remove \(done)"))
      #expect(told.errorText.contains("querying h1, 2 of 2"), "\(told.errorText)")
      #expect(directories(home + "/here") == [failed, done, "zzzz"].sorted())
      #expect(try await site.reprise("gc", environment: own).status == 0)
      #expect(directories(home + "/here") == [failed, "zzzz"].sorted())
    }
  }

  @Test(.timeLimit(.minutes(2)))
  func nothingStaysOnHostsThatOnlyAnEarlierOwnerOfTheRunMet() async throws {
    try await Site.run(hosts: 3) { site in
      try site.writeRunbook(
        "work",
        """
          hosts second is "h2"
          step everywhere on all { run `true` no rollback "a test" }
          step last on second { run `test -e "$marks/go"` no rollback "a test" }
        """)
      #expect(try await site.reprise("run", "work").status == 1)
      let held = "find \(site.stateHome) -name id | wc -l"
      #expect(try site.shell(held) == "3\n")
      try site.write("marks/go", "")
      let resumed = try await site.reprise("resume")
      #expect(resumed.status == 0, "\(resumed.text) \(resumed.errorText)")
      // But a mark that the run has ended, for old copies of its journal.
      let left = "find \(site.stateHome) -type f ! -name .made -printf '%f\\n'"
      #expect(try site.shell(left) == "ended\n")
    }
  }

  @Test(.timeLimit(.minutes(2)))
  func stashNamesAndPurgesWhatARunMovedAside() async throws {
    try await Site.run(hosts: 1) { site in
      try site.writeRunbook("work", "  step aside on all { stash \"$marks/*\" }")
      try site.write("marks/a", "1")
      #expect(try await site.reprise("run", "work").status == 0)
      #expect(site.marks.isEmpty)
      let listed = try await site.reprise("stash")
      #expect(listed.status == 0, "\(listed.text) \(listed.errorText)")
      #expect(listed.text.contains("aside@h1"))
      #expect(try await site.reprise("stash", "--purge").status == 64)
      let purged = try await site.reprise("stash", "work", "--purge", "--yes")
      #expect(purged.status == 0, "\(purged.text) \(purged.errorText)")
      #expect(purged.text.contains("removed"))
      let left = try site.shell("ls .reprise-stash").split(separator: "\n")
      #expect(left.count == 1 && left[0].hasSuffix(".purged"), "\(left)")
      #expect(try await site.reprise("stash").text.contains("No run has files moved aside."))
    }
  }

  /// What a rollback needs is gone from the host: it says so, and never that something was undone or that
  /// nothing was there.
  @Test(
    .timeLimit(.minutes(2)),
    arguments: [
      ("write \"$marks/f\" { content \"new\" }", "rm -rf \"$state/reprise\""),
      (
        "write \"$marks/f\" { content \"new\" }",
        // Beside it lies what an earlier rollback found in the place of the file.
        "cd \"$state\"/reprise/kept-files/*/*/ && rm -rf was && mkdir replaced && echo mine >replaced/f"
      ),
      ("stash \"$marks/*\"", "rm -rf .reprise-stash"),
      ("stash \"$marks/*\"", "rm .reprise-stash/*/1.1/f"),
    ])
  func aRollbackThatCanPutNothingBackSaysSo(action: String, loss: String) async throws {
    try await Site.run(hosts: 1) { site in
      try site.writeRunbook("work", "  step one on all { \(action) }")
      try site.write("marks/f", "old")
      try site.write("marks/g", "old")
      #expect(try await site.reprise("run", "work").status == 0)
      _ = try site.shell("state=\(site.stateHome)/made/state; \(loss)")
      let before = try site.shell("ls marks; cat marks/* 2>/dev/null || true")
      let undone = try await site.reprise("rollback", "work")
      #expect(undone.status == 75, "\(undone.text)")
      #expect(undone.text.contains("can't restore"), "\(undone.text)")
      #expect(try site.shell("ls marks; cat marks/* 2>/dev/null || true") == before)
      // Who has seen that says to leave it.
      let resumed = try await site.reprise("resume", "work", "--rerun", "one")
      #expect(resumed.text.contains("can't restore"), "\(resumed.text) \(resumed.errorText)")
      let found =
        "cat \(site.stateHome)/made/state/reprise/kept-files/*/*/replaced/f 2>/dev/null || true"
      #expect(try site.shell(found) == (loss.contains("replaced") ? "mine\n" : ""))
      let runs = try await site.reprise("runs").text
      #expect(runs.contains("partly rolled back"), "\(runs)")
    }
  }

  @Test(.timeLimit(.minutes(1)))
  func doctorFindsAChangedJournal() async throws {
    try await Site.run(hosts: 1) { site in
      try site.writeRunbook("work", "  step one on all { check `test -d \"$marks\"` }")
      #expect(try await site.reprise("run", "work").status == 0)
      let well = try await site.reprise("doctor")
      #expect(well.text.contains(/libssh2 1\.\d+.* with OpenSSL 3/) && well.text.contains("SQLite 3."))
      #expect(well.text.contains("every chain intact"), "\(well.text) \(well.errorText)")
      let place = try site.shell("pwd -P").trimmingCharacters(in: .newlines)
      for name in ["runbooks", "state"] { #expect(well.text.contains(" in \(place)/\(name)")) }
      let path = "\(site.directory)/state/reprise.sqlite"
      // What was written last may still lie in the log beside the file.
      let moved = "sqlite3 state/reprise.sqlite 'PRAGMA wal_checkpoint(TRUNCATE)'"
      #expect(try site.shell(moved) == "0|0|0\n")
      let bytes = try #require(FileManager.default.contents(atPath: path))
      var changed = Data(bytes)
      let range = try #require(changed.range(of: Data(#""taskEnded""#.utf8)))
      changed[range.lowerBound + 1] = UInt8(ascii: "T")
      try changed.write(to: URL(fileURLWithPath: path))
      let ill = try await site.reprise("doctor")
      #expect(ill.status == 73, "\(ill.text) \(ill.errorText)")
      #expect(ill.text.contains("damaged"))
    }
  }

  @Test(.timeLimit(.minutes(1)))
  func aNotedHeadFindsAJournalThatWasMadeAnew() async throws {
    try await Site.run(hosts: 1) { site in
      try site.writeRunbook("work", "  step one on all { check `test -d \"$marks\"` }")
      #expect(try await site.reprise("run", "work").status == 0)
      let report = try await site.reprise("report", "work").text
      let head = try #require(report.firstMatch(of: /`([0-9a-f]{64})`/)?.1).description
      #expect(try await site.reprise("report", "work", "--head", head).text == report)
      let same = try await site.reprise("doctor", "--head", head)
      #expect(
        same.status == 0 && same.text.contains("unchanged up to that event"), "\(same.text)")

      try FileManager.default.removeItem(atPath: "\(site.directory)/state")
      #expect(try await site.reprise("run", "work").status == 0)
      #expect(try await site.reprise("doctor").text.contains("every chain intact"))
      let other = try await site.reprise("doctor", "--head", head)
      #expect(other.status == 73, "\(other.text)")
      let refused = try await site.reprise("report", "work", "--head", head)
      #expect(refused.status == 73 && refused.text.isEmpty, "\(refused.errorText)")
      #expect(try await site.reprise("doctor", "--head", "12+4").status == 64)
    }
  }

  @Test func explainTellsMoreAboutACode() async throws {
    let directory = NSTemporaryDirectory()
    let told = try await RepriseProcess(["check", "--explain", "r109"], in: directory).wait()
    #expect(told.status == 0)
    #expect(told.text.hasPrefix("R109\n"))
    #expect(
      try await RepriseProcess(["check", "--explain", "R999"], in: directory).wait().status == 64)
  }
}
