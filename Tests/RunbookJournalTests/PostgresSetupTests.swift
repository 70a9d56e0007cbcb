import Foundation
import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookStore

/// Set-up mistakes against a real server: each gets its own remedy, and none shows the password.
@Suite(.serialized, .enabled(if: PostgresServer.isInstalled)) struct PostgresSetupTests {
  private static let server: PostgresServer = {
    let server = PostgresServer.shared
    try! """
    host all guarded 127.0.0.1/32 scram-sha-256
    host all banned 127.0.0.1/32 reject
    host all all 127.0.0.1/32 trust

    """.write(toFile: server.directory + "/data/pg_hba.conf", atomically: false, encoding: .utf8)
    _ = try! server.sql(
      """
      SELECT pg_reload_conf(); CREATE ROLE app LOGIN; CREATE ROLE guarded LOGIN PASSWORD 'right';
      CREATE ROLE team; CREATE ROLE reader LOGIN; ALTER ROLE reader SET default_transaction_read_only = on
      """, in: "postgres")
    _ = try! server.database("setup")
    return server
  }()

  private var place: String { "127.0.0.1:\(Self.server.port)" }

  @Test(arguments: [
    ("app:Sec%ret9@HERE/setup", "percent-encode"), ("app:Sec%00ret9@HERE/setup", "percent-encode"),
    ("app:Sec@ret9@HERE/setup?hostaddr=127.0.0.1", "percent-encode"),
    ("localhost:Sec/ret9@HERE/setup", "percent-encode"),
    ("app:Secret9@[::1/setup", "percent-encode"),
    ("app@HERE/setup?password=Sec%ret9", "percent-encode"),
    ("app@HERE/setup?password=Sec&ret9", "correct it"),
    ("app:Secret9@HERE/setup?sslmod=require", "correct it"),
    ("app@HERE/setup?sslmode=yes", "correct it"), ("app@127.0.0.1:99999/setup", "correct it"),
    ("app@HERE/setup?sslmode=require", "enable `ssl`"),
    ("app@HERE/setup?service=none", "pg_service"),
    ("guarded@HERE/setup", ".pgpass"), ("guarded:Secret9@HERE/setup", ".pgpass"),
    ("banned@HERE/setup", "pg_hba.conf"), ("nobody@HERE/setup", "CREATE ROLE"),
    ("team@HERE/setup", "ALTER ROLE"), ("app@HERE/missing", "CREATE DATABASE"),
    ("reader@HERE/setup", "name the primary"),
  ])
  func aMistakeInTheAddress(_ address: String, remedy: String) async {
    await expect(remedy, opening: address.replacing("HERE", with: place))
  }

  @Test(arguments: [
    ("SELECT 1", "CREATE SCHEMA reprise AUTHORIZATION"),
    ("CREATE SCHEMA reprise", "role that owns the schema"),
    ("CREATE SCHEMA reprise; GRANT CREATE ON SCHEMA reprise TO app", "role that owns the schema"),
    ("CREATE SCHEMA reprise AUTHORIZATION app CREATE TABLE event (x int)", "another schema"),
    ("CREATE SCHEMA reprise AUTHORIZATION app CREATE TABLE version (x int)", "another schema"),
    ("REVOKE CONNECT ON DATABASE setup FROM public", "GRANT CONNECT"),
  ])
  func aMistakeInTheDatabase(_ sql: String, remedy: String) async throws {
    try prepare(sql)
    await expect(remedy, opening: "app@\(place)/setup")
    try prepare("")
  }

  @Test func poolingByStatement() async throws {
    let pooler = try await PgBouncer(Self.server, mode: "statement")
    defer { pooler.stop() }
    await expect("pool_mode", opening: "app@127.0.0.1:\(pooler.port)/setup")
  }

  @Test func thePortOfAnotherService() async throws {
    try await LoopbackSSHD.run { servers in
      await expect("not PostgreSQL", opening: "app@127.0.0.1:\(servers[0].port)/setup")
    }
  }

  @Test func owningTheSchemaIsEnough() async throws {
    try prepare("CREATE SCHEMA reprise AUTHORIZATION app")
    let store = try await DatabaseStore.open(forWriting: true, at: "postgres://app@\(place)/setup")
    try await store.begin(sampleSource("7f3c")).release()
    #expect(try await store.facts(of: "7f3c").count == 2)
  }

  private func prepare(_ sql: String) throws {
    _ = try Self.server.sql(
      "DROP SCHEMA IF EXISTS reprise CASCADE; GRANT CONNECT ON DATABASE setup TO public; " + sql,
      in: "setup")
  }

  private func expect(_ remedy: String, opening address: String) async {
    do {
      _ = try await DatabaseStore.open(forWriting: true, at: "postgres://" + address)
      Issue.record("\(address) was opened")
    } catch .misconfigured(let place, let reason, let found) {
      #expect(found.contains(remedy), "\(reason)")
      #expect(!(place + reason).contains(/Sec|ret9/), "\(place) \(reason)")
    } catch {
      Issue.record("\(error)")
    }
  }
}
