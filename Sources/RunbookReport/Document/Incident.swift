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
    /// The hosts whose actions have printed exactly those lines.
    let hostsWithOutput: [String]

    init(rows: [HistoryRow], tails: [AttemptKey: [String]]) {
      let outputs: [(host: String?, lines: [String])] = rows.compactMap { row in
        row.key.flatMap { tails[$0] }.map { (host: row.host, lines: $0) }
      }
      (self.rows, output) = (rows, outputs.first)
      hostsWithOutput =
        outputs.filter { $0.lines == outputs[0].lines }.compactMap { $0.host }.withoutRepeats
    }

    var first: HistoryRow { rows[0] }
    var isFailure: Bool { first.state == .failed && first.kind != .event }
  }

  let entries: [Entry]
  let tails: [AttemptKey: [String]]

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
      let output: [[UInt8]] = (row.key.flatMap { tails[$0] } ?? []).map {
        Self.gist(of: $0, on: row.host)
      }
      told.append((Likeness(row, stage: [period, turn], output: output), row))
    }
    entries = ReportPage.grouped(told, by: \.key).map { Entry(rows: $0.map(\.row), tails: tails) }
    self.tails = tails
  }

  /// The line without numbers and the host's name.
  private static func gist(of line: String, on host: String?) -> [UInt8] {
    func letters(_ text: String) -> [UInt8] { text.utf8.filter { !(0x30...0x39).contains($0) } }
    let name: [UInt8] = letters(host ?? "")
    return name.isEmpty ? letters(line) : letters(line).replacing(name, with: [UInt8]())
  }

  private struct Place: Hashable {
    let step: StepPath?
    let host: String?
    let batch: [Int]
  }

  private struct Likeness: Hashable {
    let stage: [Int]
    let output: [[UInt8]]
    var row: HistoryRow

    init(_ given: HistoryRow, stage: [Int], output: [[UInt8]]) {
      (self.stage, self.output, row) = (stage, output, given)
      (row.time, row.host, row.batch, row.items) = (Timestamp(milliseconds: 0), nil, [], [])
      (row.duration, row.attempt, row.key) = (nil, nil, nil)
    }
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
