import Foundation
import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookStore

@Suite struct OwnershipTests {
  private let directory = TemporaryDirectory()

  @Test func aSecondOwnerIsRefusedWithTheFirstOnesProcess() async throws {
    let file = try await DatabaseStore.open(forWriting: true, at: directory.state)
    let journal = try await file.begin(sampleSource("7f3c"))
    let other = try await DatabaseStore.open(forWriting: true, at: directory.state)
    let expected = JournalError.owned(run: "7f3c", process: Int(getpid()), isStopped: false)
    await #expect(throws: expected) { _ = try await other.takeOver(run: "7f3c") }
    await journal.release()
    _ = try await other.takeOver(run: "7f3c")
  }

  @Test(.aboutFiles) func theLockGoesWithTheLastReference() async throws {
    let file = try await DatabaseStore.open(forWriting: true, at: directory.state)
    do { _ = try await file.begin(sampleSource("7f3c")) }
    _ = try await file.takeOver(run: "7f3c")
    let left = try FileManager.default.contentsOfDirectory(atPath: directory.state)
    #expect(left.allSatisfy { !$0.hasSuffix(".lock") })
  }

  @Test func aChildProcessInheritsNeitherTheLockNorTheFile() async throws {
    let file = try await DatabaseStore.open(forWriting: true, at: directory.state)
    let journal = try await file.begin(sampleSource("7f3c"))
    let bell = Doorbell(directory.path + "/bell")
    let listing = directory.path + "/listing"
    let child = Process()
    child.executableURL = URL(fileURLWithPath: "/bin/sh")
    child.arguments = [
      "-c", "ls -l /proc/$$/fd > \(listing); printf 12345678 > \(bell.path); exec sleep 30",
    ]
    try child.run()
    defer { child.terminate() }
    _ = try #require(await bell.answered())
    let descriptors = try String(contentsOfFile: listing, encoding: .utf8)
    #expect(!descriptors.contains("reprise.sqlite") && !descriptors.contains(".lock"))
    await journal.release()
    #expect(child.isRunning)
    _ = try await file.takeOver(run: "7f3c")
  }

  @Test func anotherProcessIsNamedAndWhetherItIsStopped() async throws {
    let file = try await DatabaseStore.open(forWriting: true, at: directory.state)
    try await file.begin(sampleSource("7f3c")).release()
    let owner = try await Writer("hold", state: directory.state, run: "7f3c")
    await #expect(
      throws: JournalError.owned(run: "7f3c", process: owner.process, isStopped: false)
    ) { _ = try await file.takeOver(run: "7f3c") }
    owner.kill(SIGSTOP)
    // The kernel stops its threads in its own time.
    #expect(await waitUntil(.seconds(60)) { RunOwner.isStopped(owner.process) })
    await #expect(
      throws: JournalError.owned(run: "7f3c", process: owner.process, isStopped: true)
    ) { _ = try await file.takeOver(run: "7f3c") }
    owner.kill()
    await owner.end()
    _ = try await file.takeOver(run: "7f3c")
  }

  @Test(.aboutFiles) func anOwnerThatDiedLeavesAFileThatIsNoLock() async throws {
    let file = try await DatabaseStore.open(forWriting: true, at: directory.state)
    try await file.begin(sampleSource("7f3c")).release()
    try "999999\n".write(toFile: directory.state + "/7f3c.lock", atomically: false, encoding: .utf8)
    _ = try await file.takeOver(run: "7f3c")
  }

  /// Its lease can't be renewed where nothing can be written: that it has run out says nothing.
  @Test(.aboutServers) func aStateThatCannotBeWrittenGivesNoRunAwayFromItsOwner() async throws {
    let file = try await DatabaseStore.open(forWriting: true, at: directory.state)
    let journal = try await file.begin(sampleSource("7f3c"))
    _ = try sql(
      """
      CREATE ROLE reader LOGIN; GRANT USAGE ON SCHEMA reprise TO reader;
      GRANT SELECT ON ALL TABLES IN SCHEMA reprise TO reader; UPDATE reprise.head SET lease_until = 0
      """)
    let reader = try await DatabaseStore.open(
      at: directory.state.replacing("reprise@", with: "reader@"))
    let copy = directory.path + "/copy"
    await #expect(
      throws: JournalError.owned(run: "7f3c", process: Int(getpid()), isStopped: false)
    ) { _ = try await reader.copy("7f3c", to: copy, ownerIsGone: false) }
    // Somebody knows better; but the run can't say here where it is.
    #expect(try await !reader.copy("7f3c", to: copy, ownerIsGone: true))
    #expect(try await DatabaseStore.open(at: copy).runs().map(\.id) == ["7f3c"])
    await journal.release()
  }

  /// Another server takes the place of the database, without the newest commits: also without that of the
  /// takeover.
  @Test(.aboutServers, .timeLimit(.minutes(1)))
  func anOwnerOutlivesTheLossOfItsTakeover() async throws {
    let file = try await DatabaseStore.open(forWriting: true, at: directory.state)
    try await file.begin(sampleSource("7f3c")).release()
    let (journal, _) = try await file.takeOver(run: "7f3c")
    try await journal.append(
      [entry(.ownerTook(epoch: 2, process: Int(getpid()), operator: "root"))] + task(0))
    let other = try await file.begin(sampleSource("aaa1"))
    let run = "(SELECT number FROM reprise.run WHERE id = '7f3c')"
    _ = try sql(
      """
      DELETE FROM reprise.output; DELETE FROM reprise.event WHERE run = \(run) AND sequence > 2;
      UPDATE reprise.head SET epoch = 1, events = 2, owner = '1 elsewhere x 1', lease_until = 0,
        hash = (SELECT hash FROM reprise.event WHERE run = \(run) AND sequence = 2) WHERE run = \(run)
      """)
    // The lease that was taken before the other one is renewed before it.
    let lease = { () async throws in
      try await file.read { db in
        try db.first(
          "SELECT lease_until FROM head JOIN run ON run.number = head.run WHERE run.id = 'aaa1'"
        ) { try $0.int(0) }
      }
    }
    let first = try await lease()
    while try await lease() == first { try await Task.sleep(for: .milliseconds(50)) }
    #expect(try await journal.output(of: "k0", .output, limit: 100) == Array("hello\n".utf8))
    try await journal.append([entry(.runEnded(.succeeded))])
    await journal.release()
    await other.release()
    #expect(try await file.summary(of: "7f3c").eventCount == 7)
  }

  private func sql(_ text: String) throws -> String {
    try PostgresServer.shared.sql(text, in: URL(fileURLWithPath: directory.state).lastPathComponent)
  }
}
