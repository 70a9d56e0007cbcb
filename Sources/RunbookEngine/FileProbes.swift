import RunbookCore

/// Probes of the files that a task has left or kept.
extension ExchangeBuilder {
  /// The exchanges that list or permanently delete what a task's `stash` moved aside, one for each distinct change.
  package func kept(of id: TaskID, key: String, isPurge: Bool, limit: Int) -> [Exchange] {
    UndoPlan(of: id, in: state, isWhole: true).passes.enumerated().compactMap { number, pass in
      RollbackBuilder(of: id, pass, self).exchange("\(key).\(number)", limit: limit) {
        isPurge ? $0.purge : $0.list
      }
    }
  }

  /// The exchange that checks whether a task's files are still as its action left them.
  func comparison(of id: TaskID, key: String, now: Timestamp) -> Exchange? {
    var exchange = RollbackBuilder(of: id, self)?.exchange(key, limit: Limits.checksumMilliseconds)
    {
      $0.compare
    }
    exchange?.environment.merge(LaterWork(after: id, in: state, now: now).variables) { $1 }
    return exchange
  }

  /// The exchange that asks whether the paths that the task needs are there now.
  func placeQuestion(for id: TaskID) -> Exchange? {
    guard let step = state.index.step(id.step), let question = step.action?.kind.placeQuestion
    else { return nil }
    let probe: Exchange.Probe = Exchange.Probe(
      stage: .unless, index: step.unless.count,
      script: script(for: question, id, step),
      limit: Limits.checkMilliseconds)
    return exchange("", [.probe(probe)], id, step, attempt: 1)
  }

  /// An action takes over the `apply` that an earlier run has left pending for its files. This probe does that for an
  /// action which `unless` may skip.
  func pendingApplyProbe(_ id: TaskID, _ step: Step) -> [Exchange.Item] {
    guard step.mayAskForPendingApply, step.apply != nil || !state.applies(after: id).isEmpty
    else { return [] }
    let script = ActionScript.takingOverApply
    return [
      .probe(
        Exchange.Probe(
          stage: .require, index: Survey.pendingApply.rawValue, script: script,
          limit: Limits.checkMilliseconds))
    ]
  }

  /// Nil unless the task's file was last written as another user, whose records the present one can't compare it with.
  func endOfOtherUsersAttempt(_ id: TaskID, _ step: Step) -> Timestamp? {
    guard step.action?.file != nil,
      let last = state.tasks[id]?.attempts.compactMap({ state.attempts[$0] })
        .last(where: { $0.attempt.purpose == .forward && $0.end?.status != nil }),
      let record = ChangeRecord.all(of: id, in: state).last(where: { $0.attempts.contains(last.id) }
      )
    else { return nil }
    return record.user == state.user(of: id) ? nil : last.endedAt
  }

  /// The probe that stops a retry or a rollback from replacing someone else's change, unless a person has chosen that.
  func fileGuard(_ id: TaskID, _ step: Step, _ purpose: Attempt.Purpose) -> [Exchange.Item] {
    guard step.changesFiles, let task = state.tasks[id], task.isTouched else { return [] }
    let program: ActionProgram?
    switch purpose {
    case .forward:
      let previous = task.attempts.dropLast().last.flatMap { state.attempts[$0] }
      program = previous?.isStoppedByGuard == true ? nil : step.action?.retryGuard
    case .rollback:
      program = task.isDecided || step.rollback != .byAction ? nil : step.action?.rollback?.recheck
    }
    return [program].compactMap(\.self).map {
      .probe(
        Exchange.Probe(
          stage: .require, index: step.guardPosition, script: script(for: $0, id, step),
          limit: Limits.checksumMilliseconds))
    }
  }
}
