import RunbookCore
import RunbookEngine
import RunbookSystem

/// Reads one run back from its tables.
struct RunRows {
  let id: String
  let number: Int
  private let db: any Database

  /// - Throws: `noSuchRun`.
  init(of id: String, _ db: any Database) throws {
    guard let number = try Self.number(of: id, db) else {
      throw JournalError.noSuchRun(id, suggestions: [])
    }
    (self.id, self.number, self.db) = (id, number, db)
  }

  static func number(of id: String, _ db: any Database) throws -> Int? {
    try db.first("SELECT number FROM run WHERE id = ?", id) { try $0.int(0) }
  }

  /// The source that the run was started with, and its stored hash.
  func source() throws -> (StoredSource, start: [UInt8]) {
    let (description, start) = try beginning()
    let source = try StoredSource(
      id: id, description: description, plan: SharedParts.bytes(.plan, of: number, db),
      sources: SharedParts.bytes(.sources, of: number, db), binding: SharedParts.bytes(.binding, of: number, db))
    return (source, start)
  }

  private func beginning() throws -> (description: [UInt8], start: [UInt8]) {
    let found = try db.first("SELECT description, start FROM run WHERE number = ?", number) { ($0.bytes(0), $0.bytes(1)) }
    guard let found else { throw Damage(detail: "no run \(number)") }
    return found
  }

  func description() throws -> RunDescription { try StoredSource.description(beginning().description, of: id) }

  /// The one that the run was started with.
  func binding() throws -> Binding {
    try StoredSource.decode(SharedParts.bytes(.binding, of: number, db), "binding", of: id)
  }

  func bindings() throws -> [Binding] {
    let events = try db.all(
      """
      SELECT body FROM event
      WHERE run = ? AND (substr(body, 1, 18) = CAST('{"event":"adopted"' AS BLOB)
        OR substr(body, 1, 25) = CAST('{"event":"placesResolved"' AS BLOB))
      ORDER BY sequence
      """, number
    ) { try EventCoding.decode($0.bytes(0)) }
    var bindings: [Binding] = [try binding()]
    for event in events {
      if case .adopted(let adoption) = event { bindings.append(adoption.binding) }
      if case .placesResolved(let hosts) = event { bindings[bindings.count - 1].place(hosts) }
    }
    return bindings
  }

  static func head(_ number: Int, _ db: any Database) throws -> StoredHead? {
    try db.first("SELECT epoch, events, hash FROM head WHERE run = ?", number) {
      StoredHead(epoch: try $0.count(0), events: try $0.count(1), hash: $0.bytes(2))
    }
  }

  /// Loads the whole run. The caller must own it, so that no events are appended meanwhile.
  func load() throws -> (StoredRun, ChainHead) {
    try checked {
      let (stored, start) = try source()
      var check = try ChainCheck(stored, start: start)
      var facts: [Fact] = []
      try forEachEvent(after: 0) { row in
        try check.take(row)
        facts.append(try row.fact())
        return true
      }
      let head = try Self.head(number, db)
      try check.end(at: head)
      return (
        StoredRun(source: try stored.decoded(), facts: facts, epoch: (head?.epoch ?? 0) + 1),
        ChainHead(number: number, sequence: check.sequence, hash: check.hash)
      )
    }
  }

  /// The facts after `sequence`, each checked against the hash of the one before.
  func facts(after sequence: Int, limit: Int) throws -> [StoredFact] {
    // The hash that the next event is chained to; nil if event `sequence` does not exist.
    let hash = try db.first(
      sequence == 0
        ? "SELECT start FROM run WHERE number = ? AND ? = 0"
        : "SELECT hash FROM event WHERE run = ? AND sequence = ?", number, sequence
    ) { $0.bytes(0) }
    guard let hash else { return [] }
    return try checked {
      var check = ChainCheck(sequence: sequence, hash: hash)
      var facts: [StoredFact] = []
      try forEachEvent(after: sequence) { row in
        guard facts.count < limit else { return false }
        try check.take(row)
        facts.append(StoredFact(sequence: row.sequence, fact: try row.fact()))
        return true
      }
      return facts
    }
  }

  /// Verifies the next thousand events and their output; also returns whether they were the last.
  ///
  /// - Throws: `ChainBreach`.
  func verify(after start: ChainCheck?) throws -> (ChainCheck, isLast: Bool) {
    var check: ChainCheck
    if let start {
      check = start
    } else {
      let (source, hash) = try source()
      check = try ChainCheck(source, start: hash)
    }
    let first = check.sequence
    var isLast = true
    try forEachEvent(after: first) { row in
      isLast = row.sequence - first <= 1000
      guard isLast else { return false }
      try check.take(row)
      try verifyOutput(of: row)
      return true
    }
    if isLast { try check.end(at: Self.head(number, db)) }
    return (check, isLast)
  }

  private func verifyOutput(of row: BorrowedEventRow) throws {
    guard let digest = row.output else { return }
    guard
      case .outputReceived(let key, let stream, let generation, let offset, _) = try row.fact()
        .event
    else { throw ChainBreach.event(row.sequence) }
    let name = OutputName(run: number, key: key, stream: stream)
    let bytes = try OutputRows.piece(of: name, generation: generation, offset: offset, db)
    guard let bytes, SHA256.hash(bytes).elementsEqual(digest) else {
      throw ChainBreach.output(event: row.sequence)
    }
  }

  private func checked<Success>(_ work: () throws -> Success) throws -> Success {
    do {
      return try work()
    } catch let breach as ChainBreach {
      throw Damage(detail: breach.detail(id))
    }
  }

  /// Events in order until `take` returns false.
  private func forEachEvent(
    after sequence: Int, _ take: (BorrowedEventRow) throws -> Bool
  ) throws {
    try db.forEach(
      """
      SELECT sequence, time, body, output, hash FROM event
      WHERE run = ? AND sequence > ? ORDER BY sequence
      """, number, sequence
    ) { row in
      try take(
        BorrowedEventRow(
          sequence: try row.count(0), time: try row.int(1), body: row.buffer(2),
          output: row.isNull(3) ? nil : row.buffer(3), hash: row.buffer(4)))
    }
  }
}

/// A row of `event`.
struct EventRow: Sendable {
  var sequence: Int
  var time: Int
  var body: [UInt8]
  /// SHA-256 of the output that belongs to the event.
  var output: [UInt8]?
  var hash: [UInt8]
}

/// An `EventRow` whose bytes still belong to the database; valid until the statement advances.
struct BorrowedEventRow {
  var sequence: Int
  var time: Int
  var body: UnsafeRawBufferPointer
  var output: UnsafeRawBufferPointer?
  var hash: UnsafeRawBufferPointer

  func fact() throws -> Fact {
    try EventCoding.fact(in: body, at: Timestamp(milliseconds: time))
  }
}

/// A row of `head`.
struct StoredHead: Sendable {
  var epoch: Int
  var events: Int
  var hash: [UInt8]
}
