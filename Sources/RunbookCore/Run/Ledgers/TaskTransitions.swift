/// How events move one task from phase to phase. `step` is nil if an adopted runbook removed the step.
extension TaskState {
  mutating func start(_ attempt: Attempt, where condition: Expression?, at time: Timestamp) {
    attempts.append(attempt.key)
    (rollbackSkippedBy, uncheckedRollback) = (nil, nil)
    switch attempt.purpose {
    case .forward:
      if case .polling(_, .settling) = phase { changeLog.applying.insert(attempt.key) }
      phase = .inFlight
      self.condition = condition
      isCompared = false
      isDecided = false
      attemptsInSeries += 1
      outputsSet = []
      isCheckingOutputs = false
      changedSecrets = []
      earlierOutputs = [:]
      ignoresLostOutputs = false
      (outputFailure, earlierFailure) = (nil, nil)
      lastAnswers = []
      pollCount = 0
      if startedAt == nil { startedAt = time }
    case .rollback:
      undo = .inFlight
      undoAnswers = []
    }
  }

  /// Keeps the latest answer to each probe.
  mutating func remember(_ answer: ProbeAnswer, _ purpose: Attempt.Purpose) {
    func replace(in answers: inout [ProbeAnswer]) {
      answers.removeAll { $0.stage == answer.stage && $0.index == answer.index }
      answers.append(answer)
    }
    switch purpose {
    case .forward: replace(in: &lastAnswers)
    case .rollback: replace(in: &undoAnswers)
    }
  }

  /// The exchange is over. `TaskScheduler` decides what its end means.
  mutating func ended(
    _ end: ExchangeEnd, _ purpose: Attempt.Purpose, checks: [Check], at time: Timestamp
  ) {
    let polled = Self.polledCheck(end, among: checks).flatMap {
      answer(ofCheck: $0)?.hasGivenUp == true ? nil : $0
    }
    let isHolding = polled != nil && end.verdict == .complete
    let isInterrupted = end.wasInterrupted
    switch purpose {
    case .forward:
      if end.status != nil { isTouched = true }
      lastPoll = nil
      if isInterrupted {
        phase = .polling(since: time, .interrupted)
      } else if let polled {
        phase = .polling(since: time, .afterAction(check: polled))
      }
    case .rollback:
      lastPoll = nil
      if let position = isInterrupted ? 0 : polled {
        undo = .polling(since: time, check: position)
      }
    }
    guard isHolding else { return }
    lastPoll = end
    lastPollAt = time
    heldSince = time
  }

  /// The index of the check to poll: one that failed and has `within`, or one that must keep holding (`for`).
  private static func polledCheck(_ end: ExchangeEnd, among checks: [Check]) -> Int? {
    if end.verdict == .complete {
      return checks.firstIndex { $0.mustGoOnHolding && !$0.readsOwnOutputs }
    }
    guard case .checkFailed(let position) = end.verdict, position < checks.count else { return nil }
    return checks[position].within == nil ? nil : position
  }

  /// The time that `within` allows keeps running from round to round.
  mutating func begin(_ round: PollRound, rereading outputs: [String], at time: Timestamp) {
    switch phase {
    case .polling(let since, .afterAction): phase = .polling(since: since, .interrupted)
    case .polling: break
    default: phase = .polling(since: time, .interrupted)
    }
    lastPoll = nil
    isCheckingOutputs = round == .checks
    if round == .outputs { outputsSet.subtract(outputs) }
  }

  /// Asks the checks of a done action again, or those of a done rollback.
  ///
  /// - Parameter action: the attempt whose action counts as done from now on.
  mutating func retryChecks(of action: AttemptKey?, rereading outputs: [String], at time: Timestamp)
  {
    if uncheckedRollback != nil {
      (undo, lastPoll, undoAnswers) = (.polling(since: time, check: 0), nil, [])
      return
    }
    if case .pausing = phase { rechecks += 1 } else { (attemptsInSeries, rechecks) = (0, 1) }
    (wasCancelled, outputFailure) = (false, nil)
    ruling = action.map { Ruling(attempt: $0, kind: .accepted) }
    lastAnswers.removeAll { $0.stage == .check || $0.stage == .output }
    begin(.outputs, rereading: outputs, at: time)
  }

  /// - Parameter isSeamless: this poll follows the previous one without a gap.
  mutating func polled(
    _ end: ExchangeEnd, _ answers: [ProbeAnswer], isSeamless: Bool, at time: Timestamp
  ) {
    if !isSeamless { heldSince = time }
    for answer in answers { remember(answer, undo == .none ? .forward : .rollback) }
    lastPoll = end
    // A task at rest is polled only for its outputs.
    if isAtRest { return }
    pollCount += 1
    lastPollAt = time
  }

  /// Notes the fingerprint of a secret output or, for a task that has ended, compares it with the first one.
  mutating func hold(_ name: String, check: Int?) {
    if outputsSet.insert(name).inserted || outcome == nil { secretChecks[name] = check }
    if let first = secretChecks[name], first != check {
      changedSecrets.insert(name)
    } else {
      changedSecrets.remove(name)
    }
  }

  /// The task's other changes get a rollback of their own, to which no earlier decision applies.
  mutating func continueRollback(after undone: [AttemptKey]) {
    changeLog.undone.formUnion(undone)
    (undo, uncheckedRollback) = (.none, nil)
    isDecided = false
    ignoresLostOutputs = false
  }

  mutating func skipRollback(by: String) {
    undo = .ended(.accepted(by: by))
    rollbackSkippedBy = by
  }

  mutating func raise(
    _ doubt: Doubt, _ purpose: Attempt.Purpose, of step: Step?, at time: Timestamp
  ) {
    lastPoll = nil
    pollCount = 0
    switch purpose {
    case .forward:
      isTouched = true
      if case .polling(_, .settling) = phase {
        phase = .inDoubt(doubt)
      } else if doubt == .unreachable || doubt == .edited || doubt == .cancelled {
        // No check can run on an unreachable host, or say whether someone's edit may be replaced.
        phase = .inDoubt(doubt)
      } else {
        phase =
          Self.hasEvidenceOfAction(step) ? .polling(since: time, .settling(doubt)) : .inDoubt(doubt)
      }
    case .rollback:
      if doubt == .backupLost { changeLog.isBackupGone = true }
      if case .settling = undo {
        undo = .inDoubt(doubt)
      } else if doubt == .cancelled {
        undo = .inDoubt(doubt)
      } else {
        undo =
          Self.hasEvidenceOfRollback(step) ? .settling(since: time, doubt) : .inDoubt(doubt)
      }
    }
  }

  /// - Parameter action: the attempt that the decision is about, unless it is about the rollback.
  mutating func settle(
    _ decision: DoubtDecision, by decider: Decider, action: AttemptKey?, of step: Step?,
    at time: Timestamp
  ) {
    let by = decider.rawValue
    let printed = step?.outputs.filter { $0.source == nil }.map(\.name) ?? []
    uncheckedRollback = nil
    switch undo {
    case .inDoubt(.valueLost) where decision == .rerun:
      undo = .none
      ignoresLostOutputs = true
      return
    case .inDoubt, .settling, .inFlight:
      undo = decision == .accept ? .ended(.accepted(by: by)) : .none
      isCompared = true
      isDecided = true
      return
    case .none, .polling, .ended: break
    }
    let isDespiteUnless =
      switch phase {
      case .inDoubt(.unlessHolds), .polling(_, .settling(.unlessHolds)),
        .ended(.failed(.unfinished)):
        true
      default: ruling?.kind == .rerunDespiteUnless
      }
    ruling = action.map {
      Ruling(
        attempt: $0,
        kind: decision == .accept ? .accepted : isDespiteUnless ? .rerunDespiteUnless : .rerun)
    }
    lastPoll = nil
    switch (decision, phase) {
    // A failed task is reopened by an event of its own.
    case (.rerun, .ended), (.rerun, .pausing): break
    case (.rerun, _):
      phase = .toCome
      // A rerun by `if interrupted rerun` counts towards `retry`; any other rerun resets the count.
      if decider != .runbook || step?.rerunIfInterrupted != true {
        (attemptsInSeries, rechecks) = (0, 0)
      }
    // A task that was in doubt because its host did not answer is back in flight after a takeover.
    case (.accept, .inDoubt), (.accept, .polling(_, .settling)), (.accept, .inFlight):
      phase = .polling(since: time, .accepted(by: by))
      // Keep the failure of a printed output, since that text won't change. Other outputs are
      // fetched again.
      if case .output(let name, _)? = outputFailure, printed.contains(name) { return }
      outputFailure = nil
    case (.accept, _): break
    }
  }

  /// Only the answer "does not hold" means that a file or its backup has changed. Without an answer the rollback may
  /// proceed: it detects problems itself, and keeps a copy of anything that it replaces.
  mutating func compared(_ answers: [ProbeAnswer]) {
    let found: Doubt? = Doubt(comparison: answers)
    isCompared = true
    undo = found.map { .inDoubt($0) } ?? .none
    if answers.contains(where: { $0.answer != .cannotTell }) {
      changeLog.isBackupGone = found == .backupLost
    }
    undoAnswers = answers
  }

  /// Resets the task so that it runs again.
  mutating func reopen() {
    // A task that was undone needs no rollback until it starts again.
    if isUndoneWell, rollbackSkippedBy == nil {
      (isTouched, changeLog) = (false, ChangeLog(remainders: changeLog.remainders))
    } else if isProven, !isTouched {
      changeLog.wasPassed = true
    }
    if isTouched, outcome != nil, changeLog.lastEnd == nil { changeLog.lastEnd = endOrder }
    if isTouched, isProven, changeLog.lastSuccess == nil { changeLog.lastSuccess = endOrder }
    if isProven, isTouched { changeLog.provenAttempts = attempts.count }
    if hasSucceeded { attemptsBeforeRerun = attempts.count }
    if case .failed(let cause)? = outcome, undo == .none {
      earlierFailure = EarlierFailure(cause: cause, answers: lastAnswers)
    }
    phase = .toCome
    undo = .none
    (attemptsInSeries, rechecks, uncheckedRollback) = (0, 0, nil)
    (confirmedBy, hasLapsed) = (nil, false)
    answerDeadline = nil
    rollbackSkippedBy = nil
    lastAnswers = []
    undoAnswers = []
    wasCancelled = false
  }

  /// Prepares the task for a new owner, which repeats read-only checks and status requests.
  ///
  /// - Parameter hasBegunUndo: no check can tell any more whether the action had succeeded.
  mutating func takeOver(of step: @autoclosure () -> Step?, hasBegunUndo: Bool, at now: Timestamp) {
    if mayBeRunning, !attempts.isEmpty {
      if undo == .none { phase = .inFlight } else { undo = .inFlight }
      lastPoll = nil
      return
    }
    if case .inDoubt(let doubt) = phase, doubt != .edited, doubt != .cancelled, !hasBegunUndo,
      Self.hasEvidenceOfAction(step())
    {
      phase = .polling(since: now, .settling(doubt))
      lastPoll = nil
    } else if case .polling(_, let polling) = phase {
      phase = .polling(since: now, polling)
      lastPoll = nil
    }
    switch undo {
    case .none, .inDoubt(.changed), .inDoubt(.backupLost):
      // Compare the files again: someone may have changed or fixed them since.
      if !isDecided { isCompared = false }
      return
    case .inDoubt(.valueLost), .inDoubt(.actionUnfinished), .inDoubt(.undrainsLostHost),
      .inDoubt(.cancelled):
      return
    case .polling(_, let check): undo = .polling(since: now, check: check)
    case .settling(_, let doubt): undo = .settling(since: now, doubt)
    case .inDoubt(let doubt) where Self.hasEvidenceOfRollback(step()):
      undo = .settling(since: now, doubt)
    case .inFlight, .inDoubt, .ended: return
    }
    lastPoll = nil
  }

  /// A check can't show that the engine did its part of an action.
  private static func hasEvidenceOfAction(_ step: Step?) -> Bool {
    step?.action?.handover == nil && hasEvidence(step?.checks)
  }

  /// A check after a built-in rollback tests the service. It does not show that the files were restored.
  private static func hasEvidenceOfRollback(_ step: Step?) -> Bool {
    step?.rollback != .byAction && hasEvidence(step?.rollbackChecks)
  }

  /// An expression says nothing about the host. Nor does a check that needs an output of the action in doubt.
  private static func hasEvidence(_ checks: [Check]?) -> Bool {
    checks?.contains { $0.isAskedOnHost && !$0.readsOwnOutputs } ?? false
  }
}
