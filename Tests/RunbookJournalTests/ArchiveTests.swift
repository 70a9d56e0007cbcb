import Foundation
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookStore

@Suite struct ArchiveTests {
  private let directory = TemporaryDirectory()
  private var place: String { directory.path + "/archive" }

  /// A state with one run for each id, ended and without an owner.
  private func state(
    _ ids: String..., at place: String? = nil, bytes: Int = 10
  ) async throws -> DatabaseStore {
    let store = try await DatabaseStore.open(forWriting: true, at: place ?? directory.state)
    for id in ids {
      let journal = try await store.begin(sampleSource(id))
      let tasks = (0..<20).flatMap { task($0, output: Array(repeating: UInt8($0), count: bytes)) }
      try await journal.append(tasks + [entry(.runEnded(.succeeded))])
      await journal.release()
    }
    return store
  }

  private func move(
    _ id: String, from store: DatabaseStore, to other: String? = nil
  ) async throws -> ArchiveObstacle? {
    try await store.archive(in: other ?? place).move(store.summary(of: id))
  }

  private func end(_ id: String, in store: DatabaseStore, as outcome: RunOutcome) async throws {
    let (journal, stored) = try await store.takeOver(run: id)
    try await journal.append([
      entry(.ownerTook(epoch: stored.epoch, process: 1, operator: "root")),
      entry(.runEnded(outcome)),
    ])
    await journal.release()
  }

  private func head(_ id: String, in store: DatabaseStore) async throws -> [UInt8]? {
    if case .intact(_, let head) = try await store.verify(id) { head } else { nil }
  }

  private func size(_ path: String) -> Int {
    (try? FileManager.default.attributesOfItem(atPath: path)[.size] as? Int) ?? 0
  }

  @Test func runsArriveWholeAndTheFileAloneHoldsThem() async throws {
    let store = try await state("7f3c", "bbb2", "ccc3")
    let before = try #require(await head("7f3c", in: store))
    let archive = try await store.archive(in: place)
    for id in ["7f3c", "bbb2"] { #expect(try await archive.move(store.summary(of: id)) == nil) }
    try await archive.finish()
    #expect(try await store.runs().map(\.id) == ["ccc3"])
    #expect(try await head("ccc3", in: store) != nil)
    let offsite = directory.path + "/offsite"
    try FileManager.default.createDirectory(atPath: offsite, withIntermediateDirectories: true)
    try FileManager.default.copyItem(
      atPath: place + "/reprise.sqlite", toPath: offsite + "/reprise.sqlite")
    let copy = try await DatabaseStore.open(at: offsite)
    #expect(try await copy.runs().map(\.id) == ["bbb2", "7f3c"])
    #expect(try await head("7f3c", in: copy) == before)
  }

  @Test(.aboutFiles) func theStateShrinks() async throws {
    let store = try await state("aaa1", bytes: 100_000)
    #expect(size(directory.database) + size(directory.database + "-wal") > 2_000_000)
    #expect(try await move("aaa1", from: store) == nil)
    #expect(try await store.shrink() == .shrunk(bytes: size(directory.database)))
    #expect(size(directory.database) + size(directory.database + "-wal") < 200_000)
    #expect(try await store.shrink() == .notNeeded)
    #expect(try await state("bbb2").runs().map(\.id) == ["bbb2"])
  }

  @Test(arguments: ["event", "output", "head"])
  func anInterruptedCopyIsRepeated(table: String) async throws {
    let (store, archive) = (try await state("aaa1"), try await state(at: place))
    let before = try #require(await head("aaa1", in: store))
    try await archive.write {
      try $0.run("CREATE TRIGGER cut BEFORE INSERT ON \(table) BEGIN SELECT RAISE(FAIL, ''); END")
    }
    await #expect(throws: JournalError.self) { try await move("aaa1", from: store) }
    // The source gives the run up just before the archive gets its head.
    let left = try await store.read { try DatabaseStore.departure(of: "aaa1", $0)?.hash }
    let now = try await head("aaa1", in: store)
    #expect((table == "head" ? left : now) == before)
    #expect(try await archive.runs().isEmpty)
    try await archive.write { try $0.run("DROP TRIGGER cut") }
    #expect(try await move("aaa1", from: store) == nil)
    #expect(try await head("aaa1", in: archive) == before)
  }

  @Test(.enabled(if: MountTests.canMount)) func aFullArchiveLosesNothing() async throws {
    let mount = try TemporaryMount(megabytes: 1)
    let store = try await state("aaa1", bytes: 100_000)
    await #expect(throws: JournalError.full(path: mount.path + "/reprise.sqlite")) {
      try await move("aaa1", from: store, to: mount.path)
    }
    #expect(try await head("aaa1", in: store) != nil)
  }

  /// As after a kill between the copy and the deletion; either copy may have been rolled back since.
  @Test(arguments: [false, true], [false, true])
  func ofTwoCopiesTheLongerSurvives(continuesHere: Bool, continuesThere: Bool) async throws {
    let store = try await state("aaa1")
    _ = try await store.copy("aaa1", to: place, ownerIsGone: false)
    let archive = try await state(at: place)
    if continuesHere { try await end("aaa1", in: store, as: .rolledBack) }
    if continuesThere { try await end("aaa1", in: archive, as: .closed) }
    let longer = try #require(
      await head("aaa1", in: continuesHere && !continuesThere ? store : archive))
    let diverged = continuesHere && continuesThere
    #expect(try await move("aaa1", from: store) == (diverged ? .conflict : nil))
    #expect(try await store.runs().count == (diverged ? 1 : 0))
    #expect(try await head("aaa1", in: archive) == longer)
  }

  @Test func aRunStaysIfItIsDamagedHereOrArrivesDamaged() async throws {
    let (store, archive) = (try await state("aaa1"), try await state(at: place))
    try await archive.write {
      try $0.run(
        "CREATE TRIGGER rot AFTER INSERT ON head BEGIN UPDATE output SET bytes = x'00'; END")
    }
    #expect(try await move("aaa1", from: store) == .conflict)
    try await store.write { try $0.run("UPDATE event SET time = 5 WHERE sequence = 3") }
    #expect(try await move("aaa1", from: store) == .damaged)
    #expect(try await store.runs().count == 1)
  }

  @Test func aRunStaysIfItWasTakenAfterItsSelection() async throws {
    let store = try await state("aaa1")
    let (selected, archive) = (
      try await store.summary(of: "aaa1"), try await store.archive(in: place)
    )
    let (journal, _) = try await store.takeOver(run: "aaa1")
    #expect(try await archive.move(selected) == .owned)
    await journal.release()
    try await end("aaa1", in: store, as: .rollbackFailed)
    #expect(try await archive.move(selected) == .owned)
    #expect(try await store.runs().count == 1)
  }
}
