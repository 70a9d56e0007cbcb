import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport

/// What has happened in a watched run, in one language. Each event is read once.
///
/// A class because the connections share it.
@MainActor final class WatchedIncident {
  private(set) var lines: [IncidentLine] = []

  private let language: ReportWords.Language
  private let store: any RunStore
  private var history: HistoryRows?
  /// The last event in `history`, and the last that `lines` reflect.
  private var taken: Int = 0
  private var told: Int = 0
  private var tails: [AttemptKey: [String]] = [:]
  private var failedAttempts: Int = 0
  private var reading: Task<Bool, any Error>?

  init(_ language: ReportWords.Language, store: any RunStore) {
    (self.language, self.store) = (language, store)
  }

  /// Returns whether the lines have changed. Concurrent callers wait for the same read.
  ///
  /// - Parameter state: the run after that event.
  func read(upTo event: Int, of state: RunState) async throws -> Bool {
    if let reading { return try await reading.value }
    guard told < event else { return false }
    let task: Task<Bool, any Error> = Task { try await update(upTo: event, of: state) }
    reading = task
    defer { reading = nil }
    return try await task.value
  }

  private func update(upTo event: Int, of state: RunState) async throws -> Bool {
    if history == nil {
      let source: RunSource = try await store.source(of: state.runID)
      history = HistoryRows(language, plan: source.plan, binding: source.binding)
    }
    while taken < event {
      let page: [StoredFact] = try await store.facts(
        of: state.runID, after: taken, limit: min(1000, event - taken))
      guard let last = page.last else { break }
      for stored in page { history?.take(stored.fact) }
      taken = last.sequence
    }
    let failed: Int = history?.rows.count { $0.key != nil } ?? 0
    if failed != failedAttempts {
      tails = await store.wholeEvidence(of: state).failedAttempts
      failedAttempts = failed
    }
    let before: [IncidentLine] = lines
    lines = IncidentLine.all(
      in: history?.rows ?? [], of: state, tails: tails, ReportWords(language))
    told = event
    return lines != before
  }
}
