import RunbookCore

/// A row of history as `history --json` and the API describe it; `docs/json.md` has the fields.
package struct HistoryRecord: JSONRecord {
  private let run: String
  private let time: String
  private let kind: String
  private let step: StepPath?
  private let host: String?
  private let delegate: String?
  private let batch: [Int]?
  private let state: String?
  private let durationMilliseconds: Int?
  private let attempt: Int?
  private let exitStatus: Int?
  private let note: String?
  private let by: String?
  private let comment: String?
  private let items: [String]?
  private let isUnchanged: Bool?
  private let check: String?
  private let found: [String]?
  private let changes: [HistoryRow.Change]?

  package init(_ row: HistoryRow, run: String) {
    (self.run, time, kind) = (run, row.time.rfc3339, row.kind.rawValue)
    (step, host, delegate, batch) = (row.step, row.host, row.delegate, row.batch.unlessEmpty)
    state = (row.state == .unwatched ? .running : row.state)?.rawValue
    (durationMilliseconds, attempt, exitStatus) = (row.duration, row.attempt, row.status)
    (note, by, comment) = (row.note.isEmpty ? nil : row.note, row.by, row.comment)
    (items, isUnchanged) = (row.items.unlessEmpty, row.isUnchanged ? true : nil)
    (check, found, changes) = (row.check, row.found.unlessEmpty, row.changes.unlessEmpty)
  }
}
