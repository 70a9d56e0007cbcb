extension ProbeAnswer {
  /// A host calls every status above 1 inconclusive, so only `RunState.interpreting` makes this combination.
  package var hasGivenUp: Bool { answer == .doesNotHold && status == GiveUp.status }
}

extension RunState {
  /// Turns the status of a check that gives up into a no, also under `not`.
  package func interpreting(_ answer: ProbeAnswer, of id: TaskID) -> ProbeAnswer {
    guard answer.status == GiveUp.status, answer.stage == .check, !answer.timedOut,
      let isRollback = tasks[id]?.isBeingUndone,
      let step = step(of: id, isRollback ? .rollback : .forward),
      let check = (isRollback ? step.rollbackChecks : step.checks).dropFirst(answer.index).first,
      GiveUp.isNamed(by: check, plan.environments[step.environment])
    else { return answer }
    var answer = answer
    answer.answer = .doesNotHold
    return answer
  }
}
