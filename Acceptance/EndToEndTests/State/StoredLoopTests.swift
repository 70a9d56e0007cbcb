import Foundation
import Testing

@testable import Harness

@Suite("A stored run with a loop, answers and a point of no return")
struct StoredLoopTests {
  @Test(arguments: ["1.1.0"])
  func opensWholeAndResumes(version: String) async throws {
    let tests = Repository.endToEndTests
    let place = try Workplace()
    _ = try await place.shell(
      "mkdir state && cp '\(tests)/Fixtures/stored/loop/\(version).sqlite' state/reprise.sqlite")
    #expect(try await place.reprise("history", "loop").text.contains("each#1 [a b]"))
    let preview = try await place.reprise("rollback", "loop", "--dry-run")
    #expect(preview.text.contains("it is gone"), "\(preview.text)")
    // The host's state directory is not part of the fixture.
    let resumed = try await place.reprise(
      "resume", "loop", "--answer", "count=2", "--override", "reinstalled-host")
    #expect(resumed.status == 0, "\(resumed.text) \(resumed.errorText)")
    let logs = try await place.reprise("logs", "loop")
    #expect(logs.text == "each | a b\neach | c\ncross | h1\nafter | CHG-1 2\n")
  }
}
