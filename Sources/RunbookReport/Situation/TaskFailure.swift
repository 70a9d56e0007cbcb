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
  static func all(in state: RunState, _ evidence: RunEvidence) -> [TaskFailure] {
    let failed = Dictionary(
      grouping: state.tasks { $0.hasFailed || $0.isUndoneBadly }, by: \.id.step)
    if failed.isEmpty { return [] }
    return (state.index.steps + state.removedSteps).flatMap { step in
      (failed[step.path] ?? []).sorted { $0.id.description < $1.id.description }.flatMap { task in
        [false, true].compactMap { TaskFailure(task, step, isRollback: $0, state, evidence) }
      }
    }
  }

  private init?(
    _ task: TaskState, _ step: Step, isRollback: Bool, _ state: RunState, _ evidence: RunEvidence
  ) {
    switch (isRollback, task.phase, task.undo) {
    case (false, .ended(.failed(let failure)), _), (true, _, .ended(.failed(let failure))):
      cause = failure
    default: return nil
    }
    self.task = task
    self.step = step
    self.isRollback = isRollback
    check = cause.check(of: step, isRollback: isRollback)
    answer = cause.answer(among: isRollback ? task.undoAnswers : task.lastAnswers)
    remedy = check?.remedy.map { state.text($0, for: task.id, environment: step.environment) }
    explanation = isRollback ? nil : step.action?.kind.explanation(of: cause)
    tail = (isRollback ? evidence.undoTails : evidence.tails)[task.id] ?? []
    isWritten = !isRollback && evidence.files[task.id] == .written
  }
}
