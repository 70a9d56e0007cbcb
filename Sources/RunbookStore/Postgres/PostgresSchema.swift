import RunbookCore
import RunbookEngine

/// The tables of `Schema` in PostgreSQL. They have their own schema, so the database can hold other data.
enum PostgresSchema {
  /// Creates the tables or upgrades them to the newest version, in the caller's transaction.
  ///
  /// - Throws: `newerVersion`.
  static func migrate(_ db: any Database, _ place: String) throws {
    // A second process waits here, then finds the migration done.
    try lock(db)
    let found = try version(db)
    if found == Schema.version { return }
    guard found <= Schema.version else {
      throw JournalError.newerVersion(path: place, found: found, supported: Schema.version)
    }
    if found == 0 {
      // Even with IF NOT EXISTS, CREATE SCHEMA needs a privilege on the database.
      let exists = try db.first("SELECT 1 FROM pg_namespace WHERE nspname = 'reprise'") { _ in true
      }
      if exists == nil { try db.run("CREATE SCHEMA reprise") }
      try db.run("CREATE TABLE reprise.version (number BIGINT NOT NULL)")
      try db.run("INSERT INTO reprise.version (number) VALUES (0)")
    }
    // Other machines may log in as other members of the role that owns the tables.
    if found > 0, let role = try owner(of: "version", db)?.escaping(["\"": "\"\""]) {
      try db.run("SET LOCAL ROLE \"\(role)\"")
    }
    for step in Schema.steps[found...] {
      for statement in PostgresSQL.statements(step) { try db.run(statement) }
    }
    if found == 0 { try db.run(PostgresSQL.leases) }
    if found < 3 { try db.run(PostgresSQL.leaseIndex) }
    try db.run("UPDATE version SET number = ?", Schema.version)
  }

  /// Makes other machines wait here until the caller's transaction ends.
  static func lock(_ db: any Database) throws {
    try db.run("SELECT pg_advisory_xact_lock(\(Schema.applicationID))")
  }

  /// The role that owns the table; nil if there is no such table.
  static func owner(of table: String, _ db: any Database) throws -> String? {
    try db.first(
      """
      SELECT CAST(tableowner AS TEXT) FROM pg_tables
      WHERE schemaname = 'reprise' AND CAST(tablename AS TEXT) = ?
      """, table
    ) { try $0.text(0) }
  }

  /// 0 where there are no tables.
  static func version(_ db: any Database) throws -> Int {
    let tables = try db.first(
      "SELECT count(*) FROM pg_tables WHERE schemaname = 'reprise' AND tablename = 'version'"
    ) { try $0.int(0) }
    if tables == 0 { return 0 }
    return try db.first("SELECT number FROM reprise.version") { try $0.int(0) } ?? 0
  }
}
