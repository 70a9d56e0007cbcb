import RunbookCore
import RunbookEngine

/// The table `setting`: texts that the processes of one state share, such as how far each schedule has come.
extension DatabaseStore {
  package func setting(_ name: String) async throws(JournalError) -> String? {
    try await read { db in try Self.setting(name, db) }
  }

  package func replaceSetting(
    _ name: String, old: String?, new: String
  ) async throws(JournalError) -> Bool {
    try await write { db in
      if db is PostgresDatabase { try PostgresSchema.lock(db) }
      guard try Self.setting(name, db) == old else { return false }
      try db.run(
        """
        INSERT INTO setting (name, value) VALUES (?, ?)
        ON CONFLICT (name) DO UPDATE SET value = excluded.value
        """, name, new)
      return true
    }
  }

  static func setting(_ name: String, _ db: any Database) throws -> String? {
    guard try db.hasTable("setting") else { return nil }
    return try db.first("SELECT value FROM setting WHERE name = ?", name) { try $0.text(0) }
  }
}
