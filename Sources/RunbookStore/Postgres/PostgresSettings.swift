import Runbook

/// The table `setting`: texts that the machines of one PostgreSQL state share, such as invitations.
///
/// It is created on first use and is not part of the versioned schema. Runs don't depend on it, so
/// machines with an older reprise can keep using the database.
extension DatabaseStore {
  package func setting(_ name: String) async throws(JournalError) -> String? {
    try await read { db in try Self.setting(name, db) }
  }

  package func replaceSetting(
    _ name: String, old: String?, new: String
  ) async throws(JournalError) -> Bool {
    try await write { db in
      try db.run("SELECT pg_advisory_xact_lock(\(Schema.applicationID))")
      if try Self.owner(ofTable: "setting", db) == nil {
        try db.run("CREATE TABLE reprise.setting (name TEXT PRIMARY KEY, value TEXT NOT NULL)")
        // Other machines may log in as other members of the role that owns the tables.
        if let owner = try Self.owner(ofTable: "version", db) {
          let quoted = "\"" + owner.replacing("\"", with: "\"\"") + "\""
          try db.run("ALTER TABLE reprise.setting OWNER TO \(quoted)")
        }
      }
      guard try Self.setting(name, db) == old else { return false }
      try db.run(
        """
        INSERT INTO reprise.setting (name, value) VALUES (?, ?)
        ON CONFLICT (name) DO UPDATE SET value = excluded.value
        """, name, new)
      return true
    }
  }

  private static func setting(_ name: String, _ db: any Database) throws -> String? {
    guard try owner(ofTable: "setting", db) != nil else { return nil }
    return try db.first("SELECT value FROM reprise.setting WHERE name = ?", name) { try $0.text(0) }
  }

  private static func owner(ofTable name: String, _ db: any Database) throws -> String? {
    try db.first(
      """
      SELECT CAST(tableowner AS TEXT) FROM pg_tables
      WHERE schemaname = 'reprise' AND CAST(tablename AS TEXT) = ?
      """, name
    ) { try $0.text(0) }
  }
}
