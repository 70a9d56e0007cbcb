import RunbookCore

/// The entries of an `Incident`, as items of a report. Wherever a list is cut, it says so.
struct IncidentText {
  let document: RunDocument
  let words: ReportWords
  let time: (Timestamp) -> String

  private static let mostEntries: Int = 300
  private static let mostDetails: Int = 40

  var wording: IncidentWording { IncidentWording(state: document.state, words: words) }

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
      && document.description.reason == nil && document.state.notes.isEmpty
    return document.isTroubled && !isPlain ? items(incident.entries) : []
  }

  func details(_ entry: Incident.Entry) -> [ReportBlock.Item] {
    let all: [(label: String, text: String)] = wording.details(entry)
    return all.prefix(Self.mostDetails).map {
      ReportBlock.Item(name: $0.label, value: $0.text, isCode: true)
    }
      + rest(all.count - Self.mostDetails)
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

  private func items(_ entries: [Incident.Entry]) -> [ReportBlock.Item] {
    entries.prefix(Self.mostEntries).map { entry in
      ReportBlock.Item(
        name: time(entry.first.time), value: (entry.isFailure ? "❌ " : "") + wording.text(entry),
        details: details(entry))
    } + rest(entries.count - Self.mostEntries)
  }
}

extension HistoryRow {
  /// Its step is empty if the row is about a host or the run.
  package var task: TaskID {
    TaskID(step ?? "", on: Target(host, delegate: delegate), batch: batch)
  }
}
