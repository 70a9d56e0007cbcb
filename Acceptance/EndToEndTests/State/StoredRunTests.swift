import Foundation
import Testing

@testable import Harness

/// Journals that earlier versions wrote, with plans of every form: this version reads them and goes
/// on with them. `Fixtures/stored/make` writes one more.
@Suite("Runs that earlier versions stored", .serialized)
struct StoredRunTests {
  private static let fixtures =
    Repository.endToEndTests + "/Fixtures/stored"

  static let journals = ((try? FileManager.default.contentsOfDirectory(atPath: fixtures)) ?? [])
    .filter { $0.hasSuffix(".sqlite") || $0.hasSuffix(".pgsql") }.sorted()

  /// Where local steps begin: in the operator's home for the first version, then where the runbook lay.
  private func start(_ journal: String, in place: Workplace) -> String {
    journal == "2026-11.sqlite" ? place.directory : Self.named + "place/runbooks"
  }

  /// A place with a copy of the journal, and what the run left where its steps begin.
  private func place(_ journal: String) async throws -> Workplace {
    let place = try Workplace()
    let fixture = "\(Self.fixtures)/\(journal)"
    var state = place.directory + "/state"
    var load = "mkdir state && cp '\(fixture)' state/reprise.sqlite"
    if journal.hasSuffix(".pgsql") {
      state = try PostgresServer.shared.database("stored\(UInt32.random(in: 0 ... .max))")
      load = "psql -Xq -v ON_ERROR_STOP=1 -f '\(fixture)' \(state)"
    }
    let loaded = try await place.shell(load)
    try #require(loaded.status == 0, "\(loaded.text)")
    try place.write("location", state)
    let start = start(journal, in: place)
    try FileManager.default.createDirectory(atPath: start, withIntermediateDirectories: true)
    try "x\n".write(toFile: start + "/prepared", atomically: true, encoding: .utf8)
    for run in try await Self.runs(in: place) {
      let directory = "/supervisor/reprise/\(run.id)/local"
      try FileManager.default.createDirectory(
        atPath: place.directory + directory, withIntermediateDirectories: true)
      try place.write(directory + "/id", run.directoryID + ".\n")
    }
    // These paths stand in the plan.
    try "KEY=\"a stored key\"\n".write(
      toFile: Self.named + "env", atomically: true, encoding: .utf8)
    return place
  }

  /// The runs, and what they know of the directory that they left here.
  private static func runs(in place: Workplace) async throws
    -> [(id: String, directoryID: String)]
  {
    var runs: [(id: String, directoryID: String)] = []
    for name in ["stored", "undone"] {
      let events = try await place.shell(
        "\"$reprise\" history \(name) --events --json --state \"$(cat location)\""
      ).text
      let id = try #require(events.firstMatch(of: #/"run":"([^"]+)"/#)).1
      let directory = try #require(events.matches(of: #/"directoryID":"([^"]+)"/#).last).1
      let tag: String = events.firstMatch(of: #/"tag":"([^"]+)"/#).map { "-" + String($0.1) } ?? ""
      runs.append((String(id) + tag, String(directory)))
    }
    return runs
  }

  private static let named = "/tmp/reprise-stored-run."

  private func tidy() {
    for end in ["env", "md", "txt", "place"] {
      try? FileManager.default.removeItem(atPath: Self.named + end)
    }
  }

  private func reprise(
    _ arguments: String..., in place: Workplace
  ) async throws -> RepriseProcess.Result {
    try await RepriseProcess(
      arguments + [
        "--state", String(contentsOfFile: place.directory + "/location", encoding: .utf8),
      ], in: place.directory,
      environment: [
        "HOME": place.directory, "XDG_STATE_HOME": place.directory + "/supervisor",
        "STORED_TOKEN": "a stored token",
      ]
    ).wait()
  }

  @Test func thereAreSome() { #expect(!Self.journals.isEmpty) }

  @Test(arguments: journals)
  func areShownWhole(_ journal: String) async throws {
    let place = try await place(journal)
    defer { tidy() }
    let runs = try await reprise("runs", "--json", in: place)
    #expect(runs.status == 0, "\(runs.errorText)")
    #expect(runs.text.split(separator: "\n").count == 2)
    let events = try await reprise("history", "stored", "--events", "--json", in: place)
    #expect(events.status == 0, "\(events.errorText)")
    #expect(events.text.contains(#""event":"retryScheduled""#))
    let history = try await reprise("history", "stored", "--step", "prepare", in: place)
    #expect(history.text.contains("prepare"), "\(history.text) \(history.errorText)")
    let shown = try await reprise("show", "stored", in: place)
    #expect(shown.text.contains("hosts-there"), "\(shown.text) \(shown.errorText)")
    #expect(shown.text.contains("= again"), "\(shown.text)")
    let logs = try await reprise("logs", "stored", "prepare", in: place)
    #expect(logs.text == "prepared told\n")
    #expect(logs.errorText == "on the other stream\n")
    let undone = try await reprise("history", "undone", in: place)
    #expect(undone.text.contains("rollback"), "\(undone.text) \(undone.errorText)")
    // Its chain is intact, its plan the one that was stored.
    for run in ["stored", "undone"] {
      let report = try await reprise("report", run, "--format", "json", in: place)
      #expect(report.status == 0, "\(report.errorText)")
      #expect(report.text.contains("chainHead"))
    }
  }

  @Test(arguments: journals)
  func goOnWhereTheyStopped(_ journal: String) async throws {
    let place = try await place(journal)
    defer { tidy() }
    let waiting = try await reprise("resume", "stored", in: place)
    #expect(waiting.status == 75, "\(waiting.text) \(waiting.errorText)")
    let resumed = try await reprise("resume", "stored", "--approve", "ask", in: place)
    #expect(resumed.status == 0, "\(resumed.text) \(resumed.errorText)")
    let start = start(journal, in: place)
    let after = try String(contentsOfFile: start + "/after", encoding: .utf8)
    #expect(after == "prepared told, here\n")
    let prepared = try String(contentsOfFile: start + "/prepared", encoding: .utf8)
    #expect(prepared == "x\n", "what ended well ran again")
    for name in ["twice", "tried", "undone"] {
      #expect(!FileManager.default.fileExists(atPath: "\(start)/\(name)"), "\(name)")
    }
    #expect(try await reprise("resume", "undone", in: place).status == 1)
  }

  @Test(arguments: ["2026-11.sqlite"])
  func areNotMeantByAResumeThatNamesNone(_ journal: String) async throws {
    let place = try await place(journal)
    defer { tidy() }
    let resumed = try await reprise("resume", in: place)
    #expect(resumed.status == 64, "\(resumed.text)")
    #expect(resumed.text.isEmpty)
    #expect(resumed.errorText.contains("  reprise resume "), "\(resumed.errorText)")
    #expect(try await reprise("history", "stored", in: place).text.contains("resumed") == false)
  }

  /// Later versions keep on the host what a rollback needs, and these hosts are gone.
  @Test(arguments: ["2026-11.sqlite"])
  func areRolledBackByThePlanTheyBeganWith(_ journal: String) async throws {
    let place = try await place(journal)
    defer { tidy() }
    // The run's `write` left the new file and, beside it, a note that there had been none.
    let run = try #require(try await Self.runs(in: place).first).id
    let (file, note) = (Self.named + "txt", Self.named + "txt.reprise-\(run)-file.absent")
    defer { try? FileManager.default.removeItem(atPath: note) }
    try "told\n".write(toFile: file, atomically: true, encoding: .utf8)
    try "".write(toFile: note, atomically: true, encoding: .utf8)
    let undone = try await reprise("rollback", "stored", in: place)
    #expect(!FileManager.default.fileExists(atPath: file))
    #expect(undone.status == 0, "\(undone.text) \(undone.errorText)")
    #expect(!FileManager.default.fileExists(atPath: start(journal, in: place) + "/prepared"))
  }
}
