/// Checks that have to hold for some time without a break: `check … for D`.
extension RunState {
  /// The task's checks that hold now but not yet for long enough, each with the time it must hold until.
  package func holding(_ task: TaskState) -> [(check: Check, until: Timestamp)] {
    guard task.lastPoll?.verdict == .complete, let last = task.lastPollAt,
      let since = task.heldSince,
      let step = index.step(task.id.step)
    else { return [] }
    var checks = step.checks.filter { $0.readsOwnOutputs == task.isCheckingOutputs }
    if task.isAskingUndo { checks = step.rollbackChecks }
    return checks.compactMap { check in
      guard check.mustGoOnHolding, let length = amount(check.length, environment: step.environment),
        last < since + length
      else { return nil }
      return (check, since + length)
    }
  }

  /// When to poll the `holding` checks next; nil if there are none.
  func nextPoll(at task: TaskState) -> Timestamp? {
    guard let last = task.lastPollAt, let step = index.step(task.id.step) else { return nil }
    return holding(task).map { check, until in
      min(last + pause(after: check, environment: step.environment), until)
    }.min()
  }

  /// Milliseconds between two polls of a check.
  func pause(after check: Check?, environment: Int) -> Int {
    max(50, amount(check?.every, environment: environment) ?? 1000)
  }

  /// Whether this poll follows the previous one without a gap. False if the engine stalled in between.
  func isSeamless(_ task: TaskState, _ answers: [ProbeAnswer], at time: Timestamp) -> Bool {
    guard let due = nextPoll(at: task) else { return false }
    return time <= due + answers.reduce(60_000) { $0 + ($1.duration ?? 0) }
  }
}

extension Check {
  var mustGoOnHolding: Bool { length != nil && isAskedOnHost }
}
