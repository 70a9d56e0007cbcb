import RunbookCore
import RunbookEngine
import RunbookSystem

/// What keeps a stopped run from going on, unless it is overridden by name. The command line, the page, the API and a
/// standby all ask here.
package enum Obstacle: Sendable {
  case closed(Blackout)
  case laterRuns([LaterRun])

  /// - Parameter before: the run as its last owner left it, if `state` is that of a new one.
  @MainActor static func toContinue(
    _ state: RunState, after before: RunState? = nil, overriding overrides: Set<Safeguard> = [],
    in store: any RunStore
  ) async throws(JournalError) -> Obstacle? {
    if let blackout = await blocking({ state.blackout(overriding: overrides) }) {
      return .closed(blackout)
    }
    guard !overrides.contains(.laterRuns), !state.isBeingCancelled,
      !expectsOtherRuns(before ?? state)
    else { return nil }
    let later: [LaterRun] =
      if state.isBeingUndone {
        try await LaterRun.all(after: state, in: store)
      } else {
        try await overtakers(of: state, in: store)
      }
    return later.isEmpty ? nil : .laterRuns(later)
  }

  /// A rewind is a rollback first, and then a resume.
  @MainActor private static func overtakers(of state: RunState, in store: any RunStore)
    async throws(JournalError) -> [LaterRun]
  {
    let ahead = try await LaterRun.all(overtaking: state.corrected, in: store)
    guard state.corrections.rewind != nil else { return ahead }
    return try await ahead
      + LaterRun.all(after: state, in: store).filter { run in
        !ahead.contains { $0.summary.id == run.summary.id }
      }
  }

  /// As the reason for a stop. It names no run, since a reader may not be allowed to see them.
  var blackout: Blackout {
    switch self {
    case .closed(let blackout): blackout
    case .laterRuns:
      Blackout(
        safeguards: [.laterRuns], reason: "later runs have held its lock or changed its files")
    }
  }

  /// A run that has changed nothing lets others pass while it is queued, or if its locks are `yielding`.
  private static func expectsOtherRuns(_ state: RunState) -> Bool {
    let locks = state.plan.locks
    let yields = !locks.isEmpty && locks.allSatisfy { $0.isYielding == true }
    return (yields || state.owner.stopReason == .queued) && !state.hasTouchedHosts
  }
}

extension RunState {
  fileprivate var isBeingUndone: Bool { rollbacks[Instance("")] != nil && !isRollbackHalted }
  fileprivate var isBeingCancelled: Bool { cancelledBy != nil && outcome == nil }

  /// Whether the run is being cancelled, or rolled back as a whole.
  var isEnding: Bool { isBeingUndone || isBeingCancelled }
}
