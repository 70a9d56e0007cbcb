/// What the scheduler remembers between turns, so that it need not scan the whole run. All of it can be
/// recomputed, and only `invalidate(after:)` discards it.
struct ScheduleCache: Sendable {
  /// The position of each sequence's first child that has not ended. It becomes `children.count + 1` once
  /// the sequence's `rollback at end` steps are undone. For a loop, its first iteration that has not ended.
  var cursors: [Instance: Int] = [:]
  /// The last failed branch of each `parallel`, or -1. The key is `[node] + batch`.
  var failedBranches: [[Int]: Int] = [:]
  /// The outage of each scope; nil until it is computed.
  var outages: [Instance: Outage]?

  mutating func invalidate(after event: Event) {
    switch event {
    case .ownerTook, .taskReopened, .conditionReopened, .rollbackSkipped, .adopted:
      self = ScheduleCache()
    case .scopeLeftOut, .stepFailed, .rollbackEnded, .taskEnded(_, .failed),
      .rollbackTaskEnded(_, .failed):
      outages = nil
    default: break
    }
  }
}
