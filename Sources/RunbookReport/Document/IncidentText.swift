import RunbookCore

/// The entries of an `Incident`, as items of a report. Wherever a list is cut, it says so.
struct IncidentText {
  let document: RunDocument
  let words: ReportWords
  let time: (Timestamp) -> String

  private static let mostEntries: Int = 300
  private static let mostDetails: Int = 40

  /// What people have decided or said.
  func decisions(_ incident: Incident) -> [ReportBlock.Item] {
    items(incident.entries.filter { $0.first.kind == .decision || $0.first.comment != nil })
  }

  /// Empty if the sections before it have said everything: nothing has gone wrong, or the run has simply failed.
  func timeline(_ incident: Incident) -> [ReportBlock.Item] {
    let rows: [HistoryRow] = incident.entries.flatMap(\.rows)
    let failures: Int = rows.count { $0.state == .failed && $0.kind == .attempt }
    let isPlain: Bool =
      document.owners == 1 && document.outcome == .failed
      && failures <= document.situation.failures.count
      && !rows.contains { $0.kind == .rollback }
    return document.isTroubled && !isPlain ? items(incident.entries) : []
  }

  /// What was asked, found and printed, or what was corrected.
  func details(_ entry: Incident.Entry) -> [ReportBlock.Item] {
    let host: String = hostsOfOutput(entry)
    let output = (entry.output?.lines ?? []).map {
      (label: words("output", "sortie") + host, text: $0)
    }
    let all = entry.first.details(words) + output
    return all.prefix(Self.mostDetails).map {
      ReportBlock.Item(name: $0.label, value: $0.text, isCode: true)
    }
      + rest(all.count - Self.mostDetails)
  }

  /// ` (db-1 and db-2; similar on db-3)`. The outputs of one entry may differ in numbers and in the host's name.
  private func hostsOfOutput(_ entry: Incident.Entry) -> String {
    guard entry.rows.count > 1, !entry.hostsWithOutput.isEmpty else { return "" }
    func names(_ hosts: [String]) -> String {
      words.list(document.state.inInventoryOrder(hosts) { $0 })
    }
    let same: Set<String> = Set(entry.hostsWithOutput)
    let others: [String] = entry.rows.compactMap(\.host).withoutRepeats.filter {
      !same.contains($0)
    }
    let similar: String =
      others.isEmpty ? "" : words("; similar on ", " ; semblable sur ") + names(others)
    return " (\(names(entry.hostsWithOutput))\(similar))"
  }

  /// Says how many items are left out, and which command has them.
  func rest(_ count: Int) -> [ReportBlock.Item] {
    guard count > 0 else { return [] }
    let command: String = Commands().history(document.description.id)
    return [
      ReportBlock.Item(
        name: words("and \(count) more", "et \(count) autres"), value: command, isCode: true)
    ]
  }

  /// `rollback failed 2 times, the check failed, by ada`
  func what(_ rows: [HistoryRow]) -> String {
    let person: String = rows[0].by.map { words("by ", "par ") + $0 } ?? ""
    return [outcome(rows), rows[0].note, person].filter { !$0.isEmpty }.joined(separator: ", ")
  }

  private func items(_ entries: [Incident.Entry]) -> [ReportBlock.Item] {
    entries.prefix(Self.mostEntries).map { entry in
      let parts: [String] = [
        (entry.isFailure ? "❌ " : "") + subject(entry.rows), what(entry.rows),
        entry.first.comment ?? "",
      ]
      let text: String = parts.filter { !$0.isEmpty }.joined(separator: words.colon + " ")
      return ReportBlock.Item(name: time(entry.first.time), value: text, details: details(entry))
    } + rest(entries.count - Self.mostEntries)
  }

  /// `install “Install the package” on db-1 and db-2`
  private func subject(_ rows: [HistoryRow]) -> String {
    let step: String = rows[0].step.map { document.name(of: $0, words) } ?? ""
    return ReportPage.byItems(rows) { ($0.host, $0.items) }.map { alike in
      let items: [String] = alike.map(\.items).filter { !$0.isEmpty }.withoutRepeats.map(
        ItemText.label)
      let hosts: [String] = document.state.inInventoryOrder(alike.compactMap(\.host).withoutRepeats)
      { $0 }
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

extension HistoryRow {
  /// Its step is empty if the row is about a host or the run.
  var task: TaskID { TaskID(step ?? "", on: host.map(Target.host) ?? .local, batch: batch) }
}

extension RunDocument {
  /// `drain “Take out of the balancer”`
  func name(of step: StepPath, _ words: ReportWords) -> String {
    guard let title = state.index.step(step)?.title else { return step }
    return step + words(" “\(title)”", " « \(title) »")
  }
}
