/// What a run may let go of while it has changed nothing: `dispensable` hosts, and `yielding` locks.
extension RunState {
  /// Whether the task's action may have changed its host.
  package func hasChangedHost(_ task: TaskState) -> Bool {
    task.isTouched && (task.changeLog.hasRecords || index.step(task.id.step)?.changesHost ?? true)
  }

  package var hasTouchedHosts: Bool { tasks.values.contains(where: hasChangedHost) }

  /// The hosts of those `dispensable` groups in which one has answered.
  package func dispensableHosts(hasAnswered: (String) -> Bool) -> Set<String> {
    let groups: [[String]] = plan.groups.filter { $0.isDispensable == true }.map { pool(of: $0.id) }
    return Set(groups.filter { $0.contains(where: hasAnswered) }.joined())
  }

  /// Whether to release the locks before stopping for this reason. None of these is ever lifted under one owner.
  package func yieldsLocks(at barrier: StopReason?) -> Bool {
    guard !lockNames.isEmpty, plan.locks.allSatisfy({ $0.isYielding == true }) else { return false }
    switch barrier {
    case .denied?, .hostUnreachable?, .waitingForPerson?:
      return !tasks.values.contains(where: mayChangeHost)
    default: return false
    }
  }

  func mayChangeHost(_ task: TaskState) -> Bool {
    hasChangedHost(task) || task.phase == .inFlight && index.step(task.id.step)?.changesHost ?? true
  }
}
