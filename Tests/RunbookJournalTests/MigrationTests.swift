import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookStore

/// `SchemaTests` has the SQLite files of each version.
@Suite struct MigrationTests {
  private let directory: TemporaryDirectory = TemporaryDirectory()

  private func open() async throws -> DatabaseStore {
    try await DatabaseStore.open(forWriting: true, at: directory.state)
  }

  /// Version 3 had the table `setting` only if something had used it.
  @Test(arguments: [false, true])
  func anOwnerGoesOnWhileItsStateIsMigrated(hasSettings: Bool) async throws {
    let old = try await open()
    let journal = try await old.begin(sampleSource("7f3c"))
    #expect(try await old.replaceSetting("cursor", old: nil, new: "7"))
    try await old.write { db in
      try db.run("DROP TABLE label")
      try db.run("DROP INDEX summary_unlabelled")
      try db.run("ALTER TABLE summary DROP COLUMN labelled")
      try db.run("DROP TABLE snapshot")
      if !hasSettings { try db.run("DROP TABLE setting") }
      try db.run(
        db is PostgresDatabase ? "UPDATE version SET number = 3" : "PRAGMA user_version = 3")
    }

    let new = try await open()
    #expect(try await new.read { try $0.hasTable("snapshot") })
    #expect(try await new.setting("cursor") == (hasSettings ? "7" : nil))
    #expect(try await new.replaceSetting("pause", old: nil, new: "ada"))
    #expect(try await new.summary(of: "7f3c").owner != nil)

    try await journal.append([entry(.runEnded(.succeeded))])
    await journal.release()
    #expect(try await new.summary(of: "7f3c").state == .ended(.succeeded))
  }

  @Test(.aboutServers, arguments: 1..<Schema.version)
  func aDatabaseOfEachVersionGetsTheNewestTables(_ version: Int) async throws {
    let fresh = try await open()
    let expected = try await layout(of: fresh)
    try await fresh.write { db in
      let statements: [String] =
        [
          "DROP SCHEMA reprise CASCADE", "CREATE SCHEMA reprise",
          "CREATE TABLE reprise.version (number BIGINT NOT NULL)",
          "INSERT INTO reprise.version (number) VALUES (\(version))",
        ] + Schema.steps[..<version].flatMap(PostgresSQL.statements)
      for statement in statements { try db.run(statement) }
      try db.run(PostgresSQL.leases)
      if version >= 3 { try db.run(PostgresSQL.leaseIndex) }
    }
    let migrated = try await open()
    #expect(try await layout(of: migrated) == expected)
    #expect(try await migrated.read { try PostgresSchema.version($0) } == Schema.version)
  }

  private func layout(of store: DatabaseStore) async throws -> [String] {
    try await store.read { db in
      try db.all(
        """
        SELECT concat_ws(' ', table_name, column_name, data_type, is_nullable)
        FROM information_schema.columns WHERE table_schema = 'reprise'
        UNION SELECT indexdef FROM pg_indexes WHERE schemaname = 'reprise' ORDER BY 1
        """
      ) { try $0.text(0) }
    }
  }
}
