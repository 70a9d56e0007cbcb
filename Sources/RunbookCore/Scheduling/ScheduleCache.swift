/// What the scheduler remembers between turns, so that it need not scan the whole run. All of it can be
/// recomputed, and only `invalidate(after:in:)` discards it.
struct ScheduleCache: Sendable {
  /// The position of each sequence's first child that has not ended. It becomes `children.count + 1` once
  /// the sequence's `rollback at end` steps are undone. For a loop, its first iteration that has not ended.
  var cursors: [Instance: Int] = [:]
  /// The loops whose cursor has passed a failed item.
  var failedLoops: Set<Instance> = []
  /// The last failed branch of each `parallel`, or -1. The key is `[node] + batch`.
  var failedBranches: [[Int]: Int] = [:]
  /// The outage of each scope; nil until it is computed.
  var outages: [Instance: Outage]?
  /// The groups of tasks that each rollback in progress has left, in order.
  var undoQueues: [Instance: ArraySlice<[TaskID]>] = [:]

  mutating func invalidate(after event: Event, in index: PlanIndex) {
    if !event.keepsUndoOrder { undoQueues = [:] }
    switch event {
    case .ownerTook, .taskReopened, .conditionReopened, .scopeReopened, .rollbackSkipped, .adopted,
      .hostAbandoned:
      self = ScheduleCache()
    case .scopeLeftOut(let scope):
      if index.node(named: scope.path).map(index.isAlternative) ?? true { outages = nil }
    case .stepFailed, .rollbackEnded, .rollbackHalted, .taskEnded(_, .failed),
      .rollbackTaskEnded(_, .failed):
      outages = nil
    default: break
    }
  }
}

extension Event {
  /// Whether the event is part of a rollback's normal progress, and so can't change what is left to undo.
  fileprivate var keepsUndoOrder: Bool {
    switch self {
    case .attemptStarted(_, let attempt): attempt.purpose == .rollback
    case .rollbackTaskEnded(_, let outcome): outcome.isGood
    case .secretsSealed, .outputReceived, .outputSkipped, .probeAnswered, .exchangeEnded, .polled:
      true
    default: false
    }
  }
}
