import Foundation
import Testing

@testable import Harness

/// A journal of `Fixtures/stored`, in SQLite or PostgreSQL, with the supervisor's directory as its run left it.
struct StoredJournal {
  private let place: Workplace
  private let state: String

  init(_ path: String, run name: String, in place: Workplace) async throws {
    let fixture = "\(Repository.endToEndTests)/Fixtures/stored/\(path)"
    var (state, load) = ("state", "mkdir state && cp '\(fixture)' state/reprise.sqlite")
    if path.hasSuffix(".pgsql") {
      state = try PostgresServer.shared.database("stored\(UInt32.random(in: 0 ... .max))")
      load = "psql -Xq -v ON_ERROR_STOP=1 -f '\(fixture)' \(state)"
    }
    (self.place, self.state) = (place, state)
    let loaded = try await place.shell(load)
    try #require(loaded.status == 0, "\(loaded.text)")
    let events = try await reprise("history \(name) --events --json").text
    let run = try #require(events.firstMatch(of: #/"run":"([^"]+)"/#)).1
    let id = try #require(events.matches(of: #/"directoryID":"([^"]+)"/#).last).1
    let local = "${XDG_STATE_HOME:-$HOME/.local/state}/reprise/\(run)/local"
    _ = try await place.shell("mkdir -p \(local) && echo \(id). > \(local)/id")
  }

  func reprise(_ words: String) async throws -> (status: Int, text: String) {
    try await place.shell("\"$reprise\" \(words) --state '\(state)' </dev/null 2>&1")
  }
}
