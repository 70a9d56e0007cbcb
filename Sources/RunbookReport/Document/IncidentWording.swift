import RunbookCore

/// One entry of an `Incident` in words, for the report and the page.
struct IncidentWording {
  let state: RunState
  let words: ReportWords

  func text(_ entry: Incident.Entry) -> String {
    [subject(entry.rows), what(entry.rows), entry.first.comment ?? ""].filter { !$0.isEmpty }
      .joined(separator: words.colon + " ")
  }

  /// What was asked, found and printed, or what was corrected.
  func details(_ entry: Incident.Entry) -> [(label: String, text: String)] {
    let label: String = words("output", "sortie") + hostsOfOutput(entry)
    return entry.first.details(words) + (entry.output?.lines ?? []).map { (label, $0) }
  }

  /// `rollback failed 2 times, the check failed, by ada`
  func what(_ rows: [HistoryRow]) -> String {
    let person: String = rows[0].by.map { words("by ", "par ") + $0 } ?? ""
    return [outcome(rows), rows[0].note, person].filter { !$0.isEmpty }.joined(separator: ", ")
  }

  /// ` (db-1 and db-2; similar on db-3)`. The outputs of one entry may differ in numbers and in the host's name.
  private func hostsOfOutput(_ entry: Incident.Entry) -> String {
    guard entry.rows.count > 1, !entry.hostsWithOutput.isEmpty else { return "" }
    func names(_ hosts: [String]) -> String {
      words.list(state.inInventoryOrder(hosts) { $0 })
    }
    let same: Set<String> = Set(entry.hostsWithOutput)
    let others: [String] = entry.rows.compactMap(\.host).withoutRepeats.filter {
      !same.contains($0)
    }
    let similar: String =
      others.isEmpty ? "" : words("; similar on ", " ; semblable sur ") + names(others)
    return " (\(names(entry.hostsWithOutput))\(similar))"
  }

  /// `install “Install the package” on db-1 and db-2`
  private func subject(_ rows: [HistoryRow]) -> String {
    let step: String = rows[0].step.map { state.name(of: $0, words) } ?? ""
    return ReportPage.byItems(rows) { ($0.host, $0.items) }.map { alike in
      let items: [String] = alike.map(\.items).filter { !$0.isEmpty }.withoutRepeats.map(
        ItemText.label)
      let hosts: [String] = state.inInventoryOrder(alike, by: \.host).compactMap(
        \.task.target.label
      ).withoutRepeats
      let work: String = [step, words.list(items, most: 20)].filter { !$0.isEmpty }.joined(
        separator: " ")
      return [work, words.list(hosts, most: 30)].filter { !$0.isEmpty }.joined(
        separator: words(" on ", " sur "))
    }.joined(separator: "; ")
  }

  private func outcome(_ rows: [HistoryRow]) -> String {
    guard let state = rows[0].state, rows[0].kind != .event else { return "" }
    if state == .rolledBack { return words("undone", "défait") }
    let times: Int = ReportPage.grouped(rows, by: \.task).map(\.count).max() ?? 1
    let count: String = times > 1 ? " " + words.count(times, "time") : ""
    let undoing: String = rows[0].kind == .rollback ? words("rollback ", "retour arrière ") : ""
    // The note of a failure says that it is one.
    let word: String = state == .failed && (undoing + count).isEmpty ? "" : words.shown(state)
    return undoing + word + count
  }
}

extension RunState {
  /// `drain “Take out of the balancer”`
  func name(of step: StepPath, _ words: ReportWords) -> String {
    guard let title = index.step(step)?.title else { return step }
    return step + words(" “\(title)”", " « \(title) »")
  }
}
