import RunbookCore
import RunbookEngine

/// Copies a run from one state to another. The run becomes visible in the target only with the last
/// transaction; an interrupted copy starts over.
extension DatabaseStore {
  package func copy(
    _ run: String, to place: String, ownerIsGone: Bool
  ) async throws(JournalError) -> Bool {
    // The run was already copied away and continues there, so this copy is stale.
    if case .stopped(.copied(let there)) = try await summary(of: run).state {
      throw .copied(run: run, to: there)
    }
    let target = try await DatabaseStore.open(forWriting: true, at: place)
    // Every reader of the run sees this address, so leave out the password.
    let shown = PostgresAddress(place)?.shown ?? place
    // Take the run, so that no process drives it during the copy. A read-only state can't grant that, and is
    // copied anyway; but there an expired lease does not prove that the owner is gone.
    let taken: (any Journal, StoredRun)?
    do throws(JournalError) {
      let (journal, stored) = try await takeOver(run: run)
      taken = (journal, stored)
    } catch {
      switch error {
      case .notWritable, .misconfigured, .full, .away:
        let holder = try await thread.run { [backend] () throws(JournalError) in
          try backend.holder(of: run)
        }
        if let holder, !ownerIsGone {
          throw .owned(
            run: run, process: holder.process, isStopped: holder.isStopped, machine: holder.machine)
        }
        taken = nil
      default: throw error
      }
    }
    do throws(JournalError) {
      let last = taken?.1.facts.last { if case .backupsRemoved = $0.event { false } else { !$0.event.isAnnotation } }
      try await copyRows(run, to: target, place) { () async throws(JournalError) in
        // Hosts keep two copies of an open run apart, but have forgotten one that has ended.
        guard let last, last.event.isFinal else { return }
        try await taken?.0.append([JournalEntry(Fact(time: last.time, event: .runCopied(to: shown)))])
      }
      if let (journal, stored) = taken, last?.event.isFinal != true, last?.event.isCopyMark != true {
        try await leave(journal, stored, for: shown)
      }
    } catch {
      await taken?.0.release()
      throw error
    }
    await taken?.0.release()
    return taken != nil
  }

  /// Records in the journal that the run continues in `place`.
  private func leave(
    _ journal: any Journal, _ stored: StoredRun, for place: String
  ) async throws(JournalError) {
    let owner = stored.facts.reversed().lazy.compactMap { fact in
      if case .ownerTook(_, _, let name, _, let isStandby) = fact.event {
        (name: name, isStandby: isStandby)
      } else {
        nil
      }
    }.first
    let time = stored.facts.last?.time ?? Timestamp(milliseconds: 0)
    let took = Event.ownerTook(
      epoch: stored.epoch, process: 0, operator: owner?.name ?? "",
      isStandby: owner?.isStandby ?? false)
    try await journal.append(
      [took, .ownerLeft(.copied(to: place))].map { JournalEntry(Fact(time: time, event: $0)) })
  }

  /// A run that is marked as copied takes the mark along, so that only one of its copies can ever act.
  ///
  /// - Parameter giveUp: marks the source, just before the run becomes visible in the target.
  func copyRows(
    _ run: String, to target: DatabaseStore, _ place: String,
    giveUp: () async throws(JournalError) -> Void
  ) async throws(JournalError) {
    let number = try await read { db in try RunRows(of: run, db).number }
    let (source, start) = try await read { db in try RunRows(of: run, db).source() }
    // A run may be copied back to where it came from, if the history there is a prefix of this one.
    let left = try await target.read { db in try Self.departure(of: run, db) }
    let own = try await read { db in try Self.departure(of: run, db) }
    let isBack = try await read { db in
      try own == nil
        && left.map { try Self.event($0.sequence, of: number, db)?.hash == $0.hash } ?? false
    }
    // An earlier copy to this place was interrupted after it had marked the source.
    let isPartial = try await target.read { db in
      try RunRows.number(of: run, db).map { try RunRows.head($0, db) == nil } ?? false
    }
    let unmarked = isPartial && own?.place == PostgresAddress(place)?.shown ?? place ? own : nil
    let newNumber = try await target.write { db in
      if let there = try RunRows.number(of: run, db) {
        let head = try RunRows.head(there, db)
        guard head == nil || isBack && head?.hash == left?.head else {
          throw JournalError.other("\(PostgresAddress.shown(place)) already has a run \(run)")
        }
        try RunRemoval.remove(there, db)
      }
      return try SharedParts.insert(source, start: start, db)
    }
    for table in [CopiedTable.event, .output] {
      var last = 0
      while true {
        let page = try await read { [last] db in
          try CopiedRows(of: table, number, after: last, db)
        }
        guard let next = page.last else { break }
        try await target.write { db in try page.insert(newNumber, db) }
        last = next
      }
    }
    let rest = try await read { db in
      try [CopiedTable.summary, .head].map { try CopiedRows(of: $0, number, db) }
    }
    let locks = try await read { db in
      try db.all("SELECT name FROM held WHERE run = ?", number) { try $0.text(0) }
    }
    // An adopted runbook may have added receivers.
    let receivers = try await read { db in
      try db.all("SELECT receiver FROM told WHERE run = ?", number) { try $0.count(0) }.count
    }
    try await giveUp()
    try await target.write { db in
      try HeldLocks.apply(.locksTaken(locks), run: newNumber, db)
      for rows in rest { try rows.insert(newNumber, db) }
      if let unmarked {
        try db.run("DELETE FROM event WHERE run = ? AND sequence > ?", newNumber, unmarked.sequence)
        try db.run(
          "UPDATE head SET events = ?, hash = ? WHERE run = ?", unmarked.sequence, unmarked.hash, newNumber)
      }
      // Receivers start at the current event: the source state notifies them of earlier ones.
      try ReceiverRows.begin(run: newNumber, receivers: receivers, db)
    }
  }
}

extension DatabaseStore {
  /// For a run that was copied away: its last event before the copy, and its current head. Otherwise nil.
  static func departure(
    of run: String, _ db: any Database
  ) throws -> (sequence: Int, hash: [UInt8], head: [UInt8], place: String)? {
    guard let number = try RunRows.number(of: run, db), let head = try RunRows.head(number, db)
    else { return nil }
    let sequence: Int
    let place: String
    switch try event(head.events, of: number, db)?.event {
    // Skip the two events that the copy appended: `ownerTook` and `ownerLeft`.
    case .ownerLeft(.copied(let there))?: (sequence, place) = (head.events - 2, there)
    case .runCopied(let there)?: (sequence, place) = (head.events - 1, there)
    default: return nil
    }
    return try event(sequence, of: number, db).map { (sequence, $0.hash, head.hash, place) }
  }

  private static func event(
    _ sequence: Int, of run: Int, _ db: any Database
  ) throws -> (event: Event, hash: [UInt8])? {
    try db.first("SELECT body, hash FROM event WHERE run = ? AND sequence = ?", run, sequence) {
      (try EventCoding.decode($0.bytes(0)), $0.bytes(1))
    }
  }
}

extension Event {
  fileprivate var isCopyMark: Bool {
    if case .runCopied = self { true } else { false }
  }

  fileprivate var isFinal: Bool {
    if case .runEnded(let outcome, _) = self { outcome.isFinal } else { false }
  }
}

/// The columns to copy from a table. The run's number is not among them: it differs in each state.
private struct CopiedTable: Sendable {
  var name: String
  var columns: [String]
  /// The column to page by, for tables with many rows per run.
  var order: String?
  var page = 1

  static let event = CopiedTable(
    name: "event", columns: ["sequence", "time", "body", "output", "hash"], order: "sequence",
    page: 1000)
  static let output = CopiedTable(
    name: "output", columns: ["key", "stream", "generation", "offset", "length", "bytes"],
    order: "piece", page: 16)
  static let summary = CopiedTable(
    name: "summary",
    columns: [
      "runbook", "title", "operator", "machine", "hosts", "started", "ended", "outcome", "stopped",
    ])
  static let head = CopiedTable(name: "head", columns: ["epoch", "events", "hash"])
}

private struct CopiedRows: Sendable {
  let table: CopiedTable
  private let rows: [[SQLArgument?]]
  /// The number of the last row; nil where there is none.
  let last: Int?

  init(of table: CopiedTable, _ run: Int, after number: Int = 0, _ db: any Database) throws {
    self.table = table
    let columns = table.columns.joined(separator: ", ")
    var numbers: [Int] = []
    let read = { (row: Row) in
      let values = table.columns.indices.map { row.value(CInt($0)) }
      if table.order != nil { numbers.append(try row.int(CInt(values.count))) }
      return values
    }
    if let order = table.order {
      rows = try db.all(
        """
        SELECT \(columns), \(order) FROM \(table.name) WHERE run = ? AND \(order) > ?
        ORDER BY \(order) LIMIT \(table.page)
        """, run, number, read: read)
    } else {
      rows = try db.all("SELECT \(columns) FROM \(table.name) WHERE run = ?", run, read: read)
    }
    last = numbers.last
  }

  /// - Parameter run: the run's number in the target.
  func insert(_ run: Int, _ db: any Database) throws {
    let columns = ["run"] + table.columns
    let values = [String](repeating: "?", count: columns.count).joined(separator: ", ")
    // The rows may exist already: a transaction is retried if its acknowledgement was lost.
    let sql =
      "INSERT INTO \(table.name) (\(columns.joined(separator: ", "))) VALUES (\(values)) "
      + "ON CONFLICT DO NOTHING"
    for row in rows {
      try db.perform(sql, [SQLArgument.integer(run)] + row)
    }
  }
}

extension SQLArgument: SQLValue {
  var sql: SQLArgument { self }
}

extension Row {
  /// The column's value, whatever its type.
  fileprivate func value(_ index: CInt) -> SQLArgument? {
    if isNull(index) { return nil }
    if let number = cells.integer(index) { return .integer(number) }
    return cells.isText(index)
      ? .text(String(decoding: buffer(index), as: UTF8.self)) : .bytes(bytes(index))
  }
}
