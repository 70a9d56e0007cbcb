import RunbookCore
import RunbookEngine
import RunbookSystem

/// The table `snapshot`: for each long run, its state after one of its events.
///
/// The checksum covers the bytes, that event's hash and the build that wrote them. So one comparison rules out a
/// snapshot that is corrupted, belongs to events that a failover lost, or comes from another version.
enum SnapshotRows {
  /// Fewer events are replayed in a few milliseconds.
  static let fewestEvents: Int = 2000

  /// The bytes in one row. The database makes two copies of a row while it writes it.
  private static let partSize: Int = 128 << 10

  static func replace(with body: [UInt8], at head: ChainHead, _ db: any Database) throws {
    guard let run = head.number, let checksum = checksum(body, after: head.hash) else { return }
    try db.run("DELETE FROM snapshot WHERE run = ?", run)
    for (part, start) in stride(from: 0, to: body.count, by: partSize).enumerated() {
      try db.run(
        "INSERT INTO snapshot (run, part, sequence, checksum, body) VALUES (?, ?, ?, ?, ?)", run,
        part, head.sequence, checksum, Array(body[start...].prefix(partSize)))
    }
  }

  static func read(run: Int, _ db: any Database) throws -> StoredSnapshot? {
    guard try db.hasTable("snapshot") else { return nil }
    let first: (sequence: Int, event: [UInt8], checksum: [UInt8], size: Int)? = try db.first(
      """
      SELECT snapshot.sequence, event.hash, snapshot.checksum,
        (SELECT count(*) FROM snapshot WHERE run = event.run)
      FROM snapshot JOIN event ON event.run = snapshot.run AND event.sequence = snapshot.sequence
      WHERE snapshot.run = ? AND part = 0
      """, run
    ) { (try $0.count(0), $0.bytes(1), $0.bytes(2), try $0.count(3) * partSize) }
    guard let first, first.size <= Limits.snapshotBytes else { return nil }
    var body: [UInt8] = []
    body.reserveCapacity(first.size)
    try db.forEach("SELECT body FROM snapshot WHERE run = ? ORDER BY part", run) { row in
      body += row.buffer(0).prefix(partSize)
      return true
    }
    guard checksum(body, after: first.event) == first.checksum else { return nil }
    return RunState(snapshot: body).map { StoredSnapshot(sequence: first.sequence, state: $0) }
  }

  private static func checksum(_ body: [UInt8], after event: [UInt8]) -> [UInt8]? {
    BuildID.own.map { HashChain.first([$0, event, SHA256.hash(body)]) }
  }
}
