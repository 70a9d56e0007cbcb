import RunbookCore

/// A table that is created on first use and is not part of the versioned schema. Runs don't depend on it, so
/// an older reprise can keep using the state.
struct OptionalTable {
  let name: String
  /// In the dialect of `Schema`.
  let columns: String

  func exists(_ db: any Database) throws -> Bool { try db.hasTable(name) }

  /// Creates the table if it is missing, in the caller's transaction.
  func create(_ db: any Database) throws {
    if try exists(db) { return }
    let statement: String = "CREATE TABLE \(name) (\(columns)) STRICT"
    guard db is PostgresDatabase else { return try db.run(statement) }
    try Self.lockPostgres(db)
    if try exists(db) { return }
    for translated in PostgresSQL.statements(statement) { try db.run(translated) }
    // Other machines may log in as other members of the role that owns the tables.
    guard let owner = try Self.quotedPostgresOwner(db) else { return }
    try db.run("ALTER TABLE \(name) OWNER TO \(owner)")
  }

  static func quotedPostgresOwner(_ db: any Database) throws -> String? {
    try postgresOwner(of: "version", db).map { "\"" + $0.escaping(["\"": "\"\""]) + "\"" }
  }

  /// Makes other machines wait here until the caller's transaction ends.
  static func lockPostgres(_ db: any Database) throws {
    try db.run("SELECT pg_advisory_xact_lock(\(Schema.applicationID))")
  }

  fileprivate static func postgresOwner(of name: String, _ db: any Database) throws -> String? {
    try db.first(
      """
      SELECT CAST(tableowner AS TEXT) FROM pg_tables
      WHERE schemaname = 'reprise' AND CAST(tablename AS TEXT) = ?
      """, name
    ) { try $0.text(0) }
  }
}

extension Database {
  func hasTable(_ name: String) throws -> Bool {
    if self is PostgresDatabase { return try OptionalTable.postgresOwner(of: name, self) != nil }
    return try first("SELECT 1 FROM sqlite_schema WHERE name = ?", name) { _ in true } ?? false
  }
}
