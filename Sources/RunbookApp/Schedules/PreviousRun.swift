import RunbookCore
import RunbookEngine
import RunbookReport

/// What a schedule's earlier runs mean for the next one. They are judged by what they have left.
enum PreviousRun {
  case harmless
  /// It has stopped, and has left nothing to undo or to decide, so it is to be closed.
  case idle(RunSummary)
  case beingClosed
  case holds(RunSummary, reason: String)

  @MainActor init(of schedule: Schedule, due: Timestamp, in store: any RunStore) async throws {
    for open in try await store.openRuns() where schedule.includes(open) && !schedule.mayOverlap {
      if case .stopped(.copied) = open.state { continue }
      self = try await Self(open: store.detailed(open), due: due, in: store)
      return
    }
    self =
      try await HalfDoneRun(holding: schedule, in: store).map { .holds($0.run, reason: $0.reason) }
      ?? .harmless
  }

  @MainActor private init(open run: RunSummary, due: Timestamp, in store: any RunStore) async throws
  {
    let isAtWork = run.state == .running && !run.isWaiting && run.owner?.isStopped != true
    self = .holds(
      run, reason: "the previous run, \(run.id), is still open: \(isAtWork ? "running" : run.word)")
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
    if !isExpected, !isTried, state.hasLeftNothingToDecide { self = .idle(run) }
  }
}

extension NotStarted {
  /// The schedule's previous run was still at work.
  var isOverlap: Bool { reason.hasSuffix(", is still open: running") }
}
