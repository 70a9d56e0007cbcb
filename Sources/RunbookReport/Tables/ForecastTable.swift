import RunbookCore

/// A forecast as the page shows it. The `plan` process hands it to the server as JSON.
package struct ForecastTable: JSONRecord, Decodable, Sendable {
  /// The hosts that agree about one step.
  package struct Row: Codable, Sendable {
    /// Its name and title, and then its point of no return.
    package let step: [Line]
    package let hosts: [String]
    package let verdict: Line
    /// The action, what a check has found, and the remedy.
    package let details: [Line]
    package let diff: [Line]
    package let code: [Line]
    package let isSkipped: Bool
  }

  package let summary: Line
  /// The limit, and the hosts that can't be reached.
  package let notes: [Line]
  package let rows: [Row]
}
