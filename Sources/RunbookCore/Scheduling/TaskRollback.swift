/// Moves the rollback of one task from its attempt to its outcome, once for each pass of its `UndoPlan`.
enum TaskRollback {
  static func advance(_ id: TaskID, _ pass: inout SchedulingPass) -> Advancement {
    if let task = pass.state.tasks[id], task.isUndoneWell, !task.changeLog.hasRecords {
      return .ended
    }
    let passes = UndoPlan(of: id, in: pass.state).passes
    guard let step = passes.first?.step ?? pass.state.index.step(id.step) else { return .ended }
    let progress = advance(id, step, &pass)
    guard progress == .ended, passes.count > 1, pass.state.tasks[id]?.rollbackSkippedBy == nil,
      let undone = passes[0].record?.attempts
    else { return progress }
    pass.record(.rollbackContinued(id, undone: undone))
    // The next pass may have another place in the order.
    return UndoPlan.earlierEnd(of: id, in: pass.state) == nil ? advance(id, &pass) : .active
  }

  /// Returns true while the rollback of an action that did not succeed waits for a person. A temporary change that a
  /// rollback makes again has succeeded before.
  static func asksForReason(_ id: TaskID, _ pass: inout SchedulingPass) -> Bool {
    guard pass.state.tasks[id]?.undo == TaskState.RollbackProgress.none else {
      return pass.state.tasks[id]?.undo == .inDoubt(.actionUnfinished)
    }
    guard pass.state.cancelledBy == nil, pass.state.rollbackLacksReason(id),
      !pass.state.isLeftBehind(id),
      !pass.state.reinstated.contains(id)
    else { return false }
    pass.record(.doubtRaised(id, .actionUnfinished))
    return true
  }

  private static func advance(_ id: TaskID, _ step: Step, _ pass: inout SchedulingPass)
    -> Advancement
  {
    // An `apply` task has no state yet if the rollback began before it started.
    let task = pass.state.tasks[id] ?? TaskState(id)
    switch task.undo {
    case .none:
      if case .leftBehind(let person) = Participation(of: id, for: .followUp, in: pass.state) {
        pass.record(.rollbackSkipped(id, by: person))
        return .ended
      }
      let isLifted: Bool = pass.state.ending != nil && pass.state.lifted.contains(id)
      guard pass.state.cancelledBy == nil || isLifted else { return .idle }
      if asksForReason(id, &pass) { return .active }
      if task.isTouched, !task.isDecided, pass.state.hostsDrainedTogether(by: id) != nil {
        pass.record(.doubtRaised(id, .undrainsLostHost))
        return .active
      }
      // Take the locks first: another run may have started on these hosts since this run stopped.
      guard pass.state.owner.refusedLocks.isEmpty else { return .idle }
      guard pass.state.hostsToLock.isEmpty || isLifted else { return .active }
      guard pass.state.keepsRollback(of: id) else {
        return AttemptStarter.start(id, .rollback, &pass)
      }
      pass.record(.checksRetried(id, by: nil))
      return .active
    // Its own rollback does nothing, so there is nothing to decide.
    case .inDoubt where step.undoneBy != nil: return pass.endRollback(id, .done)
    case .inDoubt:
      if pass.state.cancelledBy == nil || pass.state.lifted.contains(id),
        pass.state.isRerunByItself(id)
      {
        pass.record(.doubtSettled(id, .rerun, by: .runbook))
      }
      return .active
    case .ended(let outcome): return outcome.isGood ? .ended : .failed
    case .inFlight:
      guard let key = task.attempts.last, let attempt = pass.state.attempts[key] else {
        return .active
      }
      guard let end = attempt.end else {
        pass.request(.follow(key), for: id)
        return .active
      }
      if RebootRule.defersFailure(of: attempt, &pass) { return .active }
      if case .complete = end.verdict { return conclude(id, step, &pass) }
      if end.verdict == .actionFailed, end.status == Remainder.status, !end.timedOut,
        !end.cancelled,
        Remainder.mayBeAdmitted(by: step, pass.state.plan.environments[step.environment])
      {
        return pass.endRollback(id, .partlyUndone)
      }
      guard case .requireFailed = end.verdict, step.rollback == .byAction else {
        return fail(id, failure(of: end), &pass)
      }
      if let failure = FileGuard.failure(of: task.undoAnswers, step) {
        return pass.endRollback(id, .failed(failure))
      }
      pass.record(.doubtRaised(id, Doubt(comparison: task.undoAnswers) ?? .changed))
      return .active
    case .polling(let since, let first):
      // A later check without a `within` of its own shares that of the one that was waited for first.
      let position =
        task.failedCheck.flatMap {
          step.rollbackChecks.dropFirst($0).first?.within == nil ? nil : $0
        } ?? first
      return poll(id, step, task, since: since, at: position, &pass)
    // The rollback itself is done. A shutdown has ended one of its checks.
    case .settling(let since, _)
    where task.attempts.last.flatMap({ pass.state.attempts[$0] })?.end?.status == 0:
      return poll(id, step, task, since: since, at: task.failedCheck ?? 0, &pass)
    case .settling(_, let doubt):
      if task.lastPoll != nil || pass.state.isRerunByItself(id) {
        pass.record(.doubtRaised(id, doubt))
      } else {
        pass.request(.poll(id), for: id)
      }
      return .active
    }
  }

  /// Polls a rollback's checks until they hold or time runs out.
  private static func poll(
    _ id: TaskID, _ step: Step, _ task: TaskState, since: Timestamp, at position: Int,
    _ pass: inout SchedulingPass
  ) -> Advancement {
    guard !step.rollbackChecks.isEmpty else { return pass.endRollback(id, .done) }
    let next = pass.state.nextPoll(at: task)
    if case .complete? = task.lastPoll?.verdict, next == nil {
      return conclude(id, step, &pass)
    }
    let asking =
      next.map(PollTime.at)
      ?? pass.state.nextPollTime(
        of: step.rollbackChecks, at: position, step.environment, task, answers: task.undoAnswers,
        since: since, atOnce: true, now: pass.now)
    switch asking {
    case .over: return fail(id, .check(task.failedCheck ?? position), &pass)
    case .at(let due):
      if pass.now < due {
        pass.request(.wake(due))
      } else {
        pass.request(.poll(id), for: id)
      }
      return .active
    }
  }

  /// All checks on the host hold. What remains: expressions.
  private static func conclude(_ id: TaskID, _ step: Step, _ pass: inout SchedulingPass)
    -> Advancement
  {
    guard let position = falseCheck(of: id, step, pass.state) else {
      return pass.endRollback(id, .done)
    }
    return fail(id, .check(position), &pass)
  }

  /// An attempt that failed, say for lack of rights, has probably left nothing, and its undo may fail for that very
  /// reason. That is reported as a remainder, and the earlier steps are undone.
  private static func fail(_ id: TaskID, _ failure: Failure, _ pass: inout SchedulingPass)
    -> Advancement
  {
    let hasEnded =
      switch failure {
      case .action(_, timedOut: false), .check: true
      default: false
      }
    let isTolerated =
      hasEnded && UndoPlan(of: id, in: pass.state).passes.first?.isBestEffort == true
    return pass.endRollback(id, isTolerated ? .partlyUndone : .failed(failure))
  }

  private static func falseCheck(of id: TaskID, _ step: Step, _ state: RunState) -> Int? {
    guard step.rollbackChecks.contains(where: { !$0.isAskedOnHost }),
      let undo = UndoPlan(of: id, in: state).passes.first
    else { return nil }
    let seen = state.asSeen(by: id, in: undo)
    return step.rollbackChecks.firstIndex {
      undo.isJudged(by: $0, state.plan.environments[step.environment]) && seen.isFalse($0, id, step)
    }
  }

  private static func failure(of end: ExchangeEnd) -> Failure {
    switch end.verdict {
    case .complete, .satisfied, .alreadyClaimed, .interrupted, .actionFailed:
      end.cancelled
        ? .cancelled : .action(status: end.status ?? -1, timedOut: end.timedOut)
    case .requireFailed(let position): .require(position)
    case .unlessCannotTell(let position): .unlessCannotTell(position)
    case .checkFailed(let position): .check(position)
    case .outputFailed: .output("output", end.outputProblem)
    case .notStarted(let reason): .notStarted(reason)
    }
  }
}
