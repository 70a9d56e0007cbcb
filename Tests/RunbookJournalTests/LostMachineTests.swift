import Foundation
import RunbookTestSupport
import Synchronization
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookStore

@Suite(.enabled(if: PostgresServer.isInstalled)) struct LostMachineTests {
  private let server = PostgresServer.shared

  @Test(.timeLimit(.minutes(4))) func aRunIsTakenOverAfterASilentLossAtAnyStatement() async throws {
    let pooler = try await PgBouncer(server, mode: "transaction")
    defer { pooler.stop() }
    async let direct: Void = loseAtEveryStatement("direct", port: server.port)
    async let pooled: Void = loseAtEveryStatement("pooled", port: pooler.port)
    async let idle: Void = theServerEndsAnIdleWriter(port: pooler.port)
    _ = try await (direct, pooled, idle)
  }

  @Test func aLockedRunIsSkipped() async throws {
    let address = try server.database("skipped")
    let store = try await DatabaseStore.open(forWriting: true, at: address)
    for run in ["aaaa", "bbbb"] { try await store.begin(sampleSource(run)).release() }
    let other = try PostgresDatabase(try #require(PostgresAddress(address)))
    try other.run("BEGIN")
    _ = try other.first("SELECT 1 FROM reprise.head WHERE run = 1 FOR UPDATE") { _ in }
    #expect(try await store.reserve("aaaa") == nil)
    #expect(try await store.reserve("bbbb") != nil)
    try other.commit()
    #expect(try await store.reserve("aaaa") != nil)
  }

  private func address(_ database: String, _ port: Int) -> String {
    "postgres://reprise@127.0.0.1:\(port)/\(database)?sslmode=disable&gssencmode=disable"
  }

  /// With no other process to terminate it.
  private func theServerEndsAnIdleWriter(port: Int) async throws {
    _ = try server.database("idle")
    let writer = try PostgresDatabase(try #require(PostgresAddress(address("idle", port))))
    try writer.begin(.writing)
    let process = try #require(try writer.first("SELECT pg_backend_pid()::int8") { try $0.int(0) })
    #expect(await waitUntil(.seconds(60)) { kill(pid_t(process), 0) != 0 })
    #expect(throws: PostgresError.self) { try writer.commit() }
  }

  private func loseAtEveryStatement(_ database: String, port: Int) async throws {
    _ = try server.database(database)
    let standby = try await DatabaseStore.open(forWriting: true, at: address(database, port))
    let bystander = try PostgresDatabase(try #require(PostgresAddress(address(database, port))))
    try bystander.run("BEGIN")
    _ = try bystander.first("SELECT pg_advisory_xact_lock(1, 1)") { _ in }
    defer {
      #expect(throws: Never.self, "another application's session") { try bystander.commit() }
    }
    var lost: [(run: String, relay: SilentRelay, append: Task<Void, any Error>)] = []
    defer { for machine in lost { machine.relay.stop() } }
    for message in 1..<70 {
      let run = "r\(100 + message)"
      let relay = try SilentRelay(to: port)
      let store = try await DatabaseStore.open(forWriting: true, at: address(database, relay.port))
      let journal = try await store.begin(sampleSource(run))
      relay.fallSilent(at: message)
      let isDone = Mutex(false)
      let append = Task {
        defer { isDone.withLock { $0 = true } }
        try await journal.append(task(1))
      }
      try #require(await waitUntil(.seconds(60)) { relay.isSilent || isDone.withLock { $0 } })
      if isDone.withLock({ $0 }) {
        relay.restore()
        await journal.release()
        relay.stop()
        break
      }
      lost.append((run, relay, append))
    }
    #expect((20..<69).contains(lost.count))

    for (run, relay, _) in lost {
      var reservation = try await standby.reserve(run)
      while reservation == nil {
        try await Task.sleep(for: .milliseconds(200))
        reservation = try await standby.reserve(run)
      }
      reservation?.giveUp()
      let (journal, stored) = try await standby.takeOver(run: run)
      #expect([2, 5].contains(stored.facts.count), "a batch is stored whole or not at all")
      try await journal.append([entry(.ownerTook(epoch: 2, process: 1, operator: "standby"))])
      await journal.release()
      relay.restore()
    }
    for (run, _, append) in lost {
      await #expect(throws: JournalError.superseded(run: run, epoch: 1)) { try await append.value }
    }
  }
}
