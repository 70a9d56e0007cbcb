/// Starts an attempt of an action or of its rollback, once everything that it needs is ready.
enum AttemptStarter {
  /// Journals the intent of an attempt, once its host is connected.
  static func start(_ id: TaskID, _ purpose: Attempt.Purpose, _ pass: inout SchedulingPass)
    -> Advancement
  {
    if purpose == .forward, let obstacle = obstacle(to: id, &pass) { return obstacle }
    let site = pass.state.site(of: id)
    if purpose == .forward, site != id.target, awaitsDispensableHost(id, &pass) { return .active }
    guard pass.isUp(site) else { return withoutConnection(id, purpose, &pass) }
    if site == .local, pass.isCrowded(id) { return .active }
    if RebootRule.raisesDoubt(id, purpose, &pass) { return .active }
    // Rollbacks may start on a nearly full disk, since they may free it. That is safe: the host starts no
    // action unless it can write the claim.
    if purpose == .forward, let reason = pass.state.hosts[site]?.lackOfSpace {
      return pass.end(id, .failed(.notStarted(reason)))
    }
    switch pass.reloadSecretOutputs(for: id, purpose) {
    case .done: break
    case .underway: return .active
    case .failed(let failure): return pass.fail(id, failure, purpose)
    }
    switch purpose {
    case .forward:
      if let progress = remakeTemporaryChanges(around: id, &pass) { return progress }
      if readsEarlierOutputs(id, &pass) || pass.holdsChange(of: id) { return .active }
    case .rollback:
      if let progress = pass.settle(pass.values(of: id).forRollback, of: id, .rollback) {
        return progress
      }
      if MixedRollback(of: id, in: pass.state) != nil,
        pass.state.tasks[id]?.ignoresLostOutputs != true
      {
        pass.record(.doubtRaised(id, .valueLost))
        return .active
      }
      if UndoPlan(of: id, in: pass.state).passes.isEmpty {
        return pass.endRollback(id, .partlyUndone)
      }
    }
    if purpose == .forward || pass.state.isUndone(id) { reopenApplies(after: id, &pass) }
    let earlier = pass.state.corrections.earlierAttempts[id] ?? 0
    let number = earlier + (pass.state.tasks[id]?.attempts.count ?? 0) + 1
    let attempt = Attempt(key: pass.state.nextAttemptKey, number: number, purpose: purpose)
    pass.record(.attemptStarted(id, attempt))
    pass.request(.follow(attempt.key))
    return .active
  }

  /// A delegated action would keep the run from leaving its own host behind, so that is tried first.
  private static func awaitsDispensableHost(_ id: TaskID, _ pass: inout SchedulingPass) -> Bool {
    guard let host = id.host, let step = pass.state.index.step(id.step), step.changesHost,
      step.group.map(pass.state.isDispensable(group:)) == true, !pass.isUp(id.target.subject)
    else { return false }
    return !Participation(of: id.target.subject, in: pass.state).isGivenUp
      || DispensableHosts(pass.state).undecided.contains(host)
  }

  private static func withoutConnection(
    _ id: TaskID, _ purpose: Attempt.Purpose, _ pass: inout SchedulingPass
  )
    -> Advancement
  {
    switch Participation(of: id, for: .followUp, in: pass.state) {
    // A scope's rollback needs all its hosts. A `rollback at end` may fail on a lost host, like an action.
    case .lost(let reason) where purpose == .forward || !pass.state.isUndone(id):
      let failure =
        pass.state.isDistrusted(pass.state.site(of: id))
        ? Failure.notStarted(reason) : .unreachable(reason)
      return pass.fail(id, failure, purpose)
    case .lost, .unreachable, .leftBehind:
      if purpose == .rollback { pass.gate.rollbackNeeds(pass.state.site(of: id)) }
      return .idle
    case .takesPart, .removed, .deserted, .notChosen, .excluded, .deferred: return .active
    }
  }

  /// Looks at the task's host, values and approvals once more. Returns nil if its action may start.
  private static func obstacle(to id: TaskID, _ pass: inout SchedulingPass) -> Advancement? {
    if let outcome = pass.state.outcomeWithoutHost(id) { return pass.end(id, outcome) }
    if id.target == .local, pass.waits, pass.state.index.step(id.step)?.group != nil {
      return pass.end(id, .failed(.notStarted("it is meant for hosts, not for this machine")))
    }
    if pass.awaitsFiles(beforeActionOf: id) { return .active }
    if pass.isAskingAgain { return .idle }
    if let progress = pass.settle(pass.values(of: id).forAction, of: id) { return progress }
    if !pass.state.proposalEdits.isEmpty {
      pass.state.cache.approvedEdits[id.instance] = pass.state.proposalEdits.count
    }
    if let reason = pass.state.pathEscape(of: id) {
      return pass.end(id, .failed(.notStarted(reason)))
    }
    // An `apply` that is underway would miss this change, and yet count as done.
    let isApplying = pass.state.applies(after: id).contains {
      pass.state.tasks[$0]?.isAtRest == false && pass.state.tasks[$0]?.outcome == nil
    }
    return isApplying ? .idle : nil
  }

  /// A resume may start a task in a block that had ended. The changes that `rollback at end` undid there are
  /// made again first. Returns nil once they are in place.
  private static func remakeTemporaryChanges(around id: TaskID, _ pass: inout SchedulingPass)
    -> Advancement?
  {
    if pass.state.reinstated.contains(id) { return nil }
    let changes = pass.state.temporaryChanges(around: id)
    switch Reinstatement.finishTakingBack(changes, &pass) {
    case .ended: break
    case .failed:
      return pass.end(
        id, .failed(.notStarted("a temporary change around it is only half taken back")))
    case let progress: return progress
    }
    for change in changes where Reinstatement.isTakenBack(change, pass.state) {
      pass.reopen(change)
    }
    return changes.contains(where: pass.reopened.contains) ? .active : nil
  }

  /// A further attempt replaces the task's outputs. So those that the rollback needs to undo the last one are read
  /// first, even if a failed check kept them from being read then. Returns true while that is underway.
  private static func readsEarlierOutputs(_ id: TaskID, _ pass: inout SchedulingPass) -> Bool {
    guard pass.waits, pass.state.tasks[id]?.isTouched == true,
      let step = pass.state.index.step(id.step),
      step.canBeUndone, !step.outputs.isEmpty
    else { return false }
    let reads = StepReads(step, pass.state.plan.environments[step.environment], isRollback: true)
    return step.outputs.map(\.name).contains { name in
      (reads.mentions(name) || step.rollbackChecks.contains { $0.names.contains(name) })
        && ValueStatus(ofOutput: name, of: id, in: pass.state).isUnread
        && StepOutputs(step).recover(name, of: id, &pass)
    }
  }

  /// A file may be written or restored after the phase around it has applied its files, as on a host that an
  /// adoption has added to the step. That `apply` must run again.
  private static func reopenApplies(after id: TaskID, _ pass: inout SchedulingPass) {
    for apply in pass.state.applies(after: id)
    where pass.state.tasks[apply]?.outcome != nil && !pass.state.isUndone(apply) {
      pass.reopen(apply)
    }
  }
}
