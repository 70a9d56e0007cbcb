import RunbookCore

/// What went wrong in a run and what people did about it, in order.
///
/// The state of a run says what counts now: a retry or a rewind removes a failure from it. This is read from the history,
/// from which nothing disappears. Work that succeeded at its first attempt is left out, and hosts that fared alike share
/// one entry.
struct Incident {
  struct Entry {
    /// In the order of the history. They differ only in their times, hosts, items and attempts.
    let rows: [HistoryRow]
    /// The last lines that one of the failed actions has printed, and its host.
    let output: (host: String?, lines: [String])?

    var first: HistoryRow { rows[0] }
    var isFailure: Bool { first.state == .failed && first.kind != .event }
  }

  let entries: [Entry]

  /// Whether a run with this event has a story to tell.
  static func isTrouble(_ event: Event) -> Bool {
    switch event {
    case .taskEnded(_, .failed), .rollbackTaskEnded(_, .failed), .retryScheduled, .stepFailed,
      .doubtRaised, .hostGivenUp, .hostAbandoned, .adopted, .rewindStarted, .rollbackStarted,
      .denied, .ownerLeft(.drifted), .cancelRequested:
      true
    case .annotated: true
    case .runStarted(let run): run.reason != nil
    default: false
    }
  }

  /// - Parameter tails: the last lines of failed attempts.
  init(_ history: [HistoryRow], tails: [AttemptKey: [String]]) {
    var troubled: Set<Place> = []
    var period: Int = 0
    var turns: [Place: (state: ShownState?, number: Int)] = [:]
    var told: [(key: Likeness, row: HistoryRow)] = []
    for row in history where !row.isRoutine {
      let place: Place = Place(step: row.step, host: row.host, batch: row.batch)
      if row.state == .failed || row.state == .inDoubt || row.state == .rolledBack {
        troubled.insert(place)
      } else if row.state == .leftOut || row.state == .abandoned && row.attempt == nil
        || row.kind == .attempt && troubled.remove(place) == nil
      {
        continue
      }
      // What happens after a stop or a rollback is not merged with what happened before.
      if row.step == nil, row.host == nil { (period, turns) = (period + 1, [:]) }
      // Nor may a task's later row join an entry that stands before its earlier one.
      let turn: Int = turns[place].map { $0.number + ($0.state == row.state ? 0 : 1) } ?? 0
      turns[place] = (row.state, turn)
      let output: [String] = (row.key.flatMap { tails[$0] } ?? []).map { line in
        (row.host.map { line.replacing($0, with: "") } ?? line).filter { !$0.isNumber }
      }
      told.append((Likeness(row, stage: [period, turn], output: output), row))
    }
    entries = ReportPage.grouped(told, by: \.key).map { alike in
      let rows: [HistoryRow] = alike.map(\.row)
      let output = rows.lazy.compactMap { row in
        row.key.flatMap { tails[$0] }.map { (host: row.host, lines: $0) }
      }
      return Entry(rows: rows, output: output.first)
    }
  }

  private struct Place: Hashable {
    let step: StepPath?
    let host: String?
    let batch: [Int]
  }

  private struct Likeness: Hashable {
    let stage: [Int]
    /// Without numbers and the host's name.
    let output: [String]
    var row: HistoryRow

    init(_ given: HistoryRow, stage: [Int], output: [String]) {
      (self.stage, self.output, row) = (stage, output, given)
      (row.time, row.host, row.batch, row.items) = (Timestamp(milliseconds: 0), nil, [], [])
      (row.duration, row.attempt, row.key) = (nil, nil, nil)
    }
  }
}

extension Incident.Entry {
  /// `❌ install on db-1 and db-2: the action failed with exit status 3`
  func text(_ words: ReportWords) -> String {
    let items: [String] = rows.map(\.items).filter { !$0.isEmpty }.withoutRepeats.map(
      ItemText.label)
    let hosts: String = words.list(rows.compactMap(\.host).withoutRepeats, most: 30)
    let step: String = [first.step ?? "", words.list(items, most: 20)].filter { !$0.isEmpty }
      .joined(separator: " ")
    let subject: String = [step, hosts].filter { !$0.isEmpty }.joined(
      separator: words(" on ", " sur "))
    let person: String? = first.by.map { words("by ", "par ") + $0 }
    let what: String = [outcome(words), first.note, person].compactMap(\.self).filter {
      !$0.isEmpty
    }
    .joined(separator: ", ")
    let sign: String = isFailure ? "❌ " : ""
    return [sign + subject, what, first.comment ?? ""].filter { !$0.isEmpty }
      .joined(separator: words.colon + " ")
  }

  private func outcome(_ words: ReportWords) -> String? {
    guard let state = first.state, first.kind != .event else { return nil }
    let times: Int =
      Dictionary(grouping: rows) { "\($0.host ?? "") \($0.batch)" }.values.map(\.count).max() ?? 1
    let count: String = times > 1 ? " " + words.count(times, "time") : ""
    if state == .rolledBack { return words("undone", "défait") }
    let undoing: String = first.kind == .rollback ? words("rollback ", "retour arrière ") : ""
    // The note of a failure says that it is one.
    let word: String = state == .failed && (undoing + count).isEmpty ? "" : words.shown(state)
    return undoing + word + count
  }
}

extension Incident.Entry: JSONWritable {
  func write(to json: inout JSONWriter) {
    json.object {
      $0.fields(
        ("time", first.time.rfc3339), ("kind", first.kind.rawValue), ("step", first.step),
        ("hosts", rows.compactMap(\.host).withoutRepeats.unlessEmpty),
        ("state", first.state?.rawValue), ("exitStatus", first.status),
        ("note", first.note.isEmpty ? nil : first.note), ("by", first.by),
        ("comment", first.comment), ("check", first.check), ("found", first.found.unlessEmpty),
        ("output", output?.lines), ("changes", first.changes.unlessEmpty))
    }
  }
}

extension HistoryRow.Change: JSONWritable {
  package func write(to json: inout JSONWriter) {
    json.object { $0.fields(("name", name), ("before", before), ("after", after)) }
  }
}
