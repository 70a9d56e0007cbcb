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
    return Set(groups.filter { $0.contains(where: hasAnswered) }.joined()).filter {
      isDispensable(host: $0)
    }
  }

  /// Whether the group says `dispensable`, is selected from one that does, or is another name for the same hosts.
  func isDispensable(group: GroupID) -> Bool {
    func everyone(_ group: GroupID) -> Set<String> {
      Set(pool(of: group) + (binding.lost?[inventoryGroup(of: group)] ?? []))
    }
    let own = lineage(of: group).map(\.id)
    return plan.groups.contains {
      $0.isDispensable == true
        && (own.contains($0.id) || $0.within == nil && everyone($0.id) == everyone(group))
    }
  }

  /// Whether only `dispensable` groups have work left for the host.
  func isDispensable(host: String) -> Bool {
    func needs(_ group: GroupID?) -> Bool {
      group.map { pool(of: $0).contains(host) && !isDispensable(group: $0) } ?? false
    }
    if plan.locks.contains(where: { needs($0.group) }) { return false }
    return !index.steps.contains { step in
      if omits(step.path) { return false }
      if delegates(of: step.path).contains(host) { return true }
      guard needs(step.group), step.isOnAnyHost != true, !step.isDelegated,
        tasks[TaskID(step.path, host: host)]?.hasSucceeded != true
      else { return false }
      let place = Instance(step.path)
      if let known = steps[place] { return known.hosts.contains(.host(host)) }
      return Narrowing(self).isDecidedDuringRun(step) || selects(host, for: place) != false
    }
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
