/// Up to when the work of other runs no longer holds this one up.
///
/// `--override later-runs` covers the runs so far, for what the operator was about to do: this way forward, this rewind or
/// this rollback. Each of them endangers other work.
package struct LaterRunsConsent: Codable, Sendable {
  package private(set) var toGoOn: Timestamp?
  package private(set) var toUndo: Timestamp?
  /// When an operator last chose to pass the temporary changes of other runs.
  package private(set) var toPass: Timestamp?
  /// `--override overlap` holds for the rest of the run.
  package private(set) var mayOverlap: Bool = false
  private var isRollingBack: Bool = false
  /// The next adoption belongs to a rewind, and was agreed to with it.
  private var awaitsAdoption: Bool = false
  private var owners: Int = 0
  /// The run was started with `--queue`, and nobody has picked it up yet.
  package private(set) var isQueued: Bool = false
  package private(set) var leftQueueAt: Timestamp?
  /// The run was started with `--at`.
  package private(set) var wasDeferred: Bool = false

  mutating func apply(_ fact: Fact) {
    switch fact.event {
    case .ownerTook:
      if isQueued || wasDeferred && owners == 1 { leftQueueAt = fact.time }
      (owners, isQueued) = (owners + 1, false)
    case .ownerLeft(.queued): isQueued = owners == 1
    case .ownerLeft(.deferred): wasDeferred = true
    case .overridden(.laterRuns, _):
      toUndo = fact.time
      if !isRollingBack { toGoOn = fact.time }
    case .overridden(.temporaryChange, _): toPass = fact.time
    case .overridden(.overlap, _): mayOverlap = true
    case .rollbackStarted(Instance("")):
      if !isRollingBack { toUndo = nil }
      (isRollingBack, awaitsAdoption) = (true, false)
    case .scopeReopened(Instance("")): isRollingBack = false
    case .rewindStarted(let rewind):
      (toGoOn, toUndo) = (nil, nil)
      (isRollingBack, awaitsAdoption) = (false, rewind.adoption != nil)
    case .adopted:
      if !awaitsAdoption { toGoOn = nil }
      awaitsAdoption = false
    default: break
    }
  }
}
