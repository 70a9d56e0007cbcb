import Runbook
import RunbookSystem

/// The table `snapshot`: for each long run, its state after one of its events.
///
/// The checksum covers the bytes, that event's hash and the build that wrote them. So one comparison rules out a
/// snapshot that is corrupted, belongs to events that a failover lost, or comes from another version.
enum SnapshotRows {
  /// Fewer events are replayed in a few milliseconds.
  static let fewestEvents: Int = 2000

  private static let table: OptionalTable = OptionalTable(
    name: "snapshot",
    columns: """
      run INTEGER PRIMARY KEY REFERENCES run (number) ON DELETE CASCADE,
      sequence INTEGER NOT NULL, checksum BLOB NOT NULL, body BLOB NOT NULL
      """)

  static func replace(with body: [UInt8], at head: ChainHead, _ db: any Database) throws {
    guard let run = head.number, let checksum = checksum(body, after: head.hash) else { return }
    try table.create(db)
    try db.run("DELETE FROM snapshot WHERE run = ?", run)
    try db.run(
      "INSERT INTO snapshot (run, sequence, checksum, body) VALUES (?, ?, ?, ?)", run,
      head.sequence, checksum, body)
  }

  static func read(run: Int, _ db: any Database) throws -> StoredSnapshot? {
    guard try table.exists(db) else { return nil }
    return try db.first(
      """
      SELECT snapshot.sequence, event.hash, snapshot.checksum, snapshot.body FROM snapshot
      JOIN event ON event.run = snapshot.run AND event.sequence = snapshot.sequence
      WHERE snapshot.run = ?
      """, run
    ) { row -> StoredSnapshot? in
      let body: [UInt8] = row.bytes(3)
      guard checksum(body, after: row.bytes(1)) == row.bytes(2),
        let state = RunState(snapshot: body)
      else { return nil }
      return StoredSnapshot(sequence: try row.count(0), state: state)
    } ?? nil
  }

  private static func checksum(_ body: [UInt8], after event: [UInt8]) -> [UInt8]? {
    BuildID.own.map { HashChain.first([$0, event, SHA256.hash(body)]) }
  }
}
