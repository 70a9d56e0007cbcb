import RunbookTestSupport
import Testing

@testable import RunbookApp
@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookReport
@testable import RunbookStore

@Suite @MainActor struct SnapshotTests {
  private let directory = TemporaryDirectory()

  /// A run whose owner has offered a snapshot after `tasks`, and then done one more task.
  private func store(tasks: Int = 700) async throws -> DatabaseStore {
    let store = try await DatabaseStore.open(forWriting: true, at: directory.state)
    let source = sampleSource("7f3c")
    let journal = try await store.begin(source)
    let entries = (0..<tasks).flatMap { task($0) }
    try await journal.append(entries)
    var state = RunState(plan: source.plan, binding: source.binding)
    for entry in opening(source) + entries { state.apply(entry.fact) }
    await journal.keepSnapshot(of: state)
    try await journal.append(task(tasks) + [entry(.runEnded(.succeeded))])
    await journal.release()
    return store
  }

  private func expectWholeState(in store: DatabaseStore, tasks: Int = 701) async throws {
    let state = try await store.state(of: "7f3c")
    #expect(state.tasks(where: { $0.outcome == .done }).count == tasks)
    #expect(state.outcome == .succeeded && state.runID == "7f3c")
  }

  @Test func aReaderAppliesOnlyTheLaterEvents() async throws {
    let store = try await store()
    #expect(await store.snapshot(of: "7f3c")?.sequence == 2102)
    try await store.write { try $0.run("UPDATE event SET time = 1 WHERE sequence = 5") }
    try await expectWholeState(in: store)
    // An owner and a report still check every event.
    #expect(try await store.verify("7f3c") == .broken(.event(5)))
    await #expect(throws: JournalError.self) { try await store.takeOver(run: "7f3c") }
  }

  @Test func itDoesNotHideThatTheLastEventsAreMissing() async throws {
    let store = try await store()
    try await store.write { try $0.run("DELETE FROM event WHERE sequence > 2000") }
    #expect(await store.snapshot(of: "7f3c") == nil)
    let error = await #expect(throws: JournalError.self) { try await store.find("7f3c") }
    #expect("\(error as Any)".contains("run 7f3c: event 2106 is missing"))
  }

  @Test func aLargeOneComesBackFromItsParts() async throws {
    let store = try await store(tasks: 4000)
    #expect(try await store.read { try $0.all("SELECT 1 FROM snapshot") { _ in 1 } }.count > 1)
    #expect(await store.snapshot(of: "7f3c")?.state.tasks.count == 4000)
    try await store.write { try $0.run("DELETE FROM snapshot WHERE part = 1") }
    #expect(await store.snapshot(of: "7f3c") == nil)
  }

  @Test func aShortRunHasNone() async throws {
    let store = try await store(tasks: 10)
    #expect(await store.snapshot(of: "7f3c") == nil)
    try await expectWholeState(in: store, tasks: 11)
  }

  @Test(arguments: [
    "UPDATE snapshot SET body = substr(body, 2)", "UPDATE snapshot SET sequence = 2099",
    "UPDATE snapshot SET sequence = 9999", "UPDATE snapshot SET checksum = substr(body, 1, 32)",
    "ALTER TABLE snapshot DROP COLUMN body", "DROP TABLE snapshot",
  ])
  func oneThatDoesNotFitIsIgnored(_ change: String) async throws {
    let store = try await store()
    try await store.write { try $0.run(change) }
    #expect(await store.snapshot(of: "7f3c") == nil)
    try await expectWholeState(in: store)
  }

  @Test func theNextOwnerReplacesIt() async throws {
    let store = try await store()
    try await store.write { try $0.run("UPDATE snapshot SET body = checksum") }
    let (journal, stored) = try await store.takeOver(run: "7f3c")
    try await journal.append([entry(.ownerTook(epoch: stored.epoch, process: 1, operator: "ada"))])
    await journal.keepSnapshot(of: try await store.state(of: "7f3c"))
    await journal.release()
    let snapshot = try #require(await store.snapshot(of: "7f3c"))
    #expect(snapshot.sequence == 2107 && snapshot.state.owner.name == "ada")
  }

  @Test func aRunContinuesIfItCannotBeWritten() async throws {
    let store = try await store()
    try await store.write { try $0.run("ALTER TABLE snapshot DROP COLUMN body") }
    let (journal, stored) = try await store.takeOver(run: "7f3c")
    await journal.keepSnapshot(of: try await store.state(of: "7f3c"))
    try await journal.append([entry(.ownerTook(epoch: stored.epoch, process: 1, operator: "ada"))])
    await journal.release()
    #expect(try await store.state(of: "7f3c").owner.name == "ada")
  }

  @Test func archivingTheRunRemovesIt() async throws {
    let store = try await store()
    let place = directory.path + "/archive"
    #expect(try await store.archive(in: place).move(store.summary(of: "7f3c")) == nil)
    #expect(try await store.read { try $0.all("SELECT run FROM snapshot") { try $0.int(0) } } == [])
    try await expectWholeState(in: DatabaseStore.open(at: place))
  }
}
