/// Starts an attempt of an action or of its rollback, once everything that it needs is ready.
enum AttemptStarter {
  /// Journals the intent of an attempt, once its host is connected.
  static func start(_ id: TaskID, _ purpose: Attempt.Purpose, _ pass: inout SchedulingPass)
    -> Advancement
  {
    if purpose == .forward, let obstacle = obstacle(to: id, &pass) { return obstacle }
    guard pass.isUp(id.target) else {
      // A scope's rollback needs all its hosts. A `rollback at end` may fail on a lost host, like an action.
      if purpose == .forward || !pass.state.isUndone(id), let reason = pass.state.toleratedLoss(id)
      {
        let failure =
          pass.state.isDistrusted(id.target) ? Failure.notStarted(reason) : .unreachable(reason)
        return purpose == .forward
          ? pass.end(id, .failed(failure)) : pass.endRollback(id, .failed(failure))
      }
      guard pass.state.owner.hasGivenUp(id.target) else { return .active }
      if purpose == .rollback { pass.gate.rollbackNeeds(id.target) }
      return .idle
    }
    if RebootRule.raisesDoubt(id, purpose, &pass) { return .active }
    // Rollbacks may start on a nearly full disk, since they may free it. That is safe: the host starts no
    // action unless it can write the claim.
    if purpose == .forward, let reason = pass.state.hosts[id.target]?.lackOfSpace {
      return pass.end(id, .failed(.notStarted(reason)))
    }
    switch pass.reloadSecretOutputs(for: id) {
    case .done: break
    case .underway: return .active
    case .failed(let failure):
      switch purpose {
      case .forward: return pass.end(id, .failed(failure))
      case .rollback: return pass.endRollback(id, .failed(failure))
      }
    }
    switch purpose {
    case .forward:
      if waitsForTemporaryChanges(id, &pass) || readsEarlierOutputs(id, &pass) { return .active }
    case .rollback:
      if lacksOutputs(id, &pass) { return .active }
      guard let next = UndoPlan(of: id, in: pass.state).passes.first else {
        return pass.endRollback(id, .partlyUndone)
      }
      if let failure = AbsentValues(
        state: pass.state.asSeen(by: id, in: next), id: id, isForecast: !pass.waits
      )
      .failure(of: next.step, isRollback: true) {
        return pass.endRollback(id, .failed(failure))
      }
    }
    if purpose == .forward || pass.state.isUndone(id) { reopenApplies(after: id, &pass) }
    let number = (pass.state.tasks[id]?.attempts.count ?? 0) + 1
    let attempt = Attempt(key: pass.state.nextAttemptKey, number: number, purpose: purpose)
    pass.record(.attemptStarted(id, attempt))
    pass.request(.follow(attempt.key))
    return .active
  }

  /// Looks at the task's host, values and approvals once more. Returns nil if its action may start.
  private static func obstacle(to id: TaskID, _ pass: inout SchedulingPass) -> Advancement? {
    if let outcome = pass.state.outcomeWithoutHost(id) { return pass.end(id, outcome) }
    if id.target == .local, pass.waits, pass.state.index.step(id.step)?.group != nil {
      return pass.end(id, .failed(.notStarted("it is meant for hosts, not for this machine")))
    }
    if let step = pass.state.index.step(id.step),
      let failure = pass.absentValues(of: id).failure(of: step)
    {
      return pass.end(id, .failed(failure))
    }
    if let reason = pass.state.departure(of: id) ?? pass.state.pathEscape(of: id)
      ?? (pass.waits ? pass.state.retraction(of: id) : nil)
    {
      return pass.end(id, .failed(.notStarted(reason)))
    }
    if pass.state.awaitsApproval(id) { return .idle }
    let questions = pass.state.outdatedApprovals(for: id)
    for question in questions { pass.reopen(question) }
    return questions.isEmpty ? nil : .idle
  }

  /// A rollback never runs on a guess. It waits for values that can still be read, and otherwise for an operator.
  private static func lacksOutputs(_ id: TaskID, _ pass: inout SchedulingPass) -> Bool {
    let outputs = pass.state.lostOutputs(ofRollback: id)
    if outputs.isEmpty { return false }
    for lost in outputs where lost.cause == .unread {
      guard let step = pass.state.index.step(lost.writer.step) else { continue }
      if StepOutputs(step).recover(lost.name, of: lost.writer, &pass) { return true }
    }
    if pass.state.lostOutputs(ofRollback: id).isEmpty { return false }
    pass.record(.doubtRaised(id, .valueLost))
    return true
  }

  /// A resume may start a task in a block that had ended. The changes that `rollback at end` undid there are
  /// made again first.
  private static func waitsForTemporaryChanges(_ id: TaskID, _ pass: inout SchedulingPass) -> Bool {
    let changes = pass.state.temporaryChanges(around: id)
    for change in changes where pass.state.tasks[change]?.isUndoneWell ?? false {
      pass.reopen(change)
    }
    return changes.contains(where: pass.reopened.contains)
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
        && pass.state.isUnread(name, of: id) && StepOutputs(step).recover(name, of: id, &pass)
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
