import RunbookCore
import RunbookEngine
import RunbookReport

/// What a schedule's earlier runs mean for the next one. They are judged by what they have left.
enum PreviousRun {
  case harmless
  /// It has stopped without changing anything, so it is to be closed.
  case idle(RunSummary)
  case beingClosed
  case holds(RunSummary, reason: String)

  /// A held schedule starts no runs, so only starts by hand can come after the one that holds it.
  private static let mostJudged: Int = 20
  /// With those on other hosts.
  private static let mostRead: Int = 10_000

  @MainActor init(of schedule: Schedule, due: Timestamp, in store: any RunStore) async throws {
    for open in try await store.openRuns() where schedule.includes(open) && !schedule.mayOverlap {
      if case .stopped(.copied) = open.state { continue }
      self = try await Self(open: store.detailed(open), due: due, in: store)
      return
    }
    self = .harmless
    for run in try await Self.sinceLastSuccess(of: schedule, in: store) {
      guard run.owner == nil, !run.isOver, try await !store.detailed(run).needsNewerVersion,
        case let state = try await store.state(of: run.id), state.copiedTo == nil,
        let left = HalfDone(state)
      else { continue }
      self = .holds(run, reason: "run \(run.id) \(left.text): resume it, roll it back or close it")
      return
    }
  }

  @MainActor private init(open run: RunSummary, due: Timestamp, in store: any RunStore) async throws
  {
    self = .holds(run, reason: "the previous run, \(run.id), is still open: \(run.word)")
    if run.needsNewerVersion { return }
    let state = try await store.state(of: run.id)
    if run.owner != nil {
      if state.closedBy != nil { self = .beingClosed }
      return
    }
    // These go on by themselves, or when somebody says so.
    let isExpected =
      [.stopped(.queued), .stopped(.answered), .stopped(.rewound)].contains(run.state)
      || !state.questions.isEmpty || state.isStoppedByOperator
    // Closing is tried once for each due time.
    let isTried = state.closedBy != nil && run.lastEvent >= due
    let mayBeActing = state.inFlight.contains { key in
      state.attempts[key].flatMap { state.index.step($0.task.step) }?.changesHost != false
    }
    if !isExpected, !isTried, !state.hasTouchedHosts, !mayBeActing { self = .idle(run) }
  }

  /// The latest runs of its runbook on its hosts, whoever has started them.
  @MainActor private static func sinceLastSuccess(of schedule: Schedule, in store: any RunStore)
    async throws -> [RunSummary]
  {
    let query = RunQuery(limit: mostRead) { $0.identity == schedule.identity && $0.hasStarted }
    var (runs, found) = (try await RunCursor(query, in: store), [RunSummary]())
    while found.count < mostJudged, let run = try await runs.next() {
      let limit = try await store.description(of: run.id)?.limit ?? []
      let isWhole = limit.isEmpty || schedule.includes(run)
      if isWhole && run.state == .ended(.succeeded) { break }
      // Two limits are taken to mean different hosts.
      if isWhole || schedule.limit == nil || limit == schedule.limit?.pieces(between: ",") {
        found.append(run)
      }
    }
    return found
  }
}
