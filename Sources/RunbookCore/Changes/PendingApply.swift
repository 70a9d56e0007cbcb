/// `unless` skips a step's file action, but not the `apply` that an earlier attempt has left pending. Here the first
/// attempt makes `unless` true and fails to reload, the second finds that `unless` holds, and a third only reloads:
///
///     unless `grep -q new /etc/app`  write "/etc/app" { content "new" }  apply `reload`  retry 2
package struct PendingApply {
  private let step: Step
  private let task: TaskState
  private let state: RunState

  package init(_ step: Step, _ task: TaskState, in state: RunState) {
    self.step = step
    self.task = task
    self.state = state
  }

  /// Whether the task's next attempt, or the one in flight, runs `apply` without the action. The host knows whether
  /// a file has really changed.
  package var isAllThatIsLeft: Bool {
    guard step.apply != nil else { return false }
    if let key = task.attempts.last, state.inFlight.contains(key),
      task.changeLog.applying.contains(key)
    {
      return true
    }
    guard !step.unless.isEmpty else { return false }
    let earlier = task.attempts.filter { !state.inFlight.contains($0) }
      .compactMap { state.attempts[$0] }.filter { $0.attempt.purpose == .forward }
    // Once the task has been reopened, perhaps with an edited step, `unless` is asked again.
    let underway = task.attempts.count(where: state.inFlight.contains)
    let last = task.attemptsInSeries > underway ? earlier.last : nil
    if last.map(Self.isFound) == true { return true }
    guard task.isTouched else { return false }
    guard let action = earlier.last(where: { $0.end == nil || $0.end?.status != nil }),
      action.end?.status != 0
    else { return false }
    return last?.end?.verdict == .satisfied
      || step.unless.contains { !$0.isAskedOnHost && !state.isFalse($0, task.id, step) }
  }

  /// The attempts that only ran an `apply`, although no attempt of the task need have written a file.
  package var attemptsWithoutFile: Set<AttemptKey> {
    let all = task.attempts.compactMap { state.attempts[$0] }
    return task.changeLog.applying.union(
      zip(all, all.dropFirst()).filter { Self.isFound(by: $0.0) }.map(\.1.id))
  }

  /// Whether `unless` has held in this attempt, and the host has noted an `apply` as pending, perhaps for another run.
  private static func isFound(by attempt: AttemptState) -> Bool {
    attempt.end?.verdict == .satisfied
      && attempt.answers.contains {
        $0.survey == .pendingApply && !$0.text.isEmpty
      }
  }
}
