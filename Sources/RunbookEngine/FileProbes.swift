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
    var exchange = RollbackBuilder(of: id, self)?.exchange(key, limit: Self.checksumLimit) {
      $0.compare
    }
    exchange?.environment["reprise_idle"] = ownPeriods(of: id, now: now)
    return exchange
  }

  /// An action takes over the `apply` that an earlier run has left pending for its files. This probe does that for an
  /// action which `unless` may skip.
  func pendingApplyProbe(_ id: TaskID, _ step: Step) -> [Exchange.Item] {
    guard step.changesFiles, step.unless.contains(where: \.isAskedOnHost),
      step.apply != nil || !state.applies(after: id).isEmpty
    else { return [] }
    let script = ActionScript.takingOverApply
    return [
      .probe(
        Exchange.Probe(
          stage: .require, index: step.pendingApplyPosition, script: script,
          limit: Self.defaultLimit))
    ]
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
          limit: Self.checksumLimit))
    }
  }

  /// `reprise_idle`
  func ownPeriods(of id: TaskID, now: Timestamp) -> String {
    func text(_ period: ClosedRange<Timestamp>) -> String {
      [period.lowerBound, period.upperBound]
        .map { String(now.milliseconds - $0.milliseconds) }.joined(separator: ":")
    }
    return
      (periodsThatStay(after: id).map { "!" + text($0) } + periods(after: id, until: now).map(text))
      .joined(separator: " ")
  }

  /// When later `run` steps with `no rollback` were at work on the task's host. What changed then is meant to stay.
  private func periodsThatStay(after id: TaskID) -> [ClosedRange<Timestamp>] {
    guard state.index.step(id.step)?.action?.rollback?.ownChanges == .duringLaterTasksOnHost,
      let own = state.tasks[id].flatMap(state.lastForwardAttempt)?.period
    else { return [] }
    let staying = Set(
      state.index.steps.filter { $0.reasonForNoRollback != nil && !$0.changesFiles }.map(\.path))
    if staying.isEmpty { return [] }
    return state.tasks { staying.contains($0.id.step) && $0.isTouched && $0.id.host == id.host }
      .flatMap(\.attempts).compactMap { state.attempts[$0]?.period }.filter {
        $0.upperBound > own.upperBound
      }
      .sorted { $0.upperBound > $1.upperBound }.prefix(100).map(\.self)
  }

  /// The periods in which the run itself may have changed a task's files.
  private func periods(after id: TaskID, until now: Timestamp) -> [ClosedRange<Timestamp>] {
    // An `apply` may make a service rewrite its file.
    let applying: [TaskID] =
      state.applies(after: id) + (state.index.step(id.step)?.apply == nil ? [] : [id])
    let applies = applying.flatMap { state.tasks[$0]?.attempts ?? [] }.compactMap {
      state.attempts[$0]
    }
    .filter { $0.end?.status != nil }.compactMap(\.period).suffix(20)
    guard let own = state.tasks[id].flatMap(state.lastForwardAttempt)?.period else {
      return Array(applies)
    }
    if state.index.step(id.step)?.action?.rollback?.ownChanges == .whileRunIsActive {
      let ends = state.tasks.values.filter { $0.id.step == id.step }.compactMap(\.endedAt)
      var periods = state.workPeriods
        .filter { $0.upperBound > ends.max() ?? own.upperBound }.suffix(100)
      // If the rollback directly follows a period of work, extend that period: a service started in it may
      // keep writing until its own step is undone.
      if let last = periods.last, last == state.workPeriods.last, last.lowerBound < last.upperBound
      {
        periods.removeLast()
        periods.append(last.lowerBound...max(last.upperBound, now + 3_600_000))
      }
      return Array(periods)
    }
    return applies
      + state.tasks.values
      .filter {
        $0.id != id && $0.isTouched && ($0.id.host == id.host || $0.id.host == nil)
          && goes(with: id, $0.id)
      }
      .flatMap(\.attempts).compactMap { state.attempts[$0]?.period }.filter {
        $0.upperBound > own.upperBound
      }
      .sorted { $0.upperBound > $1.upperBound }.prefix(100).map(\.self)
  }

  /// Whether what the other task did to the task's files may be undone with them, although the host has no record of it.
  private func goes(with id: TaskID, _ other: TaskID) -> Bool {
    guard let step = state.index.step(other.step) else { return false }
    if step.reasonForNoRollback != nil { return false }
    let sharesHistory =
      step.action?.file != nil && step.apply == nil
      && state.index.step(id.step)?.action?.file != nil
      && id.host == other.host && state.user(of: id) == state.user(of: other)
    return !sharesHistory && (step.isUndoneAtEnd == true || state.isUndone(other))
  }
}

extension AttemptState {
  fileprivate var period: ClosedRange<Timestamp>? { endedAt.map { startedAt...max(startedAt, $0) } }
}
