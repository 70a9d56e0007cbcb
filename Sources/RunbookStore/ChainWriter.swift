import RunbookCore
import RunbookEngine
import RunbookSystem

/// The data that a new run's first commit writes in addition to its events.
struct Beginning: Sendable {
  var source: StoredSource
  var hosts: Int
  /// The number of `notify` receivers.
  var receivers: Int
}

/// Makes the rows of an owner's next commit: encoded, numbered, chained to the ones before.
struct ChainWriter: Sendable {
  let run: String
  let epoch: Int
  private(set) var head: ChainHead
  var beginning: Beginning?
  /// True until this owner's first commit, which raises the run's epoch.
  var isFirst = true
  /// The last minute's commits, oldest first. Kept only if the database may lose commits.
  private var lately: [Batch] = []

  init(run: String, epoch: Int, head: ChainHead, beginning: Beginning?) {
    self.run = run
    self.epoch = epoch
    self.head = head
    self.beginning = beginning
  }

  /// - Precondition: an owner's first entries include `ownerTook` with its epoch. Only `outputReceived`
  ///   entries carry bytes, exactly `length` of them.
  func batch(_ entries: [JournalEntry]) -> Batch {
    var rows: [Batch.NewRow] = []
    rows.reserveCapacity(entries.count)
    var hash = head.hash
    for (index, entry) in entries.enumerated() {
      check(entry)
      let body = EventCoding.encode(entry.fact.event, entry.fact.adjustments)
      let digest = entry.output.isEmpty ? nil : SHA256.hash(entry.output)
      let sequence = head.sequence + index + 1
      let time = entry.fact.time.milliseconds
      hash = HashChain.next(
        after: hash, sequence: sequence, time: time, event: body, outputDigest: digest)
      let row = EventRow(sequence: sequence, time: time, body: body, output: digest, hash: hash)
      rows.append(Batch.NewRow(row: row, entry: entry))
    }
    return Batch(
      run: run, epoch: epoch, isFirst: isFirst, head: head, beginning: beginning, rows: rows,
      before: lately)
  }

  /// - Parameter mayBeLost: a failover to a replica may lose the newest commits. If true, the last minute's
  ///   commits (up to 16 MiB) are kept so that they can be written again.
  mutating func wrote(_ batch: Batch, _ newHead: ChainHead, mayBeLost: Bool) {
    head = newHead
    beginning = nil
    isFirst = false
    guard mayBeLost else { return }
    var batch = batch
    batch.before = []
    lately.append(batch)
    let now = batch.time
    var room = 16 << 20
    let first = lately.lastIndex { batch in
      room -= batch.size
      return room < 0 || batch.time < now - 60_000
    }
    if let first { lately.removeSubrange(...first) }
  }

  /// The last commit, for writing again after a failover; nil if none is kept.
  var last: Batch? {
    var last = lately.last
    last?.before = lately.dropLast()
    return last
  }

  private func check(_ entry: JournalEntry) {
    if case .outputReceived(_, _, _, _, let length) = entry.fact.event {
      precondition(entry.output.count == length, "\(entry.fact.event) with other bytes")
    } else {
      precondition(entry.output.isEmpty, "\(entry.fact.event) with bytes")
    }
    if case .ownerTook(let taken, _, _, _, _) = entry.fact.event {
      precondition(taken == epoch, "\(entry.fact.event) by the owner of epoch \(epoch)")
    }
  }
}

/// The rows of one commit.
struct Batch: Sendable {
  struct NewRow: Sendable {
    var row: EventRow
    var entry: JournalEntry
  }
  var run: String
  var epoch: Int
  var isFirst: Bool
  var head: ChainHead
  var beginning: Beginning?
  var rows: [NewRow]

  /// This owner's recent commits, oldest first.
  var before: [Batch]

  var time: Int { rows.last?.row.time ?? 0 }
  var size: Int { rows.reduce(0) { $0 + $1.row.body.count + $1.entry.output.count + 200 } }

  /// Inserts everything; the transaction around it commits or rolls back.
  ///
  /// - Returns: the head after it.
  func insert(_ db: any Database, as owner: any Ownership) throws -> ChainHead {
    guard let last = rows.last?.row else { return head }
    let known = try head.number.flatMap { try RunRows.head($0, db) == nil ? nil : $0 }
    let number = try known ?? RunRows.number(of: run, db) ?? (before + [self])[0].begin(db)
    guard try owner.assert(number, db) else {
      throw JournalError.superseded(run: run, epoch: epoch)
    }
    guard let stored = try RunRows.head(number, db) else {
      throw Damage(detail: "run \(run): head")
    }
    let after = ChainHead(number: number, sequence: last.sequence, hash: last.hash)
    // A retry: the batch was committed, but the acknowledgement was lost.
    if stored.epoch == epoch, stored.events == after.sequence, stored.hash == after.hash {
      return after
    }
    // First rewrite any earlier batches that the database has lost.
    guard let next = (before + [self]).lastIndex(where: { $0.follows(stored) }) else {
      throw JournalError.superseded(run: run, epoch: epoch)
    }
    for batch in (before + [self])[next...] { try batch.write(number, db) }
    return after
  }

  /// Whether this batch continues directly from the stored head.
  private func follows(_ stored: StoredHead) -> Bool {
    stored.epoch == (isFirst ? epoch - 1 : epoch) && stored.events == head.sequence
      && stored.hash == head.hash
  }

  private func write(_ number: Int, _ db: any Database) throws {
    for new in rows {
      try insert(new.row, number: number, db)
      try OutputRows.insert(new.entry, run: number, db)
      if let request = new.entry.request {
        try RequestRows.take(request, run: number, sequence: new.row.sequence, db)
      }
      try Projection.apply(new.entry.fact, run: number, db)
      try HeldLocks.apply(new.entry.fact.event, run: number, db)
      if case .adopted(let adoption) = new.entry.fact.event {
        try ReceiverRows.begin(run: number, receivers: adoption.plan.receivers?.count ?? 0, db)
      }
    }
    if isFirst { try RequestRows.refuseAll(run: number, db) }
    guard let last = rows.last?.row else { return }
    try db.run(
      "UPDATE head SET epoch = ?, events = ?, hash = ? WHERE run = ?",
      epoch, last.sequence, last.hash, number)
  }

  private func insert(_ row: EventRow, number: Int, _ db: any Database) throws {
    try db.run(
      "INSERT INTO event (run, sequence, time, body, output, hash) VALUES (?, ?, ?, ?, ?, ?)",
      number, row.sequence, row.time, row.body, row.output, row.hash)
  }

  /// Creates the run's rows, in the transaction of its first event.
  private func begin(_ db: any Database) throws -> Int {
    guard let beginning else { throw Damage(detail: "run \(run) is gone") }
    let source = beginning.source
    let start = source.start
    let number = try SharedParts.insert(source, start: start, db)
    try db.run(
      "INSERT INTO head (run, epoch, events, hash) VALUES (?, ?, 0, ?)",
      number, epoch - 1, start)
    try Projection.begin(run: number, hosts: beginning.hosts, db)
    try ReceiverRows.begin(run: number, receivers: beginning.receivers, db)
    return number
  }
}
