import Foundation
import Testing

@testable import Harness

/// A run with enough events for a snapshot, and for `history` to print in parts.
@Suite struct LongRunTests {
  private static let fixtures =
    Repository.endToEndTests + "/Fixtures/stored/long"

  private func sql(_ statement: String, in place: Workplace) async throws -> String {
    let code = """
      import sqlite3, sys
      with sqlite3.connect("state/reprise.sqlite") as db: print(*db.execute(sys.argv[1]).fetchone() or [])
      """
    return try await place.shell("python3 -c '\(code)' '\(statement)'").text
  }

  @Test(.timeLimit(.minutes(3)))
  func readsTheSameWithAndWithoutItsSnapshot() async throws {
    let place = try Workplace()
    _ = try await place.shell("cp '\(Self.fixtures)/long.runbook' runbooks")
    let run = try await place.shell(#""$reprise" run long --input count=1100 | tail -n 3"#)
    #expect(run.text.contains("--approve last"), "\(run.text)")
    let behind = "SELECT DISTINCT events - sequence FROM snapshot JOIN head USING (run)"
    #expect(try await sql(behind, in: place) == "0\n")

    let read = #"for c in show "show --json" runs "logs long each#1100"; do "$reprise" $c; done"#
    let withSnapshot = try await place.shell(read).text
    #expect(withSnapshot.contains("✓ 1100 times"), "\(withSnapshot.prefix(500))")
    _ = try await sql("DELETE FROM snapshot", in: place)
    #expect(try await place.shell(read).text == withSnapshot)

    // A filter prints in one part.
    let rows = #" | grep each | tr -s ' '"#
    let inParts = try await place.shell(#""$reprise" history"# + rows).text
    #expect(inParts.split(separator: "\n").count == 1100)
    #expect(try await place.shell(#""$reprise" history --step each"# + rows).text == inParts)
    let json = try await place.shell(#""$reprise" history --json | grep -c 'each"'"#)
    #expect(json.text == "1100\n")

    #expect(try await place.reprise("resume", "--approve", "last").status == 0)
    #expect(try await sql(behind, in: place) == "0\n")
  }

  /// Each has a snapshot of another build.
  @Test(arguments: ["1.1.0.sqlite", "1.1.0.pgsql"])
  func aStoredOneOpensWholeAndResumes(_ fixture: String) async throws {
    let place = try Workplace()
    var state = "state"
    var load = "mkdir state && cat > state/reprise.sqlite"
    if fixture.hasSuffix(".pgsql") {
      state = try PostgresServer.shared.database("long\(UInt32.random(in: 0 ... .max))")
      load = "psql -Xq -v ON_ERROR_STOP=1 \(state)"
    }
    let loaded = try await place.shell("zcat '\(Self.fixtures)/\(fixture).gz' | { \(load); }")
    try #require(loaded.status == 0, "\(loaded.text)")
    #expect(try await place.reprise("show", "--state", state).text.contains("✓ 400 times"))
    // The host's state directory is not part of the fixture.
    let resumed = try await place.reprise(
      "resume", "long", "--approve", "last", "--override", "reinstalled-host", "--state", state)
    #expect(resumed.status == 0, "\(resumed.text) \(resumed.errorText)")
    #expect(try await place.reprise("logs", "long", "each#400", "--state", state).text == "400\n")
  }
}
