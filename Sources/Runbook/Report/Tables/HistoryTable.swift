/// The history of a run as a table: what happened, when, where, for how long.
package enum HistoryTable {
  package static func lines(_ rows: [HistoryRow], clock: ClockText) -> [Line] {
    var table = TextTable(
      header: ["time", "step", "host", "state", "took", "attempt", "exit", ""],
      rightAligned: [4, 5, 6])
    var day: String?
    for row in rows {
      let date = String(clock.dateAndTime(row.time).prefix(10))
      if date != day, day != nil { table.add([Line(date, .quiet)]) }
      day = date
      table.add(cells(row, clock))
    }
    return table.lines
  }

  private static func cells(_ row: HistoryRow, _ clock: ClockText) -> [Line] {
    var state = Line()
    if let shown = row.state {
      state.append(shown.glyph)
      let undo = shown == .rolledBack ? "undone" : "rollback " + shown.word
      state.append(" " + (row.kind == .rollback ? undo : shown.word))
    }
    var note = Line(row.note)
    if let by = row.by { note.append((row.note.isEmpty ? "by " : ", by ") + by, .strong) }
    if let comment = row.comment { note.append(": " + Printable.text(comment)) }
    let batch = row.batch.isEmpty ? "" : "#" + row.batch.map(String.init).joined(separator: ".")
    let items = row.items.isEmpty ? "" : " " + ItemText.label(row.items)
    let step = Line((row.step ?? "") + batch + items)
    // Decisions and run events have no state, so their note starts in the first free column.
    if row.state == nil, row.duration == nil, row.attempt == nil, row.status == nil {
      let place = row.host.map { [step, Line($0)] } ?? (row.step == nil ? [] : [step])
      return [Line(clock.time(row.time), .quiet)] + place + [note]
    }
    return [
      Line(clock.time(row.time), .quiet), step, Line(row.host ?? ""), state,
      Line(row.duration.map(DurationText.of) ?? ""),
      Line(row.attempt.map(String.init) ?? ""), Line(row.status.map(String.init) ?? ""), note,
    ]
  }

  /// One object a line; the fields are described in `docs/json.md`.
  package static func json(_ row: HistoryRow, run: String) -> String {
    JSONWriter.text {
      $0.fields(
        ("run", run), ("time", row.time.rfc3339), ("kind", row.kind.rawValue), ("step", row.step),
        ("host", row.host), ("batch", row.batch.unlessEmpty), ("state", row.state?.rawValue),
        ("durationMilliseconds", row.duration), ("attempt", row.attempt),
        ("exitStatus", row.status),
        ("note", row.note.isEmpty ? nil : row.note), ("by", row.by),
        ("comment", row.comment), ("items", row.items.unlessEmpty))
    }
  }
}
