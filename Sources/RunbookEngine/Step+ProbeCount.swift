import RunbookCore

extension Step {
  var mayAskForPendingApply: Bool { changesFiles && unless.contains(where: \.isAskedOnHost) }

  /// The runbook's probes and the engine's own. The `ClockProbe` counts for every action: whether an attempt has it
  /// depends on other steps, which an adoption may change while the attempt is in flight.
  func mostProbes(_ purpose: Attempt.Purpose) -> Int {
    let fileGuard = changesFiles ? 1 : 0
    switch purpose {
    case .rollback: return fileGuard + rollbackChecks.count
    case .forward:
      let surveys = [mayAskForPendingApply, changesHost].count { $0 }
      return fileGuard + surveys + requires.count + unless.count + checks.count + outputs.count
    }
  }
}
