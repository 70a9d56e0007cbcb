/// What the scheduler remembers between turns, so that it need not scan the whole run. All of it can be
/// recomputed, and only `RunState.apply` discards it.
struct ScheduleCache: Sendable {
  /// The position of each sequence's first child that has not ended. It becomes `children.count + 1` once
  /// the sequence's `rollback at end` steps are undone. For a loop, its first iteration that has not ended.
  var cursors: [Instance: Int] = [:]
  /// The loops whose cursor has passed a failed iteration.
  var failedLoops: Set<Instance> = []
  /// The last failed branch of each `parallel`, or -1. The key is `[node] + batch`.
  var failedBranches: [[Int]: Int] = [:]
  /// The batches of each `rolling … in parallel` that are not over.
  var windows: [Instance: ParallelBatches.Window] = [:]
  /// Nil until it is computed.
  var outages: OutageBook?
  /// When each `on any` step began to look for a host.
  var searches: [Instance: Timestamp] = [:]
  /// The hosts that `on any` tries last, because they did not answer. Never discarded.
  var silentHosts: Set<Target> = []
  /// The steps before which no question is due, as long as the proposal has this many edits.
  var approvedEdits: [Instance: Int] = [:]
  /// The steps that follow no missed step.
  var unhinderedSteps: Set<Instance> = []
  /// The steps with an abandoned task. Nil until it is computed.
  var abandonedSteps: Set<Instance>?
  /// Counts how often the whole cache was discarded.
  private(set) var generation: Int = 0
  /// The groups of tasks that each rollback in progress has left, in order.
  var undoQueues: [RollbackScheduler.Undoing: ArraySlice<[UndoTurn]>] = [:]

  mutating func discard() {
    let (silent, next) = (silentHosts, generation + 1)
    self = ScheduleCache()
    (silentHosts, generation) = (silent, next)
  }

  /// - Parameter isReinstating: a rollback holds temporary changes, whose progress does not affect its order.
  mutating func invalidate(after event: Event, in index: PlanIndex, isReinstating: Bool) {
    if !event.keepsUndoOrder, !isReinstating { undoQueues = [:] }
    if let place = event.advancedPlace { outages?.noteProgress(at: place, in: index) }
    switch event {
    case .ownerTook, .taskReopened, .conditionReopened, .scopeReopened, .rollbackSkipped, .adopted,
      .hostAbandoned, .approvalLapsed, .rewindStarted, .rewindEnded, .checksRetried, .endingBegan:
      discard()
    case .scopeLeftOut(let scope):
      guard outages?.hasFailure(in: scope.batch) == true else { break }
      if index.node(named: scope.path).map(index.isAlternative) ?? true { outages = nil }
    case .taskEnded(let id, .abandoned): abandonedSteps?.insert(id.instance)
    case .stepFailed(let step, _): outages?.note(TaskID(step.path, batch: step.batch))
    case .taskEnded(let id, .failed), .rollbackTaskEnded(let id, .failed): outages?.note(id)
    case .rollbackEnded(_, succeeded: false), .rollbackHalted, .rollbackStarted(Instance("")):
      outages = nil
    default: break
    }
  }
}

extension Event {
  /// The step or block whose progress the event records.
  fileprivate var advancedPlace: Instance? {
    switch self {
    case .attemptStarted(let id, _), .taskEnded(let id, _), .rollbackTaskEnded(let id, _),
      .confirmed(let id, _, _), .denied(let id, _, _), .doubtSettled(let id, _, _):
      id.instance
    case .scopeLeftOut(let place), .stepLeftOut(let place), .omitted(let place),
      .stepStarted(let place, _),
      .stepFailed(let place, _), .batchesFixed(let place, _), .itemsFixed(let place, _, _),
      .rollbackStarted(let place), .rollbackEnded(let place, _):
      place
    default: nil
    }
  }

  /// Whether the event is part of a rollback's normal progress, and so can't change what is left to undo.
  fileprivate var keepsUndoOrder: Bool {
    switch self {
    case .attemptStarted(_, let attempt): attempt.purpose == .rollback
    case .rollbackTaskEnded(_, let outcome): outcome.isGood
    case .secretsSealed, .outputReceived, .outputSkipped, .probeAnswered, .exchangeEnded, .polled,
      .rollbackContinued:
      true
    default: false
    }
  }
}
