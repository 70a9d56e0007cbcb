import RunbookCore

/// The history of a run as a table: what happened, when, where, for how long.
///
/// A long history is laid out in parts, so that it can be printed while it is read. A later part widens a column
/// if it has to, and then repeats the header.
package struct HistoryTable {
  private static let header: [String] = [
    "time", "step", "host", "state", "took", "attempt", "exit", "",
  ]

  private var table: TextTable = TextTable(header: header, rightAligned: [4, 5, 6])
  private let clock: ClockText
  private var lastHeader: Line?
  private var lastTime: Timestamp?

  package init(clock: ClockText) { self.clock = clock }

  /// Leaves room for the steps and hosts of later parts.
  package mutating func expect(steps: [StepPath], hosts: [String]) {
    let widest: [Line] = [steps, hosts].map { names in
      names.map { Line($0) }.max { $0.width < $1.width } ?? Line()
    }
    table.add([Line()] + widest + [Line()])
  }

  /// The lines of the next part.
  package mutating func lines(_ rows: [HistoryRow]) -> [Line] {
    for row in Self.samples(of: rows) { table.add(Self.cells(row, clock)) }
    table.keepOnlyWidths()
    let layout: ([Line]) -> Line = table.layout
    let header: Line = layout(Self.header.map { Line($0, .quiet) })
    var lines: [Line] = header == lastHeader ? [] : [header]
    lastHeader = header
    for row in rows {
      if let lastTime, !clock.isSameDay(row.time, lastTime) {
        lines.append(layout([Line(String(clock.dateAndTime(row.time).prefix(10)), .quiet)]))
      }
      lastTime = row.time
      lines.append(layout(Self.cells(row, clock)))
      if row.found.isEmpty, row.changes.isEmpty { continue }
      for (label, text) in row.details(ReportWords(.en)) {
        var detail: Line = Line("  \(label)  ", .quiet)
        detail.append(text)
        lines.append(layout([Line(), detail]))
      }
    }
    return lines
  }

  /// Rows that need the same columns as all of them: those that bring a new step, host or result.
  private static func samples(of rows: [HistoryRow]) -> [HistoryRow] {
    struct Place: Hashable {
      var step: StepPath?
      var batch: [Int]
      var items: [String]
    }
    struct Ending: Hashable {
      var state: ShownState?
      var isRollback: Bool
      var isUnchanged: Bool
      var durationWidth: Int?
      var attempt: Int?
      var status: Int?
    }
    var places: Set<Place> = []
    var hosts: Set<String?> = []
    var endings: Set<Ending> = []
    return rows.filter { row in
      guard row.state != nil else { return true }
      let place = Place(step: row.step, batch: row.batch, items: row.items)
      let ending = Ending(
        state: row.state, isRollback: row.kind == .rollback, isUnchanged: row.isUnchanged,
        durationWidth: row.duration.map { DurationText.of($0).utf8.count }, attempt: row.attempt,
        status: row.status)
      let isNewPlace = places.insert(place).inserted
      let isNewHost = hosts.insert(row.task.target.label).inserted
      return endings.insert(ending).inserted || isNewPlace || isNewHost
    }
  }

  private static func cells(_ row: HistoryRow, _ clock: ClockText) -> [Line] {
    var state = Line()
    if row.isUnchanged {
      state.append(ShownState.satisfied.glyph)
      state.append(" unchanged")
    } else if let shown = row.state {
      state.append(shown.glyph)
      let undo = shown == .rolledBack ? "undone" : "rollback " + shown.word
      state.append(" " + (row.kind == .rollback ? undo : shown.word))
    }
    var note = Line(row.note)
    if let by = row.by { note.append((row.note.isEmpty ? "by " : ", by ") + by, .strong) }
    if let comment = row.comment { note.append(": " + Printable.text(comment)) }
    let batch = row.batch.isEmpty ? "" : "#" + row.batch.map(String.init).joined(separator: ".")
    let step = Line((row.step ?? "") + batch + row.itemSuffix)
    // Decisions and run events have no state, so their note starts in the first free column.
    if row.state == nil, row.duration == nil, row.attempt == nil, row.status == nil {
      let place = row.task.target.label.map { [step, Line($0)] } ?? (row.step == nil ? [] : [step])
      return [Line(clock.time(row.time), .quiet)] + place + [note]
    }
    return [
      Line(clock.time(row.time), .quiet), step, Line(row.task.target.label ?? ""), state,
      Line(row.duration.map(DurationText.of) ?? ""),
      Line(row.attempt.map(String.init) ?? ""), Line(row.status.map(String.init) ?? ""), note,
    ]
  }
}
