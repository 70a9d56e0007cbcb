import Foundation
import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookStore

/// A directory of its own for one test, removed with it, and a state: in the directory, or with
/// `REPRISE_TEST_STATE=postgres` in a database of its own.
final class TemporaryDirectory: Sendable {
  let path: String
  let state: String

  init() {
    let base = FileManager.default.temporaryDirectory.path
    path = base + "/journal-test-" + UUID().uuidString
    try! FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
    state =
      ProcessInfo.processInfo.environment["REPRISE_TEST_STATE"] == "postgres"
      ? try! PostgresServer.shared.database(
        "t" + UUID().uuidString.filter(\.isHexDigit).lowercased())
      : path + "/state"
  }

  deinit { try? FileManager.default.removeItem(atPath: path) }

  var database: String { state + "/reprise.sqlite" }
}

extension Trait where Self == ConditionTrait {
  /// About the files of SQLite alone.
  static var aboutFiles: Self {
    .disabled(if: ProcessInfo.processInfo.environment["REPRISE_TEST_STATE"] != nil, "about files")
  }

  /// About a server that several machines use.
  static var aboutServers: Self {
    .enabled(
      if: ProcessInfo.processInfo.environment["REPRISE_TEST_STATE"] == "postgres", "not about files"
    )
  }
}

func sampleSource(_ id: String, runbook: String = "hello", hosts: Int = 2) -> RunSource {
  let origin = Origin(file: "\(runbook).runbook", line: 1, column: 1)
  var plan = Plan(name: runbook, title: "Hello", documentation: "Says hello.", origin: origin)
  var step = Step(path: "greet", name: "greet", environment: 0, origin: origin)
  step.action = .run(Code(text: "echo hello\n", origin: origin))
  plan.environments = [NameTable(meanings: ["who": .literal(.string("world"))])]
  plan.body = [.step(step)]
  let members = (0..<hosts).map { Host(name: "db-\($0)", address: "10.0.0.\($0)") }
  return RunSource(
    description: RunDescription(
      id: id, runbook: runbook, title: "Hello", operator: "root", machine: "install-01"),
    plan: plan, sources: ["\(runbook).runbook": "runbook hello\n"],
    binding: Binding(
      hosts: members, groups: ["db": members.map(\.name)], inputs: ["wait": .duration(1500)]))
}

func entry(_ event: Event, at time: Int = 1_700_000_000_000, output: [UInt8] = []) -> JournalEntry {
  JournalSamples.entry(event, at: time, output: output)
}

func task(_ number: Int, output: [UInt8] = Array("hello\n".utf8)) -> [JournalEntry] {
  JournalSamples.task(number, output: output)
}

/// The first batch of a run.
func opening(_ source: RunSource, epoch: Int = 1) -> [JournalEntry] {
  [
    entry(.runStarted(source.description)),
    entry(.ownerTook(epoch: epoch, process: Int(getpid()), operator: "root")),
  ]
}

extension DatabaseStore {
  /// A run that has begun.
  func begin(_ source: RunSource) async throws -> any Journal {
    let journal = try await createRun(source)
    try await journal.append(opening(source))
    return journal
  }

  /// What an attempt of the run 7f3c printed, read page by page.
  func wholeOutput(
    of key: AttemptKey, _ stream: RunbookCore.OutputStream,
    from start: OutputPosition = OutputPosition()
  ) async throws -> [OutputPiece] {
    var pieces: [OutputPiece] = []
    while true {
      let page = try await output(
        of: "7f3c", key: key, stream, from: pieces.last?.end ?? start)
      if page.isEmpty { return pieces }
      pieces += page
    }
  }

  /// Makes the summaries and the held locks of all runs anew from their events, oldest first.
  func rebuildProjection() async throws {
    try await write { db in
      try db.run("DELETE FROM summary")
      try db.run("DELETE FROM shelf")
      try db.run("DELETE FROM held")
    }
    for id in try await read({ db in
      try db.all("SELECT id FROM run ORDER BY number") { try $0.text(0) }
    }) {
      let hosts = try await source(of: id).binding.hosts.count
      let facts = try await facts(of: id)
      try await write { db in
        let number = try RunRows(of: id, db).number
        try Projection.begin(run: number, hosts: hosts, db)
        for stored in facts {
          try Projection.apply(stored.fact, run: number, db)
          try HeldLocks.apply(stored.fact.event, run: number, db)
        }
      }
    }
  }

  /// The last connection of a file writes the log back and removes it.
  func close() async throws {
    try await thread.run { [backend] in (backend as? SQLiteBackend)?.connection.close() }
  }
}
