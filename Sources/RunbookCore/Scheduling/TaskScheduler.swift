/// Moves the tasks of one step from their first attempt to their outcome.
struct TaskScheduler {
  private let step: Step
  /// Set while a rollback waits for running tasks. No task is retried during that time.
  private let isUndoing: Bool
  /// The same for all tasks of the step in one pass, so that they fail or retry together.
  private let agreement: Agreement?

  init(_ step: Step, isUndoing: Bool = false, agreement: Agreement? = nil) {
    self.step = step
    self.isUndoing = isUndoing
    self.agreement = agreement
  }

  private var ownOutputChecks: OwnOutputChecks { OwnOutputChecks(step: step) }

  private var outputs: StepOutputs { StepOutputs(step) }

  func run(_ id: TaskID, mayStart: Bool, _ pass: inout SchedulingPass) -> Advancement {
    if !pass.state.lifted.isEmpty, let progress = Lifting.makeAgain(id, mayStart: mayStart, &pass) {
      return progress
    }
    guard let task = pass.state.tasks[id] else { return .idle }
    if task.outcome == nil, pass.state.owner.only != nil,
      Participation(of: id, for: task.phase == .toCome ? .start : .followUp, in: pass.state)
        == .deferred
    {
      return task.phase == .toCome ? .idle : .active
    }
    switch task.phase {
    case .ended(let outcome):
      return outcome.isGood ? .ended : .failed
    case .toCome:
      return mayStart && !pass.gate.isHeld ? begin(id, &pass) : .idle
    case .inFlight:
      return follow(id, task, &pass)
    case .polling(_, .afterAction) where Participation(of: id, in: pass.state).isGone:
      return pass.end(id, .abandoned)
    case .polling(_, .settling(let doubt)):
      // The checks' answers are only shown to the person who decides.
      if task.lastPoll != nil || pass.state.isRerunByItself(id)
        || pass.loss(requesting: .poll(id), for: id) != nil
      {
        pass.record(.doubtRaised(id, doubt))
      }
      return .active
    case .polling(let since, let polling):
      guard pass.waits else { return follow(id, task, &pass) }
      return poll(id, task, since: since, polling, &pass)
    case .pausing(let until, let failure):
      guard pass.state.cancelledBy == nil else { return pass.end(id, .failed(.cancelled)) }
      guard !isUndoing else { return pass.end(id, .failed(failure)) }
      // An adoption has reset the step, or a phase around it, so its conditions decide about the next attempt.
      if pass.state.steps[id.instance]?.hosts.contains(id.target) != true
        || pass.values(of: id).isInSkippedPhase || pass.values(of: id).predatesCorrection
      {
        pass.reopen(id)
        return .idle
      }
      // Ignore `mayStart`: the task has already started, so a failed parallel branch does not
      // stop its retries.
      guard !pass.gate.isBarred else { return .active }
      guard pass.now >= until else {
        pass.request(.wake(until))
        return .active
      }
      return pass.state.keepsAction(of: id)
        ? recheck(id, &pass) : AttemptStarter.start(id, .forward, &pass)
    case .inDoubt:
      guard pass.state.isRerunByItself(id), !pass.gate.isBarred, !isUndoing else { return .active }
      pass.record(.doubtSettled(id, .rerun, by: .runbook))
      if pass.values(of: id).predatesCorrection { return .idle }
      return AttemptStarter.start(id, .forward, &pass)
    }
  }

  private func begin(_ id: TaskID, _ pass: inout SchedulingPass) -> Advancement {
    if pass.state.tasks[id]?.hasLapsed == true {
      let failure = pass.absentValues(of: id).failure(ofQuestionIn: step)
      return failure.map { pass.end(id, .failed($0)) } ?? takeAnswer(id, &pass)
    }
    if FileReaders(pass.state).isRecheckWaived(id) {
      guard step.question != nil else { return pass.end(id, .accepted(by: pass.state.owner.name)) }
      pass.record(.approvalLapsed(id))
      return .active
    }
    if let outcome = pass.state.outcomeWithoutHost(id) { return pass.end(id, outcome) }
    if pass.state.corrections.unproven.contains(id) {
      pass.record(.checksRetried(id, by: pass.state.owner.name))
      return .active
    }
    for (when, environment, place) in pass.state.conditionsMissed(by: id) {
      if case .success(false) = pass.state.decide(when, environment: environment, at: place) {
        return pass.end(id, .satisfied)
      }
    }
    // An action that failed halfway may have made its own condition false.
    let isHalfDone =
      pass.state.tasks[id].map { $0.isTouched && $0.condition == step.condition } ?? false
    // A rollback needs the temporary change wherever it was made, whatever the condition says by now.
    let isRemade =
      pass.state.reinstated.contains(id) && pass.state.tasks[id]?.attempts.isEmpty == false
    if !isHalfDone, !isRemade, let condition = step.condition {
      switch pass.state.decide(
        condition, environment: step.environment, at: id.instance, on: id.host)
      {
      case .success(let holds): if !holds { return pass.end(id, .satisfied) }
      case .failure(let reason): if pass.waits { return pass.end(id, .failed(reason.failure)) }
      }
    }
    if pass.state.keepsAction(of: id) { return recheck(id, &pass) }
    for (position, check) in step.requires.enumerated() where pass.state.isFalse(check, id, step) {
      let absence = pass.absentValues(of: id).failure(ofRequirement: check, step)
      return pass.end(id, .failed(absence ?? .require(position)))
    }
    for (position, check) in step.unless.enumerated() {
      guard case .expression(let expression) = check.subject else { continue }
      switch pass.state.decide(
        expression, environment: step.environment, at: id.instance, on: id.host)
      {
      case .success(let holds): if holds != check.isNegated { return satisfy(id, &pass) }
      case .failure(let reason):
        if case .group = reason.failure { return pass.end(id, .failed(reason.failure)) }
        return pass.end(id, .failed(.unlessCannotTell(position)))
      }
    }
    if let reason = pass.state.missingPrecondition(of: id) {
      return pass.end(id, .failed(.notStarted(reason)))
    }
    if step.isApply == true, ApplyTrigger(of: id, in: pass.state).isIdle {
      return pass.end(id, .satisfied)
    }
    if step.needsHost { return AttemptStarter.start(id, .forward, &pass) }
    if let failure = pass.absentValues(of: id).failure(of: step) {
      return pass.end(id, .failed(failure))
    }
    return conclude(id, &pass)
  }

  /// Repeats what has failed after an action that is done.
  private func recheck(_ id: TaskID, _ pass: inout SchedulingPass) -> Advancement {
    pass.record(.checksRetried(id, by: nil))
    return .active
  }

  /// Follows the task's attempt in flight, or handles its result.
  private func follow(_ id: TaskID, _ task: TaskState, _ pass: inout SchedulingPass) -> Advancement
  {
    guard let key = task.attempts.last, let attempt = pass.state.attempts[key] else {
      return .active
    }
    guard let end = attempt.end else {
      guard let reason = pass.loss(requesting: .follow(key), for: id) else {
        return .active
      }
      if !step.changesHost { return pass.end(id, .failed(.unreachable(reason))) }
      pass.record(.doubtRaised(id, .unreachable))
      return .active
    }
    if RebootRule.defersFailure(of: attempt, &pass) { return .active }
    if end.verdict != .complete, repeatIfCorrected(id, &pass) { return .active }
    switch end.verdict {
    case .complete: return conclude(id, &pass)
    case .satisfied:
      if let progress = refuseToSkip(id, &pass) { return progress }
      guard let problem = outputs.take(id, &pass) else { return satisfy(id, &pass) }
      let failure = problem.failure
      guard case .unanswered = problem, task.attemptsInSeries == 1,
        pass.state.cancelledBy == nil, !isUndoing
      else { return fail(id, failure, &pass) }
      // The action did not start, so a second attempt is safe even without `retry`.
      pass.record(.retryScheduled(id, at: pass.now, after: failure))
      return .active
    case .requireFailed(step.guardPosition) where step.changesFiles:
      if let failure = FileGuard.failure(of: task.lastAnswers, step) {
        return pass.end(id, .failed(failure))
      }
      pass.record(.doubtRaised(id, .edited))
      return .active
    case .requireFailed(let position): return pass.end(id, .failed(.require(position)))
    case .unlessCannotTell(let position):
      return pass.end(id, .failed(.unlessCannotTell(position)))
    case .actionFailed:
      if end.cancelled { return pass.end(id, .failed(.cancelled)) }
      return fail(id, .action(status: end.status ?? -1, timedOut: end.timedOut), &pass)
    case .checkFailed(let position): return fail(id, .check(position), &pass)
    case .outputFailed(let position, _):
      return failOutput(id, outputs.failure(at: position, end, task.lastAnswers), &pass)
    case .notStarted
    where pass.values(of: id).asJournaled != .current && !isUndoing
      && pass.state.cancelledBy == nil:
      // Start again with the hosts and values as they are now.
      pass.reopen(id)
      return .active
    case .notStarted(let reason):
      return pass.end(id, .failed(end.isFailedDownload ? .download(reason) : .notStarted(reason)))
    case .alreadyClaimed, .interrupted:
      preconditionFailure("attempt \(key) came back as \(end.verdict): it is to be followed")
    }
  }

  /// An action that got halfway may have made its own `unless` true, as `mkdir v2; tar …` does for `test -d v2`. So the
  /// task stays failed or in doubt. Checks can show that a failure has been mended, but not that an action which was cut
  /// off has finished. A single file is replaced atomically, and so is never half there.
  private func refuseToSkip(_ id: TaskID, _ pass: inout SchedulingPass) -> Advancement? {
    if isAtomic { return nil }
    switch ActionStanding(of: id, in: pass.state) {
    case .none, .done: return nil
    case .failed where !step.checks.isEmpty: return nil
    case .failed, .stopped: return pass.end(id, .failed(.unfinished))
    case .unknown:
      pass.record(.doubtRaised(id, .unlessHolds))
      return .active
    }
  }

  private var isAtomic: Bool {
    step.action?.file != nil && step.action?.transfer?.isDirectory != true
  }

  /// `unless` holds. That may be the work of an earlier attempt, whose printed output later steps must get.
  private func satisfy(_ id: TaskID, _ pass: inout SchedulingPass) -> Advancement {
    guard
      let unread = step.outputs.first(where: {
        $0.source == nil && ValueStatus(ofOutput: $0.name, of: id, in: pass.state).isUnread
      })
    else { return skipAction(id, &pass) }
    if !outputs.recover(unread.name, of: id, &pass) { pass.record(.doubtRaised(id, .outputLost)) }
    return .active
  }

  /// Once a task may have acted, `unless` skips only the action, which may itself have made it true. Here the
  /// second attempt installs nothing, but the task is done only if the service is healthy:
  ///
  ///     unless `installed`  run `install`  check `healthy`  retry 2
  private func skipAction(_ id: TaskID, _ pass: inout SchedulingPass) -> Advancement {
    guard pass.waits, let task = pass.state.tasks[id] else { return pass.end(id, .satisfied) }
    if PendingApply(step, task, in: pass.state).isAllThatIsLeft { return applyAlone(id, &pass) }
    // No check can finish an action that was cut off. A correction has ruled it out, and the run names it as half done.
    let isCutOff =
      !isAtomic && [.stopped, .unknown].contains(ActionStanding(of: id, in: pass.state))
    if step.checks.isEmpty || isCutOff || !task.isTouched && !task.hasRemainder {
      return pass.end(id, .satisfied)
    }
    if let failure = pass.absentValues(of: id).failure(of: step) {
      return pass.end(id, .failed(failure))
    }
    pass.record(.roundBegun(id, .outputs))
    return .active
  }

  private func applyAlone(_ id: TaskID, _ pass: inout SchedulingPass) -> Advancement {
    guard pass.state.cancelledBy == nil, !isUndoing else {
      return pass.end(id, .failed(.cancelled))
    }
    return pass.gate.isBarred ? .active : AttemptStarter.start(id, .forward, &pass)
  }

  private func poll(
    _ id: TaskID, _ task: TaskState, since: Timestamp, _ polling: TaskState.Polling,
    _ pass: inout SchedulingPass
  ) -> Advancement {
    // Stop polling a task that will be rolled back whatever its checks say.
    if isUndoing { return pass.end(id, task.acceptance ?? .failed(.cancelled)) }
    // With nothing to ask, an accepted task does not need its host, which may be unreachable.
    if task.acceptance != nil, !step.checks.contains(where: \.isAskedOnHost),
      step.outputs.allSatisfy({ $0.source == nil })
    {
      return conclude(id, &pass)
    }
    if let due = pass.state.nextPoll(at: task) { return ask(id, at: due, &pass) }
    var first: Int?
    if case .afterAction(let failed) = polling { first = failed }
    let position = task.failedCheck ?? first ?? 0
    if let last = task.lastPoll {
      switch last.verdict {
      case .complete: return conclude(id, &pass)
      case .outputFailed(let output, _):
        return failOutput(id, outputs.failure(at: output, last, task.lastAnswers), &pass)
      case .checkFailed where ownOutputChecks.awaitsNewValues(position):
        return ownOutputChecks.reread(id, for: position, &pass)
          ? .active : fail(id, .check(position), &pass)
      case .checkFailed, .requireFailed, .unlessCannotTell, .satisfied, .actionFailed, .notStarted,
        .alreadyClaimed, .interrupted:
        break
      }
    }
    switch pass.state.nextPollTime(
      of: step.checks, at: position, step.environment, task, answers: task.lastAnswers,
      since: since, atOnce: first == nil, now: pass.now)
    {
    case .at(let due): return ask(id, at: due, &pass)
    case .over: return fail(id, .check(position), &pass)
    }
  }

  /// Polls the task's checks once `due` is reached.
  private func ask(_ id: TaskID, at due: Timestamp, _ pass: inout SchedulingPass) -> Advancement {
    if pass.now < due {
      pass.request(.wake(due))
    } else if let reason = pass.loss(requesting: .poll(id), for: id) {
      return pass.end(id, .failed(.unreachable(reason)))
    }
    return .active
  }

  /// A read-only task starts again if its result, good or bad, is about what has been corrected since.
  private func repeatIfCorrected(_ id: TaskID, _ pass: inout SchedulingPass) -> Bool {
    guard !step.changesHost, !isUndoing, pass.state.tasks[id]?.phase != .toCome,
      pass.state.corrections.toRepeat.contains(id)
    else { return false }
    pass.reopen(id)
    return true
  }

  /// All checks on the host hold. What remains: outputs, expressions and a person's answer.
  private func conclude(_ id: TaskID, _ pass: inout SchedulingPass) -> Advancement {
    if repeatIfCorrected(id, &pass) { return .active }
    // What an earlier owner's attempt discovered may be out of date.
    let isComparing = step.hasAgreedOutputs && outputs.isIncomplete(id, pass.state)
    if step.isLastingDiscovery || isComparing,
      pass.state.tasks[id].map(pass.state.isOfThisOwner) == false
    {
      pass.reopen(id)
      return .active
    }
    if isComparing {
      switch agreement ?? Agreement(step, id.instance, mayStart: false, &pass.state) {
      case .pending: return isUndoing ? pass.end(id, .failed(.cancelled)) : .active
      case .broken(let failure): return fail(id, failure, &pass)
      case .reached: break
      }
    }
    if let failure = outputs.take(id, &pass)?.failure ?? pass.state.tasks[id]?.outputFailure {
      return failOutput(id, failure, &pass)
    }
    // What a failed action has printed is no value, even if `unless` and the checks hold by now.
    if let key = outputs.attemptToRead(id, pass.state),
      pass.state.attempts[key]?.end?.verdict != .actionFailed
    {
      pass.request(.readOutput(key))
      return .active
    }
    for (position, check) in step.checks.enumerated() where pass.state.isFalse(check, id, step) {
      return ownOutputChecks.reread(id, for: position, &pass)
        ? .active : fail(id, .check(position), &pass)
    }
    if ownOutputChecks.begin(id, &pass) { return .active }
    return takeAnswer(id, &pass)
  }

  private func takeAnswer(_ id: TaskID, _ pass: inout SchedulingPass) -> Advancement {
    if step.question != nil, pass.state.tasks[id]?.confirmedBy == nil {
      return awaitAnswer(id, &pass)
    }
    return pass.end(id, pass.state.tasks[id]?.acceptance ?? .done)
  }

  /// With a `timeout`, the owner stays until the answer or the deadline, so that the failure policy applies in time.
  private func awaitAnswer(_ id: TaskID, _ pass: inout SchedulingPass) -> Advancement {
    guard pass.state.owner.denied == nil else { return .idle }
    if !isUndoing, pass.state.cancelledBy == nil,
      pass.awaitsFiles(beforeQuestion: step, isOpen: true)
    {
      return .active
    }
    if pass.waits, !isUndoing,
      let limit = pass.state.amount(step.timeout, environment: step.environment)
    {
      let deadline = pass.state.answerDeadline(of: id) ?? pass.now + limit
      if pass.now >= deadline {
        if pass.state.looksAgainAfterWait {
          pass.record(.waitEnded)
          // The next pass sees the checks that are due now.
          pass.gate.bar()
        }
        return pass.end(id, .failed(.unanswered))
      }
      if pass.state.answerDeadline(of: id) == nil {
        pass.record(.questionAsked(id, until: deadline))
      }
      pass.request(.wake(deadline))
    }
    pass.request(.ask(id))
    return .idle
  }

  private func failOutput(_ id: TaskID, _ failure: Failure, _ pass: inout SchedulingPass)
    -> Advancement
  {
    !isUndoing && ownOutputChecks.reread(id, after: failure, &pass)
      ? .active : fail(id, failure, &pass)
  }

  /// Schedules another try if `retry` allows one and nothing of the last is left running; otherwise fails the task.
  private func fail(_ id: TaskID, _ failure: Failure, _ pass: inout SchedulingPass) -> Advancement {
    if repeatIfCorrected(id, &pass) { return .active }
    let policy = pass.state.retryPolicy(step)
    if pass.waits, pass.state.cancelledBy == nil, !isUndoing, pass.state.survivors(of: id).isEmpty,
      // There has been no attempt if an `unless` expression rules the action out.
      let tries = pass.state.tasks[id]?.tries, tries > 0, let pause = policy.pause(after: tries)
    {
      pass.record(.retryScheduled(id, at: pass.now + pause, after: failure))
      return .active
    }
    return pass.end(id, .failed(failure))
  }
}

extension TaskState {
  /// The outcome that it gets once its checks hold, if a person has accepted its action.
  fileprivate var acceptance: TaskOutcome? {
    if case .polling(_, .accepted(let by)) = phase { .accepted(by: by) } else { nil }
  }
}
