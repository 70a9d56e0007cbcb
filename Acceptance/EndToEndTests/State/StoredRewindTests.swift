import Testing

@testable import Harness

/// `Fixtures/stored/corrected/make` describes the run. `test_corrections.py` has the same for SQLite.
@Suite("A run that was stored in PostgreSQL in mid-rewind", .serialized)
struct StoredRewindTests {
  @Test(arguments: [
    ("resume", 75, ["-switch v2", "switch v3", "start"]), ("rollback --yes", 0, ["-switch v2"]),
  ])
  func goesOn(command: String, status: Int, output: [String]) async throws {
    let journal = try await StoredJournal(
      "corrected/rewind.pgsql", run: "corrected", in: Workplace())
    let ended = try await journal.reprise(command + " corrected")
    #expect(ended.status == status, "\(ended.text)")
    let logs = try await journal.reprise("logs corrected").text
    let printed = logs.matches(of: #/(?m)(-?switch v\d|-?start)$/#).map { String($0.1) }
    #expect(printed == ["switch v2", "start", "-start"] + output, "\(logs)")
  }
}
