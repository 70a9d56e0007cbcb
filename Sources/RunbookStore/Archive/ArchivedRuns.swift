import RunbookCore
import RunbookEngine

/// The tables `archive` and `archived`: where a state has moved its runs. Hosts may still keep backups under their ids,
/// so no new run gets one.
enum ArchivedRuns {
  private static let page: Int = 1000

  /// In the caller's transaction.
  static func add(_ runs: [String], to directory: String, lastEvent: Int, _ db: any Database) throws
  {
    try db.run(
      """
      INSERT INTO archive (directory, last_event) VALUES (?, ?) ON CONFLICT (directory)
      DO UPDATE SET last_event = excluded.last_event WHERE archive.last_event < excluded.last_event
      """, directory, lastEvent)
    for run in runs {
      try db.run(
        """
        INSERT INTO archived (id, archive) VALUES (?, (SELECT number FROM archive WHERE directory = ?))
        ON CONFLICT (id) DO UPDATE SET archive = excluded.archive
        """, run, directory)
    }
  }

  static func directory(of run: String, _ db: any Database) throws -> String? {
    let sql =
      "SELECT directory FROM archived JOIN archive ON archive.number = archived.archive WHERE id = ?"
    let found = try db.hasTable("archived") ? db.first(sql, run) { try $0.text(0) } : nil
    // Version 2 had a setting for each.
    return try found ?? DatabaseStore.setting("archived run " + run, db)
  }

  /// Adds the runs that an earlier release has moved to this archive.
  static func addAll(of archive: DatabaseStore, in directory: String, to store: DatabaseStore)
    async throws(JournalError)
  {
    var last = 0
    while true {
      let rows = try await archive.read { [last] db in
        try db.all(
          """
          SELECT number, id, coalesce(ended, 0) FROM run JOIN summary ON summary.run = run.number
          WHERE number > ? ORDER BY number LIMIT ?
          """, last, page
        ) { (number: try $0.int(0), id: try $0.text(1), ended: try $0.int(2)) }
      }
      guard let next = rows.last?.number else { return }
      last = next
      let unknown = try await store.read { db in
        try rows.filter { row in
          try db.first("SELECT 1 FROM archived WHERE id = ?", row.id) { _ in true } == nil
            && RunRows.number(of: row.id, db) == nil
        }
      }
      guard let ended = unknown.map(\.ended).max() else { continue }
      try await store.write { db in try add(unknown.map(\.id), to: directory, lastEvent: ended, db)
      }
    }
  }
}

extension DatabaseStore {
  package func archiveDirectory(of run: String) async throws(JournalError) -> String? {
    try await read { db in try ArchivedRuns.directory(of: run, db) }
  }

  package func archiveDirectories(activeSince time: Timestamp) async throws(JournalError)
    -> [(directory: String, isDated: Bool)]
  {
    try await read { db in
      let older =
        try db.hasTable("setting")
        ? db.all("SELECT DISTINCT value FROM setting WHERE name LIKE 'archived run %'") {
          try $0.text(0)
        } : []
      guard try db.hasTable("archive") else { return older.map { ($0, false) } }
      let known = try db.all(
        "SELECT directory FROM archive WHERE last_event >= ? ORDER BY last_event DESC",
        time.milliseconds
      ) { try $0.text(0) }
      return (known + older).withoutRepeats.map { ($0, known.contains($0)) }
    }
  }
}
