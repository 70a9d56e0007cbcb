import Foundation
import Testing

@testable import Harness

/// `Fixtures/stored/proposal/make` describes this run.
@Suite("A stored run whose approval has lapsed")
struct StoredProposalTests {
  @Test(.timeLimit(.minutes(2))) func installsOnlyTheFileThatWasApproved() async throws {
    let (place, directory) = (try Workplace(), "/tmp/reprise-proposal-run")
    defer { try? FileManager.default.removeItem(atPath: directory) }
    _ = try await place.shell(
      "mkdir -p state \(directory) && cp '\(Repository.endToEndTests)/Fixtures/stored/proposal/lapsed.sqlite' state/reprise.sqlite"
    )
    let history = try await place.reprise("history", "work").text
    #expect(
      history.contains("the proposal has changed") && history.contains("moved-role overridden"),
      "\(history)")
    // This machine's supervisor has nothing of the run.
    let approve = "\"$reprise\" resume work --approve go --override reinstalled-host </dev/null"
    #expect(try await place.shell("echo third > \(directory)/app.conf; \(approve)").status == 75)
    #expect(!FileManager.default.fileExists(atPath: directory + "/installed"))
    #expect(
      try await place.shell("\(approve) >/dev/null && cat \(directory)/installed").text == "third\n"
    )
  }
}
