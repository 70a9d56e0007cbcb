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
    try #require(
      try await place.shell("rm -rf \(Self.directory) && mkdir \(Self.directory)").status == 0)
    return try await StoredJournal("changed/" + journal, run: "work", in: place).reprise
  }

  private func takeLog() -> String? {
    defer { try? FileManager.default.removeItem(atPath: Self.directory) }
    return try? String(contentsOfFile: Self.directory + "/log", encoding: .utf8)
  }

  @Test(arguments: journals)
  func resumeWithoutRunningTheRemovedHostsStepHere(_ journal: String) async throws {
    let reprise = try await load(journal, in: Workplace())
    // No host is left to install on, and `finish` is a change.
    #expect(try await reprise("resume work --without h1 --yes").status == 1)
    let resumed = try await reprise("resume work --override missed-step --yes")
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
    let resumed = try await reprise("resume work --without h1 --override missed-step --yes")
    #expect(resumed.text.contains("has 1 lines."))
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
