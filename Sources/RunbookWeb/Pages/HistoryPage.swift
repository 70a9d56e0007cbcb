import RunbookCore
import RunbookReport

/// What happened in a run, newest first.
enum HistoryPage {
  private static let mostRows: Int = 1000

  static func body(
    _ rows: [HistoryRow], _ view: RunView
  ) -> Markup {
    let (state, words, clock) = (view.state, view.words, view.context.clock)
    var day = ""
    let lines = rows.suffix(mostRows).reversed().map { row -> Markup in
      let date = String(clock.dateAndTime(row.time).prefix(10))
      let heading: Markup = date == day ? "" : "<tr><th colspan=\"5\">\(date)</th></tr>"
      day = date
      let by =
        (row.by.map { words("by ", "par ") + view.person($0) } ?? "")
        + (row.comment.map { words.colon + " " + $0 } ?? "")
      let undoing = row.kind == .rollback ? words("rollback", "retour arrière") : ""
      let details: [Markup] = row.details(words).map {
        "<br><span class=\"quiet\">\($0.label)</span> <samp>\($0.text)</samp>"
      }
      return """
        \(heading)<tr class="\(row.kind.rawValue)"><td class="time">\(clock.time(row.time))</td>\
        <td>\(row.state.map { Markup.sign($0, words) }) \(step(of: row, state))</td><td>\(row.task.target.label ?? "")</td>\
        <td>\([undoing, row.note, by].filter { !$0.isEmpty }.joined(separator: ", "))\(details)</td>\
        <td class="time">\(row.duration.map(DurationText.of) ?? "")</td></tr>
        """
    }
    let rest: Markup? =
      rows.count > mostRows
      ? """
      <p><code>\(Commands().history(state.runID))</code> \
      \(words("has all \(rows.count)", "a les \(rows.count) lignes"))</p>
      """ : nil
    let headings = [
      words("Time", "Heure"), words("Step", "Étape"), words("Host", "Hôte"),
      words("Event", "Événement"), words("Duration", "Durée"),
    ]
    return """
      \(RunHeader.markup(state, current: .history, words))\
      \(Markup.table(headings, lines, class: "stacked history"))\(rest)
      """
  }

  private static func step(of row: HistoryRow, _ state: RunState) -> Markup {
    guard let path = row.step else { return "" }
    let id = row.task
    let name = path + row.itemSuffix
    // A failed attempt keeps its page, also if a rewind has dropped its task.
    let attempt: AttemptState? = row.key.flatMap { state.attempts[$0] }
    guard attempt != nil || state.tasks[id]?.attempts.isEmpty == false else { return "\(name)" }
    let address = Markup.address(
      "run", state.runID, "output",
      query: [("task", (attempt?.task ?? id).description), ("attempt", attempt?.id ?? "")])
    return "<a href=\"\(address)\">\(name)</a>"
  }
}
