/// A check that did not hold at its last try, and that is tried again.
package struct WaitingCheck: Sendable {
  package let task: TaskState
  package let check: Check
  package let answer: ProbeAnswer
  /// When it is tried for the last time.
  package let deadline: Timestamp

  package var isRollback: Bool { task.isAskingUndo }

  package init?(_ task: TaskState, in state: RunState) {
    let (since, first): (Timestamp, Int?)
    switch (task.undo, task.phase) {
    case (.polling(let start, let check), _), (.none, .polling(let start, .afterAction(let check))):
      (since, first) = (start, check)
    case (.none, .polling(let start, .interrupted)), (.none, .polling(let start, .accepted)):
      (since, first) = (start, nil)
    default: return nil
    }
    guard let position = task.lastPoll == nil ? first : task.failedCheck,
      let step = state.step(of: task.id, task.isAskingUndo ? .rollback : .forward),
      let check = (task.isAskingUndo ? step.rollbackChecks : step.checks).dropFirst(position).first,
      check.within != nil, let answer = task.answer(ofCheck: position), answer.answer != .holds,
      !answer.hasGivenUp
    else { return nil }
    (self.task, self.check, self.answer) = (task, check, answer)
    deadline = state.lastTry(of: check, since: since, environment: step.environment)
  }

  package static func all(in state: RunState) -> [WaitingCheck] {
    state.tasks { $0.outcome == nil || $0.isAskingUndo }.compactMap { WaitingCheck($0, in: state) }
      .sorted { $0.task.id.description < $1.task.id.description }
  }
}

extension TaskState {
  /// The position of the check at which the last poll has ended.
  var failedCheck: Int? {
    if case .checkFailed(let position)? = lastPoll?.verdict { position } else { nil }
  }

  /// From the rollback, once that has begun.
  func answer(ofCheck position: Int) -> ProbeAnswer? {
    (undo == .none ? lastAnswers : undoAnswers).last { $0.stage == .check && $0.index == position }
  }
}
