import Foundation
import Testing

@testable import Harness

/// `Fixtures/stored/changed/make` describes these runs.
@Suite("Stored runs whose hosts have changed", .serialized)
struct StoredAdoptionTests {
  /// Their local steps start here.
  private static let directory = "/tmp/reprise-changed-run"
  private static let journals = ["f01997ac", "results", "without"].flatMap {
    [$0 + ".sqlite", $0 + ".pgsql"]
  }

  /// Loads the journal, and returns a function that runs a command on it.
  private func load(_ journal: String, in place: Workplace) async throws -> (String) async throws ->
    (status: Int, text: String)
  {
    let tests = Repository.endToEndTests
    let fixture = "\(tests)/Fixtures/stored/changed/\(journal)"
    var (state, load) = ("state", "mkdir state && cp '\(fixture)' state/reprise.sqlite")
    if journal.hasSuffix(".pgsql") {
      state = try PostgresServer.shared.database("changed\(UInt32.random(in: 0 ... .max))")
      load = "psql -Xq -v ON_ERROR_STOP=1 -f '\(fixture)' \(state)"
    }
    let loaded = try await place.shell(
      "rm -rf \(Self.directory) && mkdir \(Self.directory) && " + load)
    try #require(loaded.status == 0, "\(loaded.text)")
    let reprise = { [state] (words: String) in
      try await place.shell("\"$reprise\" \(words) --state '\(state)' </dev/null 2>&1")
    }
    // The supervisor's directory on this machine, as the run left it.
    let events = try await reprise("history work --events --json").text
    let run = try #require(events.firstMatch(of: #/"run":"([^"]+)"/#)).1
    let id = try #require(events.matches(of: #/"directoryID":"([^"]+)"/#).last).1
    let local = "${XDG_STATE_HOME:-$HOME/.local/state}/reprise/\(run)/local"
    _ = try await place.shell("mkdir -p \(local) && echo \(id). > \(local)/id")
    return reprise
  }

  private func takeLog() -> String? {
    defer { try? FileManager.default.removeItem(atPath: Self.directory) }
    return try? String(contentsOfFile: Self.directory + "/log", encoding: .utf8)
  }

  @Test(arguments: journals)
  func resumeWithoutRunningTheRemovedHostsStepHere(_ journal: String) async throws {
    let reprise = try await load(journal, in: Workplace())
    let resumed = try await reprise("resume work --without h1 --yes")
    #expect(resumed.status == 0, "\(resumed.text)")
    #expect(takeLog() == "finished\n")
  }

  @Test(arguments: journals)
  func rollBack(_ journal: String) async throws {
    let reprise = try await load(journal, in: Workplace())
    let undone = try await reprise("rollback work")
    #expect(undone.status == 0, "\(undone.text)")
    #expect(takeLog() == "unprepared\n")
  }

  @Test(arguments: ["results.sqlite", "results.pgsql"])
  func stillStateTheirResult(_ journal: String) async throws {
    let reprise = try await load(journal, in: Workplace())
    #expect(try await reprise("show").text.hasPrefix("The log has 3 lines.\n"))
    #expect(try await reprise("resume work --without h1 --yes").text.contains("has 1 lines."))
    #expect(takeLog() == "finished\n")
  }

  @Test(arguments: ["forms.sqlite", "forms.pgsql"], [true, false])
  func keepTheEverydayForms(_ journal: String, _ isResumed: Bool) async throws {
    let reprise = try await load(journal, in: Workplace())
    try "not-for-the-journal\n".write(
      toFile: Self.directory + "/token", atomically: true, encoding: .utf8)
    let shown = try await reprise("show").text
    #expect(shown.contains("any of 2 hosts") && shown.contains("left to answer"), "\(shown)")
    let ended = try await reprise(
      isResumed ? "resume work --without h1,h2 --approve go" : "rollback work")
    #expect(ended.status == 0, "\(ended.text)")
    #expect(takeLog() == (isResumed ? nil : "unprepared\n"))
  }

  @Test(arguments: journals.suffix(2))
  func stillNameTheLostHostsAndTheCopy(_ journal: String) async throws {
    let reprise = try await load(journal, in: Workplace())
    let runs = try await reprise("runs").text
    let id = try #require(runs.firstMatch(of: /(\w+) +work +. done without h1 and h2/), "\(runs)").1
    #expect(try await reprise("report \(id)").text.contains("Hosts left behind"))
    #expect(try await reprise("rollback \(id)").text.contains("elsewhere"))
    #expect(takeLog() == nil)
  }
}
