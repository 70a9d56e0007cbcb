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
    in history: [HistoryRow], of state: RunState, tails: [AttemptKey: [String]],
    _ words: ReportWords
  ) -> [IncidentLine] {
    let wording: IncidentWording = IncidentWording(state: state, words: words)
    return Incident(history, tails: tails).entries.map { entry in
      IncidentLine(
        time: entry.first.time, state: entry.first.state, text: wording.text(entry),
        by: entry.first.by,
        details: wording.details(entry).map { Detail(label: $0.label, text: $0.text) },
        key: entry.first.key)
    }
  }
}
