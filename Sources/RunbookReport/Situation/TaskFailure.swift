import RunbookCore

/// The failure of a task or of its rollback, with all that is known about its cause.
package struct TaskFailure: Sendable {
  package let task: TaskState
  package let step: Step
  package let cause: Failure
  package let isRollback: Bool
  /// The check that failed; nil if the failure has another cause.
  package let check: Check?
  /// What the failed check or output printed.
  package let answer: ProbeAnswer?
  /// What the runbook says to do, with the host's values filled in.
  package let remedy: String?
  /// The action's own words for the cause.
  package let explanation: Phrase?
  /// The last lines that the action printed.
  package let tail: [String]
  /// The file is written, and only its `apply` has failed.
  package let isWritten: Bool
  /// A check with `else result` has said no. The result explains it, so `check` and `answer` are nil.
  package let isVerdict: Bool

  /// The cause in half a sentence.
  package var reason: String {
    explanation?.english
      ?? FailureWords.of(
        cause, answer.map { [$0] } ?? [],
        action: isWritten ? "the file is written, but its `apply`" : "the action")
  }

  /// Whether a cancel caused it.
  package var isCancelled: Bool { isRollback ? cause == .cancelled : task.wasCancelled }

  /// A task counts even after it was rolled back, and after an adoption has removed its step.
  static func all(in state: RunState, _ evidence: RunEvidence, hasResult: Bool) -> [TaskFailure] {
    let failed = Dictionary(grouping: state.troubledTasks, by: \.id.step)
    if failed.isEmpty { return [] }
    // The failure that a rewind is correcting would only hide what stops the rewind.
    let stretch = state.corrections.stretch(in: state.index)
    return (state.index.steps + state.removedSteps).flatMap { step in
      (failed[step.path] ?? []).sorted { $0.id.description < $1.id.description }.flatMap { task in
        let isCorrected =
          stretch?.contains(task.id.instance) == true && !state.reinstated.contains(task.id)
        return (isCorrected ? [true] : [false, true]).compactMap {
          TaskFailure(task, step, isRollback: $0, state, evidence, hasResult: hasResult)
        }
      }
    }
  }

  private init?(
    _ task: TaskState, _ step: Step, isRollback: Bool, _ state: RunState, _ evidence: RunEvidence,
    hasResult: Bool
  ) {
    switch (isRollback, task.phase, task.undo) {
    case (false, .ended(.failed(let failure)), _), (true, _, .ended(.failed(let failure))):
      cause = failure
    default: return nil
    }
    self.task = task
    self.step = step
    self.isRollback = isRollback
    let failed = cause.check(of: step, isRollback: isRollback)
    let said = cause.answer(among: isRollback ? task.undoAnswers : task.lastAnswers)
    isVerdict = hasResult && !isRollback && failed?.isVerdict == true && said?.answer != .cannotTell
    (check, answer) = isVerdict ? (nil, nil) : (failed, said)
    remedy = failed?.remedy.map {
      ColouredText.plain(state.text($0, for: task.id, environment: step.environment))
    }
    let isTimedOut = if case .action(_, timedOut: true) = cause { true } else { false }
    tail = (isRollback ? evidence.undoTails : evidence.tails)[task.id] ?? []
    isWritten = !isRollback && step.apply != nil && evidence.files[task.id] == .written
    if isVerdict {
      explanation = Phrase(english: "see the result", french: "voir le résultat")
    } else if isTimedOut {
      explanation = isRollback ? nil : step.action?.kind.timeoutExplanation
    } else if !isRollback, !isWritten, !tail.isEmpty {
      explanation = cause.refusal(of: step)
    } else {
      explanation = nil
    }
  }
}

extension [TaskFailure] {
  /// The runbook's own advice is a new run, which the last line must not contradict.
  var adviseNewRun: Bool {
    !isEmpty && allSatisfy { $0.remedy?.hasPrefix("start a new run") == true }
  }

  /// The command for a new run, if a resume can't help.
  var newRun: NextCommand? {
    guard isVerdict || adviseNewRun else { return nil }
    let dropsLimit = contains { $0.remedy?.hasPrefix("start a new run without --limit") == true }
    return .startAgain(on: dropsLimit ? [] : nil)
  }

  /// A check has judged the run's result, and no action has failed that a resume could repeat.
  var isVerdict: Bool {
    contains(where: \.isVerdict) && allSatisfy { $0.isVerdict || !$0.step.changesHost }
  }
}

extension RunState {
  /// The run has only looked, and has given its verdict. A resume would judge the same old facts.
  package var isFinishedDiagnosis: Bool {
    outcome == .failed && !hasTouchedHosts && RunSituation(asJournaled: self).failures.isVerdict
  }
}
