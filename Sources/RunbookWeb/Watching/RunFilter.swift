import RunbookApp
import RunbookCore
import RunbookReport

/// The conditions on a list of runs. An empty one matches every run.
struct RunFilter {
  struct Problem: Error {
    let text: String
  }

  enum Vocabulary {
    /// The states by which the page colours runs.
    case page
    /// The values of `state` in the API.
    case api
  }

  static let names: [String] = ["runbook", "environment", "state", "person", "host", "input"]
  static let pageStates: [String] = ["open", "running", "waiting", "failed", "done", "other"]
  private static let apiStates: [String] = [
    "open", "waiting", "running", "interrupted", "stopped", "succeeded", "failed", "cancelled",
    "rolledBack",
    "rollbackFailed", "closed", "refused", "missed",
  ]

  /// The conditions that are set, by name.
  let fields: [String: String]
  private let vocabulary: Vocabulary
  private let input: (name: String, value: String)?

  /// - Parameter others: the further parameters that the list takes.
  init(_ query: [String: String], _ vocabulary: Vocabulary, others: [String]) throws(Problem) {
    if let unknown = Set(query.keys).subtracting(Self.names + others).min() {
      throw Problem(
        text:
          "Unknown filter `\(unknown.prefix(64))`; expected \(Self.names.joined(separator: ", ")).")
    }
    // A form sends its empty fields, but a script's unset variable must not mean all runs.
    fields = query.filter {
      Self.names.contains($0.key) && (!$0.value.isEmpty || vocabulary == .api)
    }
    self.vocabulary = vocabulary
    let states = vocabulary == .page ? Self.pageStates : Self.apiStates
    if let state = fields["state"], !states.contains(state) {
      throw Problem(text: "`state` must be one of \(states.joined(separator: ", ")).")
    }
    let parts = fields["input"]?.pieces(between: "=", maxSplits: 1)
    if let parts, parts.count != 2 { throw Problem(text: "`input` must be NAME=VALUE.") }
    // It would tell a right guess of what no page shows.
    if let value = parts?.last, CredentialMask()(value) != value {
      throw Problem(text: "`input` must not contain a password.")
    }
    input = parts.map { ($0[0], $0[1]) }
  }

  /// The first runs that match, in their order.
  @MainActor func first(
    _ count: Int, of runs: some Sequence<RunIndex.Run>, in index: RunIndex
  ) async throws -> [RunIndex.Run] {
    let (runbook, state, person, host) = (
      fields["runbook"], fields["state"], fields["person"], fields["host"]
    )
    var found: [RunIndex.Run] = []
    for run in runs where person ?? run.summary.operator == run.summary.operator {
      if found.count == count { break }
      if let state, try await !isIn(state, run, index) { continue }
      // A program that takes the newest run must not get the record of a start that did not happen.
      if vocabulary == .api, state == nil, run.summary.notStarted != nil { continue }
      if let environment = fields["environment"], environment != run.summary.environment {
        continue
      }
      // Bookmarks of the page may have a plain name.
      if let runbook, runbook != run.summary.identity.name,
        vocabulary == .api || runbook != run.summary.runbook
      {
        continue
      }
      if let host, try await !index.binding(of: run).hosts.contains(host) { continue }
      if let input {
        guard try await index.binding(of: run).inputs[input.name]?.inputText == input.value,
          try await index.shows(input.name, of: run)
        else { continue }
      }
      found.append(run)
    }
    return found
  }

  @MainActor private func isIn(_ state: String, _ run: RunIndex.Run, _ index: RunIndex) async throws
    -> Bool
  {
    let summary = run.summary
    switch (state, vocabulary) {
    case ("open", _): return summary.isOpen
    case ("waiting", _) where summary.state == .running:
      return try await index.detailed([run])[0].isWaiting
    case ("waiting", _): return [.waiting, .inDoubt].contains(summary.shown)
    case ("failed", .page): return summary.shown == .failed
    case ("done", .page): return summary.shown == .done
    case ("other", .page): return !summary.isOpen && summary.shown != .done
    default: return summary.stateName == state
    }
  }
}

extension RunSummary {
  /// Somebody still has to see it through, roll it back or close it.
  var isOpen: Bool {
    if case .stopped(.copied) = state { false } else { !isOver }
  }
}
