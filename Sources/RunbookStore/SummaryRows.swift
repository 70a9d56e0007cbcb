import RunbookCore
import RunbookEngine

/// Reads the table `summary`. A run with neither an outcome nor a stop reason reads as interrupted.
enum SummaryRows {
  static func newest(_ limit: Int, _ db: any Database) throws -> [RunSummary] {
    try db.all(columns + " ORDER BY summary.run DESC LIMIT ?", limit) {
      try summary($0)
    }
  }

  static func open(_ db: any Database) throws -> [RunSummary] {
    try db.all(columns + " WHERE summary.outcome IS NULL ORDER BY summary.run") { try summary($0) }
  }

  static func one(_ run: String, _ db: any Database) throws -> RunSummary? {
    try db.first(columns + " WHERE run.id = ?", run) { try summary($0) }
  }

  /// How many runs one statement reads.
  static let page: Int = 128

  /// By their numbers; without those that are gone.
  static func some(_ numbers: [Int], _ db: any Database) throws -> [Int: RunSummary] {
    var found: [Int: RunSummary] = [:]
    for start in stride(from: 0, to: numbers.count, by: page) {
      let some = numbers[start...].prefix(page)
      // SQLite keeps every statement that it has compiled, so there are only two lengths.
      let length = some.count <= 8 ? 8 : page
      let marks = [String](repeating: "?", count: length).joined(separator: ", ")
      let values: [Int] = Array(some) + repeatElement(numbers[start], count: length - some.count)
      try db.step(columns + " WHERE summary.run IN (\(marks))", values) { row in
        found[try row.int(15)] = try summary(row)
        return true
      }
    }
    return found
  }

  private static let columns = """
    SELECT run.id, summary.runbook, summary.title, summary.operator, summary.machine,
      summary.hosts, summary.started, summary.ended, summary.outcome, summary.stopped,
      head.events, event.time,
      CASE WHEN summary.outcome IS NOT NULL THEN event.body END,
      CASE WHEN summary.outcome IS NOT NULL THEN earlier.body END, run.description, summary.run
    FROM summary
    JOIN run ON run.number = summary.run
    JOIN head ON head.run = summary.run
    LEFT JOIN event ON event.run = summary.run AND event.sequence = head.events
    LEFT JOIN event earlier ON earlier.run = summary.run AND earlier.sequence = head.events - 1
    """

  private static func summary(_ row: Row) throws -> RunSummary {
    let id = try row.text(0)
    if row.isNull(11) { throw Damage(detail: ChainBreach.missing(try row.count(10)).detail(id)) }
    let state: RunSummary.State?
    do {
      state = try self.state(row, run: id)
    } catch EventCodingError.unknown {
      state = nil
    }
    var summary = RunSummary(
      id: id, runbook: try row.text(1), title: try row.optional(2, row.text),
      state: state ?? .interrupted,
      started: Timestamp(milliseconds: try row.int(6)),
      ended: try row.optional(7, row.int).map(Timestamp.init(milliseconds:)),
      lastEvent: Timestamp(milliseconds: try row.int(11)), operator: try row.text(3),
      machine: try row.text(4), hostCount: try row.count(5), eventCount: try row.count(10))
    summary.needsNewerVersion = state == nil
    if case .runStarted(let run)? = try? EventCoding.decode(buffer: row.buffer(14)) {
      (summary.listedName, summary.environment, summary.notStarted) = (run.listedName, run.environment, run.notStarted)
    }
    // Only `backupsRemoved` and a last `runCopied` may follow the run's `runEnded`.
    for column: CInt in [12, 13] where !row.isNull(column) {
      let event = try? EventCoding.decode(row.bytes(column))
      if case .runEnded(_, let hosts)? = event { summary.without = hosts }
      if case .backupsRemoved(_, let hosts)? = event { summary.without = hosts }
      guard case .runCopied(let place)? = event else { break }
      summary.copiedTo = summary.copiedTo ?? place
    }
    return summary
  }

  private static func state(
    _ row: Row, run: String
  ) throws -> RunSummary.State {
    if let name = try row.optional(8, row.text) {
      guard let outcome = RunOutcome(rawValue: name) else {
        throw Damage(detail: "run \(run): outcome \(name)")
      }
      return .ended(outcome)
    }
    guard !row.isNull(9) else { return .interrupted }
    guard case .ownerLeft(let reason) = try EventCoding.decode(row.bytes(9)) else {
      throw Damage(detail: "run \(run): why it stopped")
    }
    return .stopped(reason)
  }
}
