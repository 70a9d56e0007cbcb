import RunbookCore
import RunbookEngine

/// The table `shelf`, which makes the cost of a query independent of the history.
///
/// Runs that have ended are put on the shelf of their `RunKind`, which counts them, in batches and outside their own
/// transactions. A new owner takes a run off again. All other runs are *loose*, and a query reads each of those. In
/// a read-only state of an earlier version, all runs are loose.
struct Shelves {
  private struct Shelf {
    let number: Int
    let kind: RunKind
    let count: RunCount
    /// No run on it has a higher number.
    let newest: Int
  }

  /// Shelving takes a commit, so it waits for this many runs.
  fileprivate static let fewest: Int = 32
  private static let most: Int = 1000
  private static let planned: String = "planned"

  private let db: any Database
  let exist: Bool

  init(_ db: any Database) throws {
    self.db = db
    exist = try db.hasTable("shelf")
  }

  /// Newest first.
  func marks(_ query: RunQuery) throws -> [RunMark] {
    let before = try query.before.map { try RunRows(of: $0, db).number } ?? .max
    var found: [RunMark] = []
    let labels = try LabelRows(query.labels, db)
    try forEachLoose(before: before, and: labels?.unlabelled() ?? []) { number, run in
      if query.matches(run) {
        found.append(
          RunMark(number: number, started: run.started.milliseconds, events: run.eventCount))
      }
      return found.count < query.limit
    }
    func keepNewest() {
      found.sort { $0.number > $1.number }
      found.removeLast(max(0, found.count - query.limit))
    }
    let wanted = try all().filter {
      query.isWanted($0.kind) && $0.count.lastEvent >= query.activeSince ?? $0.count.lastEvent
    }
    for shelf in wanted.sorted(by: { $0.newest > $1.newest }) {
      if found.count >= query.limit {
        keepNewest()
        if found.last?.number ?? .max > shelf.newest { break }
      }
      found +=
        try labels?.marks(on: shelf.number, query, before: before)
        ?? marks(on: shelf, query, before: before)
    }
    keepNewest()
    return found
  }

  func census() throws -> [RunKind: RunCount] {
    var counts = Dictionary(try all().map { ($0.kind, $0.count) }, uniquingKeysWith: +)
    try forEachLoose(before: .max) { _, run in
      counts.merge([run.kind: RunCount(runs: 1, lastEvent: run.lastEvent)], uniquingKeysWith: +)
      return true
    }
    return counts
  }

  /// The loose runs that have ended, and whose receivers are up to date.
  func due(limit: Int, locks: Bool = false) throws -> [Int] {
    guard exist else { return [] }
    return try db.all(
      """
      SELECT run FROM summary WHERE shelf = 0 AND outcome IS NOT NULL AND (
        SELECT count(*) FROM told WHERE told.run = summary.run
        AND told.event < (SELECT events FROM head WHERE head.run = summary.run)) = 0
      LIMIT ?
      """ + (locks && db is PostgresDatabase ? " FOR NO KEY UPDATE SKIP LOCKED" : ""), limit
    ) { try $0.int(0) }
  }

  /// Shelves one batch, in the caller's transaction. Returns whether more runs may be due.
  func fill() throws -> Bool {
    if db is PostgresDatabase {
      let lock = "SELECT 1 WHERE pg_try_advisory_xact_lock(\(Schema.applicationID + 1))"
      if try db.first(lock, read: { _ in true }) == nil { return false }
    }
    let runs = try SummaryRows.some(try due(limit: Self.most, locks: true), db)
    let known = Dictionary(try all(evenEmpty: true).map { ($0.kind, $0.number) }) { $1 }
    for (kind, same) in Dictionary(grouping: runs, by: \.value.kind) {
      guard let outcome = kind.outcome else { continue }
      let (shelf, newest) = (try known[kind] ?? add(kind, outcome), same.map(\.key).max() ?? 0)
      try db.run(
        """
        UPDATE shelf SET runs = runs + ?, newest = CASE WHEN newest < ? THEN ? ELSE newest END
        WHERE number = ?
        """, same.count, newest, newest, shelf)
      for (run, _) in same { try db.run("UPDATE summary SET shelf = ? WHERE run = ?", shelf, run) }
    }
    return runs.count == Self.most
  }

  /// Makes a run loose, in the caller's transaction.
  static func takeOff(_ run: Int, _ db: any Database) throws {
    // This locks the row, so that no other machine shelves it between the next two statements.
    try db.run("UPDATE summary SET hosts = hosts WHERE run = ?", run)
    try db.run(
      "UPDATE shelf SET runs = runs - 1 WHERE number = (SELECT shelf FROM summary WHERE run = ?)",
      run)
    try db.run("UPDATE summary SET shelf = 0 WHERE run = ? AND shelf <> 0", run)
  }

  private func all(evenEmpty: Bool = false) throws -> [Shelf] {
    guard exist else { return [] }
    return try db.all(
      """
      SELECT number, runbook, name, environment, operator, not_started, outcome, runs, newest,
        (SELECT max(ended) FROM summary WHERE summary.shelf = shelf.number)
      FROM shelf WHERE runs >= ?
      """, evenEmpty ? 0 : 1
    ) { row in
      let record = try row.optional(5, row.text).map {
        NotStarted(
          NotStarted.Kind(rawValue: $0) ?? .refused, reason: "", isPlanned: $0 == Self.planned)
      }
      guard let outcome = RunOutcome(rawValue: try row.text(6)) else {
        throw Damage(detail: "the outcome of shelf \(try row.int(0))")
      }
      return try Shelf(
        number: row.int(0),
        kind: RunKind(
          runbook: row.text(1), identity: RunIdentity(row.text(2), in: row.optional(3, row.text)),
          operator: row.text(4), notStarted: record, outcome: outcome),
        count: RunCount(
          runs: row.count(7), lastEvent: Timestamp(milliseconds: row.optional(9, row.int) ?? 0)),
        newest: row.int(8))
    }
  }

  private func add(_ kind: RunKind, _ outcome: RunOutcome) throws -> Int {
    let number = try db.first(
      """
      INSERT INTO shelf (runbook, name, environment, operator, not_started, outcome, runs, newest)
      VALUES (?, ?, ?, ?, ?, ?, 0, 0) RETURNING number
      """, kind.runbook, kind.identity.name, kind.identity.environment, kind.operator,
      kind.notStarted.map { $0.isPlanned ? Self.planned : $0.kind.rawValue }, outcome.rawValue
    ) { try $0.int(0) }
    guard let number else { throw Damage(detail: "a shelf has no number") }
    return number
  }

  /// Each statement fits only one index, whatever the database's statistics say.
  private func marks(on shelf: Shelf, _ query: RunQuery, before: Int) throws -> [RunMark] {
    let columns =
      "SELECT run, started, (SELECT events FROM head WHERE head.run = summary.run) FROM summary"
    func mark(_ row: Row) throws -> RunMark {
      try RunMark(number: row.int(0), started: row.int(1), events: row.int(2))
    }
    if query.activeSince != nil || query.idleSince != nil {
      return try db.all(
        columns + " WHERE shelf = ? AND ended >= ? AND ended <= ?", shelf.number,
        query.activeSince?.milliseconds ?? .min, query.idleSince?.milliseconds ?? .max, read: mark
      ).filter { $0.number < before }
    }
    return try db.all(
      columns + " WHERE shelf >= ? AND (shelf, run) < (?, ?) ORDER BY shelf DESC, run DESC LIMIT ?",
      shelf.number, shelf.number, before, query.limit, read: mark)
  }

  /// Newest first, until `take` returns false.
  private func forEachLoose(before: Int, and others: [Int] = [], _ take: (Int, RunSummary) -> Bool)
    throws
  {
    let numbers = try db.all("SELECT run FROM summary" + (exist ? " WHERE shelf = 0" : "")) {
      try $0.int(0)
    }
    var rest = (numbers + others).filter { $0 < before }.sorted(by: >)[...]
    while !rest.isEmpty {
      let page = Array(rest.prefix(SummaryRows.page))
      let runs = try SummaryRows.some(page, db)
      for number in page {
        if let run = runs[number], !take(number, run) { return }
      }
      rest = rest.dropFirst(page.count)
    }
  }
}

extension DatabaseStore {
  package func marks(_ query: RunQuery) async throws(JournalError) -> [RunMark] {
    if !query.labels.isEmpty { await label(batches: .max) }
    return try await read { db in try Shelves(db).marks(query) }
  }

  package func census() async throws(JournalError) -> [RunKind: RunCount] {
    try await read { db in try Shelves(db).census() }
  }

  /// Best effort: loose runs only make queries slower.
  package func shelve() async { await shelve(atLeast: Shelves.fewest) }

  func shelve(atLeast fewest: Int) async {
    var isDue = try? await read { db in try Shelves(db).due(limit: fewest).count == fewest }
    while isDue == true { isDue = try? await write { db in try Shelves(db).fill() } }
    // A run must not wait for a long history to be labelled.
    await label(batches: 1)
  }
}
