extension SchedulingPass {
  /// Does what the status of a task's values calls for. Returns nil if the task may go on with them.
  mutating func settle(_ status: ValueStatus, of id: TaskID, _ purpose: Attempt.Purpose = .forward)
    -> Advancement?
  {
    switch status {
    case .current: return nil
    case .absent(let failure): return fail(id, failure, purpose)
    case .stale(.decision(let reason)): return fail(id, .notStarted(reason), purpose)
    case .stale(.reading):
      reopen(id)
      return .active
    case .stale(.approval(let questions)):
      for question in questions { reopen(question) }
      if !questions.isEmpty { isAskingAgain = true }
      return .idle
    case .stale(.proposal(let questions)):
      for question in questions { record(.approvalLapsed(question)) }
      return .idle
    case .stale(.unanswered(let questions)):
      let progress = questions.compactMap { question in
        state.index.step(question.step).map {
          TaskScheduler($0).run(question, mayStart: true, &self)
        }
      }
      return progress.contains(.active) ? .active : .idle
    case .lost(let outputs): return recover(outputs, forRollbackOf: id)
    }
  }

  mutating func fail(_ id: TaskID, _ failure: Failure, _ purpose: Attempt.Purpose) -> Advancement {
    switch purpose {
    case .forward: end(id, .failed(failure))
    case .rollback: endRollback(id, .failed(failure))
    }
  }

  /// A rollback never runs on a guess. It waits for values that can still be read, and otherwise for an operator.
  private mutating func recover(_ outputs: [LostOutput], forRollbackOf id: TaskID) -> Advancement? {
    for lost in outputs where lost.cause == .unread {
      guard let step = state.index.step(lost.writer.step) else { continue }
      if StepOutputs(step).recover(lost.name, of: lost.writer, &self) { return .active }
    }
    let status = values(of: id).forRollback
    guard case .lost = status else { return settle(status, of: id, .rollback) }
    record(.doubtRaised(id, .valueLost))
    return .active
  }
}
