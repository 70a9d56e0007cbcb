import RunbookCore

/// Combines dry runs that differ only in the order in which parallel branches finish.
struct ForecastConsensus {
  private let index: PlanIndex
  private let hostOrder: [String?: Int]
  private var versions: [TaskID: [ForecastRow]] = [:]
  private var runCount: Int = 0

  init(_ state: RunState) {
    index = state.index
    hostOrder = Dictionary(state.binding.hosts.enumerated().map { ($1.name, $0) }) { $1 }
  }

  mutating func add(_ rows: [ForecastRow]) {
    runCount += 1
    for row in rows { versions[row.task, default: []].append(row) }
  }

  /// One row for each task, in the order of the runbook and the inventory.
  var rows: [ForecastRow] {
    let merged = versions.values.map(merge)
    let failing = Set(merged.filter(\.verdict.isFailure).map(\.task.step))
    let withHosts = Set(merged.filter { $0.task.host != nil }.map(\.task.instance))
    var ordered: [(position: [Int], row: ForecastRow)] = []
    for var row in merged {
      if case .unknown(let reason) = row.verdict {
        // This row stood for hosts that another dry run has named.
        if row.task.host == nil, withHosts.contains(row.task.instance) { continue }
        if case .blocked(let step) = reason, !failing.contains(step) {
          row.verdict = .unknown(.timing)
        }
      }
      ordered.append((position(of: row.task), row))
    }
    return allowingForLogins(
      ordered.sorted { $0.position.lexicographicallyPrecedes($1.position) }.map(\.row))
  }

  /// A dry run is connected to every host, but a run connects on first use. If a parallel branch fails on
  /// another host meanwhile, the task that waits for the login never starts.
  private func allowingForLogins(_ rows: [ForecastRow]) -> [ForecastRow] {
    var rows = rows
    let failures = Dictionary(grouping: rows.filter(\.verdict.isFailure), by: \.task.step)
    for (failing, failed) in failures {
      let failedHosts = Set(failed.map(\.task.host))
      let lineage = index.lineage(of: failing)
      var isTolerated = index.step(failing)?.onFailure == .continue
      for (block, branch) in zip(lineage, lineage.dropFirst()).reversed() {
        guard case .parallel = block.kind else {
          // Any other block around the step still fails at its end.
          isTolerated = false
          continue
        }
        if isTolerated { continue }
        let beside = Set(
          block.children.filter { $0 != branch.id }.flatMap(index.steps(in:)).map(\.path))
        var connected: Set<String?> = failedHosts.count == 1 ? failedHosts : []
        for (position, row) in rows.enumerated()
        where row.verdict.isCertainToStart && index.step(row.task.step)?.needsHost == true {
          if index.node(of: row.task.step) ?? .max < block.id {
            connected.insert(row.task.host)
          } else if beside.contains(row.task.step), !connected.contains(row.task.host) {
            rows[position].verdict = .unknown(.timing)
          }
        }
      }
    }
    return rows
  }

  private func merge(_ rows: [ForecastRow]) -> ForecastRow {
    let failures = rows.filter(\.verdict.isFailure)
    if let failure = failures.first(where: { !$0.isTakenOver }) ?? failures.first,
      rows.allSatisfy(\.verdict.admitsFailure)
    {
      return failure
    }
    if rows.count == runCount, rows.allSatisfy({ $0.verdict == rows[0].verdict }) { return rows[0] }
    let unknown = rows.filter { if case .unknown = $0.verdict { true } else { false } }
    let explained = unknown.first { !$0.verdict.admitsFailure } ?? unknown.first
    return explained ?? ForecastRow(task: rows[0].task, verdict: .unknown(.timing))
  }

  private func position(of id: TaskID) -> [Int] {
    index.scopes(of: id.instance).flatMap { [$0.batch.last ?? 0, index.node(named: $0.path) ?? 0] }
      + [hostOrder[id.host] ?? -1]
  }
}

extension ForecastRow.Prediction {
  var isFailure: Bool {
    switch self {
    case .stops, .cannot, .noAnswer: true
    case .wouldRun, .wouldAsk, .satisfied, .holds, .leftOut, .unknown: false
    }
  }

  fileprivate var isCertainToStart: Bool {
    switch self {
    case .wouldRun, .wouldAsk, .satisfied, .holds: true
    case .stops, .cannot, .noAnswer, .leftOut, .unknown: false
    }
  }

  /// Whether a failure in another dry run should still be reported. A check that fails now, and
  /// starts together with an action, cannot count on that action to finish first.
  fileprivate var admitsFailure: Bool {
    switch self {
    case .unknown(.blocked), .unknown(.alternative), .unknown(.concurrent): true
    default: isFailure
    }
  }
}
