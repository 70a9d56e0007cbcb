import RunbookSystem
import RunbookTestSupport
import Testing

@testable import RunbookApp
@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookStore

@MainActor @Suite struct UnfinishedRunsTests {
  private let directory: TemporaryDirectory = TemporaryDirectory()

  private func started(_ key: String) -> JournalEntry {
    entry(.attemptStarted(TaskID("greet"), Attempt(key: key, number: 1, purpose: .forward)))
  }

  @Test func aLongHistoryIsReadOnceAndHidesNoRun() async throws {
    let store = try await DatabaseStore.open(forWriting: true, at: directory.state)
    let killed = try await store.begin(sampleSource("killed1"))
    try await killed.append([started("t1-1")])
    await killed.release()
    for number in 0..<30 {
      let journal = try await store.begin(sampleSource("failed\(number)"))
      try await journal.append([entry(.runEnded(.failed))])
      await journal.release()
    }
    let search = UnfinishedRuns(runbook: "hello", store: store)
    for _ in 0..<2 {
      #expect(try await search.leftovers(besides: "new1").map(\.run.runID) == ["killed1"])
    }
    #expect(
      try await store.setting("leftovers of hello")?.split(separator: " ").dropFirst() == [
        "killed1"
      ])

    // A run that the note calls harmless is read again once it has been resumed.
    let (journal, stored) = try await store.takeOver(run: "failed3")
    let now: Int = SystemClock.wall.milliseconds
    try await journal.append([
      started("t1-1"),
      entry(.ownerTook(epoch: stored.epoch, process: 1, operator: "root"), at: now),
    ])
    await journal.release()
    let found: [String] = try await search.leftovers(besides: "new1").map(\.run.runID)
    #expect(found.sorted() == ["failed3", "killed1"])
  }
}
