import Foundation
import Testing

@testable import Harness

@Suite("reprise archive")
struct ArchiveCommandTests {
  @Test(.timeLimit(.minutes(3)))
  func movesFinishedRunsWhereTheyCanStillBeReadAndRolledBack() async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "work", "step say { run `echo hello; test ! -e ../fail` rollback `touch ../undone` }")
    for _ in 1...2 { #expect(try await place.reprise("run", "work").status == 0) }
    try place.write("fail", "")
    #expect(try await place.reprise("run", "work").status == 1)
    func runs(_ state: String) async throws -> [String] {
      try await place.reprise("runs", "--json", "--state", state).text
        .matches(of: /"run":"(\w+)"/).map { String($0.1) }
    }
    let ids = try await runs("state")
    try #require(ids.count == 3)
    let history = try await place.reprise("history", ids[2], "--events", "--json").text

    let young = try await place.reprise("archive", "--older-than", "1d", "--to", "old")
    #expect(young.text == "No runs to archive.\n")
    let dry = try await place.reprise(
      "archive", "--older-than", "0", "--to", "old", "--dry-run", "--json")
    #expect(
      dry.text == """
        {"run":"\(ids[2])","runbook":"work","movable":true,"moved":false}
        {"run":"\(ids[1])","runbook":"work","movable":false,"moved":false,"reason":"latestSuccess"}
        {"run":"\(ids[0])","runbook":"work","movable":false,"moved":false,"reason":"unfinished"}

        """)
    #expect(!FileManager.default.fileExists(atPath: place.directory + "/old"))

    _ = try await place.shell("ln -s state link")
    for (age, target) in [("0", "link"), ("soon", "old"), ("0", "postgres://localhost/old")] {
      #expect(try await place.reprise("archive", "--older-than", age, "--to", target).status == 64)
    }

    let moved = try await place.reprise("archive", "--older-than", "0d", "--to", "old")
    #expect(moved.status == 0 && moved.text.contains("Moved 1 run to"), "\(moved.errorText)")
    #expect(try await runs("state") == Array(ids[...1]))
    #expect(try await runs("old") == [ids[2]])
    #expect(
      try await place.reprise("history", ids[2], "--events", "--json", "--state", "old").text
        == history)
    #expect(try await place.reprise("logs", ids[2], "say", "--state", "old").text == "hello\n")

    #expect(try await place.reprise("copy", ids[2], "--state", "old", "--to", "state").status == 0)
    #expect(try await place.reprise("rollback", ids[2], "--yes").status == 0)
    #expect(FileManager.default.fileExists(atPath: place.directory + "/undone"))
    #expect(try await place.reprise("archive", "--older-than", "0", "--to", "old").status == 0)
    #expect(try await place.reprise("runs", "--json", "--state", "old").text.contains("rolledBack"))
  }
}
