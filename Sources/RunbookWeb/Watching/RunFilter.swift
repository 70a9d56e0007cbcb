import Hummingbird
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport

/// The conditions on a list of runs. An empty one matches every run.
struct RunFilter: Sendable {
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

  /// Whether it picks runs by more than their runbook and environment.
  var isSearch: Bool { !Set(fields.keys).isSubset(of: ["runbook", "environment"]) }

  /// Whether runs of this kind can match.
  func admits(_ kind: RunKind) -> Bool {
    let state = fields["state"]
    // A program that takes the newest run must not get the record of a start that did not happen.
    if vocabulary == .api, state == nil, !kind.hasStarted { return false }
    // Bookmarks of the page may have a plain name.
    let names = [kind.identity.name] + (vocabulary == .page ? [kind.runbook] : [])
    return fields["person"] ?? kind.operator == kind.operator
      && fields["environment"] ?? kind.identity.environment == kind.identity.environment
      && fields["runbook"].map(names.contains) ?? true
      && (kind.outcome == nil || state.map { isIn($0, kind.example) } ?? true)
  }

  /// The newest runs that match and that the guest may see.
  ///
  /// - Parameter after: the id of a run; only older ones are wanted.
  @MainActor func first(
    _ count: Int, after: String?, for visit: Visit, in index: RunIndex,
    among isAmong: @escaping @Sendable (RunKind) -> Bool = { _ in true },
    where isWanted: (RunSummary) -> Bool = { _ in true }
  ) async throws -> [RunIndex.Run] {
    if let after, try await index.store.summary(ifAny: after).map(visit.guest.sees) != true {
      throw HTTPError(.notFound, message: "`after` names no run.")
    }
    var query = RunQuery(limit: count, before: after) { [sees = visit.sees] in
      isAmong($0) && admits($0) && sees($0)
    }
    let host = fields["host"]
    if let host { query.labels.append(RunLabel(host: host)) }
    if let input { query.labels.append(RunLabel(input: input.name, value: input.value)) }
    return try await index.runs(query, readsBindings: host != nil || input != nil) { run in
      guard isWanted(run.summary) else { return false }
      if let state = fields["state"] {
        let isWaitingUnknown = state == "waiting" && run.summary.state == .running
        guard isIn(state, isWaitingUnknown ? try await index.detailed([run])[0] : run.summary)
        else { return false }
      }
      if let host, try await !index.binding(of: run).hosts.contains(host) { return false }
      guard let input else { return true }
      guard try await index.binding(of: run).inputs[input.name]?.inputText == input.value else {
        return false
      }
      return try await index.shows(input.name, of: run)
    }
  }

  private func isIn(_ state: String, _ summary: RunSummary) -> Bool {
    switch (state, vocabulary) {
    case ("open", _): return summary.isOpen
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
