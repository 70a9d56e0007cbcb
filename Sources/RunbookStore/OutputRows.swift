import RunbookCore
import RunbookEngine

/// Names one stream of one attempt in the file.
struct OutputName: Sendable {
  /// The run's number.
  var run: Int
  var key: AttemptKey
  var stream: OutputStream
}

/// The table `output`.
enum OutputRows {
  /// Stores the bytes of an `outputReceived` event, or the gap of an `outputSkipped`.
  static func insert(_ entry: JournalEntry, run: Int, _ db: any Database) throws {
    if case .outputReceived(let key, let stream, let generation, let offset, let length) =
      entry.fact.event, length > 0
    {
      // An event of length 0 only marks a new generation and needs no row.
      try insert(
        OutputName(run: run, key: key, stream: stream), generation: generation, offset: offset,
        length: length, bytes: entry.output, db)
    }
    if case .outputSkipped(let key, let stream, let generation, let offset, let length, _) =
      entry.fact.event
    {
      try insert(
        OutputName(run: run, key: key, stream: stream), generation: generation, offset: offset,
        length: length, bytes: nil, db)
    }
  }

  /// The bytes of a stream in order, gaps left out, at most `limit`.
  static func bytes(of name: OutputName, _ limit: Int, _ db: any Database) throws -> [UInt8] {
    var bytes: [UInt8] = []
    try db.forEach(
      """
      SELECT bytes FROM output WHERE run = ? AND key = ? AND stream = ? AND bytes IS NOT NULL
      ORDER BY generation, offset
      """, name.run, name.key, name.stream.rawValue
    ) {
      bytes.append(contentsOf: $0.buffer(0).prefix(limit - bytes.count))
      return bytes.count < limit
    }
    return bytes
  }

  /// The bytes that begin at exactly this offset.
  static func piece(
    of name: OutputName, generation: Int, offset: Int, _ db: any Database
  ) throws -> [UInt8]? {
    try db.first(
      """
      SELECT bytes FROM output
      WHERE run = ? AND key = ? AND stream = ? AND generation = ? AND offset = ?
      """, name.run, name.key, name.stream.rawValue, generation, offset
    ) { $0.bytes(0) }
  }

  private static func insert(
    _ name: OutputName, generation: Int, offset: Int, length: Int, bytes: [UInt8]?,
    _ db: any Database
  ) throws {
    try db.run(
      """
      INSERT INTO output (run, key, stream, generation, offset, length, bytes)
      VALUES (?, ?, ?, ?, ?, ?, ?)
      """, name.run, name.key, name.stream.rawValue, generation, offset, length, bytes)
  }
}

extension OutputRows {
  /// Pieces from `start` on, in order, gaps among them, until `limit` bytes are read.
  static func pieces(
    of name: OutputName, from start: OutputPosition, limit: Int, _ db: any Database
  ) throws -> [OutputPiece] {
    let first = try offsetOfPiece(at: start, of: name, db)
    var reader = PieceReader(position: start, room: limit)
    try db.forEach(
      """
      SELECT generation, offset, length, bytes FROM output
      WHERE run = ? AND key = ? AND stream = ? AND (generation, offset) >= (?, ?)
      ORDER BY generation, offset
      """, name.run, name.key, name.stream.rawValue, start.generation, first
    ) {
      try reader.take($0)
      return reader.room > 0
    }
    return reader.pieces
  }

  /// The start offset of the last piece at or before `position`; if there is none, `position.offset`.
  private static func offsetOfPiece(
    at position: OutputPosition, of name: OutputName, _ db: any Database
  ) throws -> Int {
    let found = try db.first(
      """
      SELECT max(offset) FROM output
      WHERE run = ? AND key = ? AND stream = ? AND generation = ? AND offset <= ?
      """, name.run, name.key, name.stream.rawValue, position.generation, position.offset
    ) { try $0.optional(0, $0.int) }
    return found.flatMap(\.self) ?? position.offset
  }
}

/// Turns ordered rows into output pieces.
private struct PieceReader {
  var position: OutputPosition
  /// Bytes that may still be read.
  var room: Int
  var pieces: [OutputPiece] = []

  mutating func take(_ row: Row) throws {
    let generation = try row.count(0)
    let offset = try row.count(1)
    let length = try row.count(2)
    if generation > position.generation {
      position = OutputPosition(generation: generation, offset: 0)
    }
    if offset > position.offset {
      append(.gap(length: offset - position.offset, at: position))
    }
    let known = position.offset - offset
    guard known < length else { return }
    if row.isNull(3) {
      append(.gap(length: length - known, at: position))
    } else {
      let bytes = [UInt8](row.buffer(3).dropFirst(known).prefix(room))
      room -= bytes.count
      append(.bytes(bytes, at: position))
    }
  }

  private mutating func append(_ piece: OutputPiece) {
    pieces.append(piece)
    position = piece.end
  }
}
