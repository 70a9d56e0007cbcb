import RunbookCore

/// An entry of the report's "What happened" in words, for a page that lays it out itself.
package struct IncidentLine: Equatable, Sendable {
  package struct Detail: Equatable, Sendable {
    package let label: String
    package let text: String
  }

  package let time: Timestamp
  package let state: ShownState?
  package let text: String
  /// The person whom the text names, as the journal has them.
  package let by: String?
  package let details: [Detail]
  /// The attempt whose output shows the cause.
  package let key: AttemptKey?

  package static func isTrouble(_ event: Event) -> Bool { NotableFacts.isTrouble(event) }

  /// - Parameter tails: the last lines of failed attempts.
  package static func all(
    in history: [HistoryRow], tails: [AttemptKey: [String]], _ words: ReportWords
  ) -> [IncidentLine] {
    Incident(history, tails: tails).entries.map { entry in
      let host: String = entry.rows.count > 1 ? entry.output?.host.map { " (\($0))" } ?? "" : ""
      let output: [Detail] = (entry.output?.lines ?? []).map {
        Detail(label: words("output", "sortie") + host, text: $0)
      }
      return IncidentLine(
        time: entry.first.time, state: entry.first.state,
        text: String(entry.text(words).trimmingPrefix("❌ ")), by: entry.first.by,
        details: entry.first.details(words).map { Detail(label: $0.label, text: $0.text) } + output,
        key: entry.first.key)
    }
  }
}
