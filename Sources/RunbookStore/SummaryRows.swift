import RunbookCore
import RunbookEngine

/// Reads the table `summary`. A run with neither an outcome nor a stop reason reads as interrupted.
enum SummaryRows {
  static func newest(_ limit: Int, _ db: any Database) throws -> [RunSummary] {
    try read(" ORDER BY summary.run DESC LIMIT ?", [limit], db).map(\.summary)
  }

  static func open(_ db: any Database) throws -> [RunSummary] {
    try read(" WHERE summary.outcome IS NULL ORDER BY summary.run", [], db).map(\.summary)
  }

  static func one(_ run: String, _ db: any Database) throws -> RunSummary? {
    try read(" WHERE run.id = ?", [run], db).first?.summary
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
      for (number, summary) in try read(" WHERE summary.run IN (\(marks))", values, db) {
        found[number] = summary
      }
    }
    return found
  }

  private static func read(_ condition: String, _ values: [(any SQLValue)?], _ db: any Database)
    throws -> [(number: Int, summary: RunSummary)]
  {
    var found: [(number: Int, summary: RunSummary)] = []
    var annotated: [Int] = []
    try db.step(columns + condition, values) { row in
      let ends: [CInt] = [16, 13]
      if ends.contains(where: { row.buffer($0).starts(with: Annotation.storedPrefix) }) {
        annotated.append(found.count)
      }
      found.append((try row.int(15), try summary(row)))
      return true
    }
    for index in annotated {
      let number: Int = found[index].number
      try lookPastAnnotations(&found[index].summary, number, db)
    }
    return found
  }

  private static func lookPastAnnotations(_ summary: inout RunSummary, _ run: Int, _ db: any Database)
    throws
  {
    let last: [(sequence: Int, body: [UInt8])] = try db.all(
      """
      SELECT sequence, body FROM event WHERE run = ? AND \(beginning(of: "body")) <> ?
      ORDER BY sequence DESC LIMIT 2
      """, run, Annotation.storedPrefix
    ) { (try $0.count(0), $0.bytes(1)) }
    summary.trailingAnnotations = summary.eventCount - (last.first?.sequence ?? 0)
    if summary.ended != nil { take(last.map(\.body), into: &summary) }
  }

  private static func beginning(of body: String) -> String {
    "substr(\(body), 1, \(Annotation.storedPrefix.count))"
  }

  /// Apart from annotations, only `backupsRemoved` and a last `runCopied` may follow the run's `runEnded`.
  ///
  /// - Parameter last: the last two events of a run that has ended, newest first.
  private static func take(_ last: [[UInt8]], into summary: inout RunSummary) {
    for body in last {
      let event = try? EventCoding.decode(body)
      if case .runEnded(_, let hosts)? = event { summary.without = hosts }
      if case .backupsRemoved(_, let hosts)? = event { summary.without = hosts }
      guard case .runCopied(let place)? = event else { break }
      summary.copiedTo = summary.copiedTo ?? place
    }
  }

  private static let columns = """
    SELECT run.id, summary.runbook, summary.title, summary.operator, summary.machine,
      summary.hosts, summary.started, summary.ended, summary.outcome, summary.stopped,
      head.events, event.time,
      CASE WHEN summary.outcome IS NOT NULL THEN event.body END,
      CASE WHEN summary.outcome IS NOT NULL THEN earlier.body END, run.description, summary.run,
      \(beginning(of: "event.body"))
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
    let last: [CInt] = [12, 13]
    take(last.filter { !row.isNull($0) }.map(row.bytes), into: &summary)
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
