import RunbookCore
import RunbookEngine
import RunbookSystem

/// The table `label`, which finds the shelved runs that have a host or an input without reading the others.
///
/// A run's labels hold for the end that its summary's `labelled` names. So a run that ends again loses them, also under
/// an owner of an earlier release, which knows nothing of this table. A query reads each run that has none.
struct LabelRows {
  /// What was read of a run, to be stored in a later transaction.
  fileprivate struct Labelled: Sendable {
    let run: Int
    let shelf: Int
    let ended: Int
    /// Nil if the run can't be read.
    let digests: Set<Int>?
  }

  /// The condition of the index `summary_unlabelled`. In this form, PostgreSQL expects few rows and uses that index.
  private static let isUnlabelled: String =
    "CASE WHEN shelf <> 0 AND labelled <> ended THEN 1 ELSE 0 END = 1"
  fileprivate static let batch: Int = 128

  private let db: any Database
  /// The rarest first.
  private let digests: [Int]

  /// Nil if there is nothing to look up, or if the state is a read-only one of an earlier version.
  init?(_ labels: [RunLabel], _ db: any Database) throws {
    guard !labels.isEmpty, try db.hasTable("label") else { return nil }
    var counted: [(digest: Int, runs: Int)] = labels.map { (Self.digest($0), 0) }
    for position in counted.indices where counted.count > 1 {
      counted[position].runs = try db.all(
        "SELECT run FROM label WHERE digest = ? ORDER BY shelf, run LIMIT 1000",
        counted[position].digest
      ) { _ in true }.count
    }
    self.db = db
    digests = counted.sorted { $0.runs < $1.runs }.map(\.digest)
  }

  /// The shelved runs that `marks` knows nothing about.
  func unlabelled() throws -> [Int] {
    try db.all("SELECT run FROM summary WHERE " + Self.isUnlabelled) { try $0.int(0) }
  }

  /// The newest runs on a shelf that have all the labels.
  func marks(on shelf: Int, _ query: RunQuery, before: Int) throws -> [RunMark] {
    let other: String = """
       AND (SELECT count(*) FROM label other
        WHERE other.digest = ? AND other.shelf = label.shelf AND other.run = label.run) > 0
      """
    let sql: String = """
      SELECT run, (SELECT started FROM summary WHERE summary.run = label.run),
        (SELECT events FROM head WHERE head.run = label.run)
      FROM label WHERE digest = ? AND shelf >= ? AND (shelf, run) < (?, ?)
      AND (SELECT CASE WHEN summary.shelf = label.shelf AND labelled = ended THEN ended END
        FROM summary WHERE summary.run = label.run) BETWEEN ? AND ?
      \(String(repeating: other, count: digests.count - 1))
      ORDER BY shelf DESC, run DESC LIMIT ?
      """
    var values: [Int] = [digests[0], shelf, shelf, before]
    values += [query.activeSince?.milliseconds ?? .min, query.idleSince?.milliseconds ?? .max]
    values += digests.dropFirst()
    values.append(query.limit)
    var marks: [RunMark] = []
    try db.step(sql, values) { row in
      marks.append(try RunMark(number: row.int(0), started: row.int(1), events: row.int(2)))
      return true
    }
    return marks
  }

  /// The next batch of runs that need labels, newest first.
  fileprivate static func read(before: Int, _ db: any Database) throws -> [Labelled] {
    guard try db.hasTable("label") else { return [] }
    let due: [(run: Int, shelf: Int, ended: Int, id: String)] = try db.all(
      """
      SELECT run, shelf, ended, (SELECT id FROM run WHERE run.number = summary.run) FROM summary
      WHERE \(isUnlabelled) AND run < ? ORDER BY run DESC LIMIT \(batch)
      """, before
    ) { (try $0.int(0), try $0.int(1), try $0.int(2), try $0.text(3)) }
    return due.map { run in
      let bindings: [Binding]? = try? RunRows(of: run.id, db).bindings()
      return Labelled(
        run: run.run, shelf: run.shelf, ended: run.ended,
        digests: bindings.map { Set(RunLabel.all(of: $0).map(digest)) })
    }
  }

  /// Skips the runs that have changed since they were read, or that another process has labelled.
  fileprivate static func write(_ runs: [Labelled], _ db: any Database) throws {
    for run in runs {
      guard let digests = run.digests else { continue }
      let updated: [Int] = try db.all(
        """
        UPDATE summary SET labelled = ended
        WHERE run = ? AND shelf + 0 = ? AND ended = ? AND labelled <> ended RETURNING run
        """, run.run, run.shelf, run.ended
      ) { try $0.int(0) }
      if updated.isEmpty { continue }
      try db.run("DELETE FROM label WHERE run = ?", run.run)
      for digest in digests {
        try db.run(
          "INSERT INTO label (digest, shelf, run) VALUES (?, ?, ?)", digest, run.shelf, run.run)
      }
    }
  }

  /// Seven bytes are enough, since a collision only costs reading a run.
  private static func digest(_ label: RunLabel) -> Int {
    SHA256.hash(Array(label.text.utf8)).prefix(7).reduce(0) { $0 << 8 | Int($1) }
  }
}

extension DatabaseStore {
  /// Best effort: runs without labels only make queries slower. The slow part, reading them, blocks no writer.
  func label(batches: Int) async {
    var before: Int = .max
    for _ in 0..<batches {
      guard let runs = try? await read({ [before] in try LabelRows.read(before: before, $0) }),
        let last = runs.last
      else { return }
      if runs.contains(where: { $0.digests != nil }) {
        guard (try? await write { try LabelRows.write(runs, $0) }) != nil else { return }
      }
      if runs.count < LabelRows.batch { return }
      before = last.run
    }
  }
}
