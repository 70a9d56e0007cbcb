import Foundation
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookStore

@Suite struct QueryTests {
  private let directory = TemporaryDirectory()

  /// Whatever has happened to the runs, and whichever are shelved, a query finds what reading them all would.
  @Test(arguments: 1...4 as ClosedRange<UInt64>)
  func shelvesChangeNoAnswer(_ seed: UInt64) async throws {
    var dice = SeededSource(state: seed)
    let store = try await DatabaseStore.open(forWriting: true, at: directory.state)
    let outcomes: [RunOutcome] = [.succeeded, .succeeded, .failed, .rolledBack, .closed]
    for turn in 0..<70 {
      let time = 1_700_000_000_000 + Int.random(in: 0..<20, using: &dice)
      let end =
        Int.random(in: 0..<5, using: &dice) == 0
        ? [] : [entry(.runEnded(outcomes.randomElement(using: &dice)!), at: time)]
      let old = try await store.runs().randomElement(using: &dice)
      switch (Int.random(in: 0..<10, using: &dice), old) {
      case (0, _): await store.shelve(atLeast: 1)
      case (1...2, let old?):
        let (journal, stored) = try await store.takeOver(run: old.id)
        try await journal.append(
          [entry(.ownerTook(epoch: stored.epoch, process: 1, operator: "root"), at: time)] + end)
        await journal.release()
      case (3, let old?) where old.isOver:
        #expect(try await store.archive(in: directory.path + "/archive").move(old) == nil)
      default:
        var source = sampleSource("r\(turn)", runbook: Bool.random(using: &dice) ? "a" : "b")
        source.description.environment = Bool.random(using: &dice) ? "prod" : nil
        let journal = try await store.begin(source)
        if !end.isEmpty { try await journal.append(end) }
        await journal.release()
      }

      let all = try await store.runs()
      let (bound, kind) = (Timestamp(milliseconds: time), all.randomElement(using: &dice)?.kind)
      let before = all.randomElement(using: &dice)?.id
      let queries = [
        RunQuery(), RunQuery(limit: 3), RunQuery(limit: 4, before: before),
        RunQuery(limit: 2) { $0.identity == kind?.identity }, RunQuery { $0 == kind },
        RunQuery(limit: 5, before: before, activeSince: bound),
        RunQuery(idleSince: bound, where: \.isOver),
      ]
      for query in queries {
        let older = query.before == nil ? all[...] : all.drop { $0.id != query.before }.dropFirst()
        let expected = older.filter(query.matches).prefix(query.limit).map(\.id)
        #expect(try await store.runs(query).map(\.id) == expected, "turn \(turn)")
      }
      let counts = all.map { ($0.kind, RunCount(runs: 1, lastEvent: $0.lastEvent)) }
      #expect(try await store.census() == Dictionary(counts, uniquingKeysWith: +), "turn \(turn)")
    }
    #expect(try await number(of: "summary WHERE shelf <> 0", in: store) > 0)
  }

  @Test func aRunIsShelvedOnlyWhenItsReceiversAreUpToDate() async throws {
    let store = try await DatabaseStore.open(forWriting: true, at: directory.state)
    var source = sampleSource("7f3c")
    source.plan.receivers = [
      ReceiverDeclaration(address: Template(text: "http://chat"), origin: source.plan.origin)
    ]
    let journal = try await store.begin(source)
    try await journal.append([entry(.runEnded(.failed))])
    await store.shelve(atLeast: 1)
    let behind = try #require(try await store.untold().first)
    var told = behind
    told.event = behind.last
    #expect(try await store.move(behind, to: told))
    await store.shelve(atLeast: 1)
    #expect(try await number(of: "summary WHERE shelf <> 0", in: store) == 1)
  }

  @Test func equalCodeIsStoredOnceAndGoesWithItsLastRun() async throws {
    let store = try await DatabaseStore.open(forWriting: true, at: directory.state)
    for id in ["r1", "r2"] { try await finish(large(id), in: store) }
    let archive = try await store.archive(in: directory.path + "/archive")
    for (id, left) in [("r1", 2), ("r2", 0)] {
      #expect(try await number(of: "shared", in: store) == 2)
      #expect(try await store.source(of: id) == large(id))
      #expect(try await archive.move(store.summary(of: id)) == nil)
      #expect(try await number(of: "shared", in: store) == left)
    }
    let moved = try await DatabaseStore.open(at: directory.path + "/archive")
    #expect(try await number(of: "shared", in: moved) == 2)
    #expect(try await moved.source(of: "r2") == large("r2"))
  }

  @Test func damagedCodeIsFoundAndNotPassedOn() async throws {
    let store = try await DatabaseStore.open(forWriting: true, at: directory.state)
    try await finish(large("r1"), in: store)
    try await store.write { try $0.run("UPDATE shared SET bytes = ?", [UInt8]("{}".utf8)) }
    #expect(try await store.verify("r1") == .broken(.source))
    try await finish(large("r2"), in: store)
    for id in ["r1", "r2"] { #expect(try await store.verify(id) != .broken(.source)) }
  }

  private func large(_ id: String) -> RunSource {
    var source = sampleSource(id)
    source.plan.documentation = String(repeating: "Says hello. ", count: 200)
    source.sources["part.runbook"] = String(repeating: "# comment\n", count: 200)
    return source
  }

  private func finish(_ source: RunSource, in store: DatabaseStore) async throws {
    let journal = try await store.begin(source)
    try await journal.append([entry(.runEnded(.succeeded))])
    await journal.release()
  }

  private func number(of rows: String, in store: DatabaseStore) async throws -> Int {
    try await store.read { try $0.first("SELECT count(*) FROM " + rows) { try $0.int(0) } ?? 0 }
  }
}
