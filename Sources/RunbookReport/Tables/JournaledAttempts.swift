import RunbookCore

/// Follows each task's attempt through its events, and makes the row of the history that tells how it went.
struct JournaledAttempts {
  private struct Flight {
    var id: TaskID
    var attempt: Attempt
    var started: Timestamp
    var end: ExchangeEnd?
    var isInDoubt: Bool = false
    /// Its task starts over, so no end will be recorded for it.
    var isVoid: Bool = false
    var answers: [ProbeAnswer] = []
    /// Bytes that it printed and that are not in the journal.
    var skipped: [SkipReason: Int] = [:]
  }

  private var flights: [TaskID: Flight] = [:]
  /// The last failed attempt of each task. If only its checks run again, their result gets another row for it.
  private var failedFlights: [TaskID: Flight] = [:]
  private var keys: [AttemptKey: TaskID] = [:]
  private let words: ReportWords

  init(_ words: ReportWords) { self.words = words }

  mutating func take(_ fact: Fact) {
    switch fact.event {
    case .attemptStarted(let id, let attempt):
      flights[id] = Flight(id: id, attempt: attempt, started: fact.time)
      keys[attempt.key] = id
    case .exchangeEnded(let key, let end, _):
      if let id = keys[key] { flights[id]?.end = end }
    case .probeAnswered(let key, let answer, _):
      if let id = keys[key] { flights[id]?.answers.append(answer) }
    case .polled(let id, _, let answers): flights[id]?.answers += answers
    case .outputSkipped(let key, _, _, _, let length, let reason):
      if let id = keys[key] { flights[id]?.skipped[reason, default: 0] += length }
    default: break
    }
  }

  /// A row in this state for each attempt that has not ended.
  func inFlight(_ state: ShownState) -> [HistoryRow] {
    flights.values.filter { !$0.isInDoubt && !$0.isVoid }.sorted { $0.started < $1.started }.map {
      row($0.id, $0, state, at: $0.started, note: words("since then", "depuis"))
    }
  }

  /// Whether an attempt is in flight on one of the hosts, or on this machine.
  func isAtWork(on hosts: Set<String>) -> Bool {
    flights.values.contains {
      !$0.isInDoubt && !$0.isVoid && ($0.id.host.map(hosts.contains) ?? true)
    }
  }

  /// Nil if the task has no attempt in flight.
  func isInDoubt(_ id: TaskID) -> Bool? { flights[id]?.isInDoubt }

  func hasFailedToUndo(_ id: TaskID) -> Bool { failedFlights[id]?.attempt.purpose == .rollback }

  func answersOfFailure(_ id: TaskID) -> [ProbeAnswer] { failedFlights[id]?.answers ?? [] }

  func why(_ failure: Failure, _ id: TaskID) -> String {
    let survivors: [String] = flights[id]?.end?.survivors ?? []
    return words.why(failure, flights[id]?.answers ?? [])
      + (survivors.isEmpty ? "" : "; " + Words.survivors(survivors))
  }

  mutating func forget(_ id: TaskID) { flights[id] = nil }

  /// Only the checks of the failed attempt run again.
  mutating func recheck(_ id: TaskID) { flights[id] = failedFlights.removeValue(forKey: id) }

  /// A lasting discovery that finished while no engine was running is read again. Its first attempt gets its row now.
  mutating func reopen(_ id: TaskID, at time: Timestamp) -> HistoryRow? {
    if let flight = flights[id], flight.end?.verdict == .complete, !flight.isInDoubt {
      return close(id, .done, at: time, words("may be out of date", "peut-être périmé"))
    }
    flights[id]?.isVoid = true
    return nil
  }

  mutating func rename(_ steps: [StepPath: StepPath]) {
    let moved: [Flight] = flights.keys.filter { steps[$0.step] != nil }.compactMap {
      flights.removeValue(forKey: $0)
    }
    for var flight in moved {
      flight.id = TaskID(
        steps[flight.id.step] ?? flight.id.step, on: flight.id.target, batch: flight.id.batch)
      flights[flight.id] = flight
      keys[flight.attempt.key] = flight.id
    }
  }

  mutating func raise(_ id: TaskID, _ doubt: Doubt, at time: Timestamp) -> HistoryRow {
    flights[id]?.isInDoubt = true
    return row(
      id, flights[id], .inDoubt, at: time,
      note: words(FailureWords.of(doubt, host: id.target.delegate ?? id.host), words.doubt(doubt)))
  }

  mutating func abandon(_ host: String, at time: Timestamp) -> [HistoryRow] {
    let ids: [TaskID] = flights.keys.filter { $0.host == host || $0.target.delegate == host }.sorted
    {
      $0.description < $1.description
    }
    return ids.map { id in
      let note: String =
        flights[id]?.end == nil
        ? words("its outcome is unknown", "son résultat est inconnu")
        : words("its checks were not completed", "ses vérifications sont inachevées")
      var row: HistoryRow = close(id, .abandoned, at: time, note)
      row.duration = nil
      return row
    }
  }

  mutating func close(_ id: TaskID, _ outcome: TaskOutcome, at time: Timestamp) -> HistoryRow {
    let state: ShownState =
      switch outcome {
      case .done, .doneByCheck, .partlyUndone, .accepted: .done
      case .satisfied: .satisfied
      case .failed: .failed
      case .abandoned: .abandoned
      }
    var row: HistoryRow = close(id, state, at: time, note(outcome, id))
    // The time at which an operator accepted the task says nothing about the action's duration.
    if case .accepted = outcome { row.duration = nil }
    return row
  }

  mutating func closeRollback(_ id: TaskID, _ outcome: TaskOutcome, at time: Timestamp)
    -> HistoryRow
  {
    let state: ShownState = outcome.isGood ? .rolledBack : .failed
    var row: HistoryRow = close(id, state, at: time, note(outcome, id))
    row.kind = .rollback
    return row
  }

  mutating func close(_ id: TaskID, _ state: ShownState, at time: Timestamp, _ note: String)
    -> HistoryRow
  {
    let flight: Flight? = flights.removeValue(forKey: id)
    if state == .failed { failedFlights[id] = flight }
    return row(id, flight, state, at: time, note: note)
  }

  private func note(_ outcome: TaskOutcome, _ id: TaskID) -> String {
    switch outcome {
    case .done: ""
    case .abandoned:
      words("the run continues without its host", "l'exécution continue sans son hôte")
    case .partlyUndone: words("only in part", "en partie seulement")
    case .doneByCheck:
      words("was in doubt; its check passes", "était en doute ; sa vérification est remplie")
    case .accepted(let by):
      words(
        "was in doubt; accepted as done by \(by)", "était en doute ; considéré comme fait par \(by)"
      )
    case .satisfied: words("already satisfied", "déjà le cas")
    case .failed(let failure): why(failure, id)
    }
  }

  private func row(
    _ id: TaskID, _ flight: Flight?, _ state: ShownState, at time: Timestamp, note: String
  ) -> HistoryRow {
    var row: HistoryRow = HistoryRow(
      time, flight?.attempt.purpose == .rollback ? .rollback : .attempt, note: note)
    (row.step, row.host, row.batch, row.state) = (id.step, id.host, id.batch, state)
    row.delegate = id.target.delegate
    guard let flight else { return row }
    for (reason, length) in flight.skipped.sorted(by: { $0.key.rawValue < $1.key.rawValue }) {
      row.note +=
        (row.note.isEmpty ? "" : "; ")
        + words(Words.skipped(length, reason), "sortie non conservée : \(Words.size(length))")
    }
    row.attempt = flight.attempt.number
    if state == .failed || state == .inDoubt { row.key = flight.attempt.key }
    row.status = flight.end?.status
    row.isUnchanged = state == .done && flight.end?.isUnchanged == true
    if state != .running, state != .unwatched {
      // Never negative, even if the clock was set back.
      row.duration = max(0, time.milliseconds - flight.started.milliseconds)
    }
    return row
  }
}
