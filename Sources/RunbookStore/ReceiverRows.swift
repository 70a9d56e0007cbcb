import RunbookCore
import RunbookEngine

/// The table `told`: the last event that each `notify` receiver of a run has been notified of.
enum ReceiverRows {
  /// Adds receivers at the run's current event; existing ones keep their position.
  static func begin(run: Int, receivers: Int, _ db: any Database) throws {
    for receiver in 0..<receivers {
      try db.run(
        """
        INSERT INTO told (run, receiver, event, until) SELECT run, CAST(? AS INTEGER), events, 0 FROM head
        WHERE run = ?
        ON CONFLICT (run, receiver) DO NOTHING
        """, receiver, run)
    }
  }

  /// Moves the receivers that are up to date past the next event, which needs no message.
  static func pass(after event: Int, run: Int, _ db: any Database) throws {
    try db.run("UPDATE told SET event = ? WHERE run = ? AND event = ?", event + 1, run, event)
  }

  static func behind(_ db: any Database) throws -> [ReceiverPosition] {
    // A run is shelved only when its receivers are up to date.
    let loose = try Shelves(db).exist ? "AND told.run IN (SELECT run FROM summary WHERE shelf = 0)" : ""
    return try db.all(
      """
      SELECT run.id, told.receiver, told.event, told.until, head.events FROM told
      JOIN run ON run.number = told.run JOIN head ON head.run = told.run
      WHERE told.event < head.events \(loose) ORDER BY told.run, told.receiver
      """
    ) { row in
      ReceiverPosition(
        run: try row.text(0), number: try row.count(1), event: try row.count(2),
        until: Timestamp(milliseconds: try row.int(3)), last: try row.count(4))
    }
  }

  static func move(
    _ receiver: ReceiverPosition, to next: ReceiverPosition, _ db: any Database
  ) throws -> Bool {
    try db.first(
      """
      UPDATE told SET event = ?, until = ?
      WHERE run = (SELECT number FROM run WHERE id = ?) AND receiver = ? AND event = ? AND until = ?
      RETURNING receiver
      """, next.event, next.until.milliseconds, receiver.run, receiver.number, receiver.event,
      receiver.until.milliseconds
    ) { _ in true } ?? false
  }
}
