/// Checks that read the outputs of their own step. They get a round of polls of their own, after the other checks
/// and the outputs. With `within`, the two rounds alternate, so that each try sees new values.
struct OwnOutputChecks {
  let step: Step

  /// Begins the round of these checks, if the host has yet to run them. A forecast runs them by itself.
  func begin(_ id: TaskID, _ pass: inout SchedulingPass) -> Bool {
    guard pass.waits, step.checks.contains(where: { $0.readsOwnOutputs && $0.isAskedOnHost }),
      pass.state.tasks[id]?.isCheckingOutputs == false
    else { return false }
    pass.record(.roundBegun(id, .checks))
    return true
  }

  /// Whether the check, having failed, waits for new values of the outputs.
  func awaitsNewValues(_ position: Int) -> Bool {
    step.checks.indices.contains(position) && step.checks[position].within != nil
      && step.rereads(for: step.checks[position])
  }

  /// Counts an output that could not be read as a failed try of a check that waits for it. Returns false if there is no
  /// such check, or if its time is up.
  func reread(_ id: TaskID, after failure: Failure, _ pass: inout SchedulingPass) -> Bool {
    guard case .output(let name, _) = failure, pass.state.tasks[id]?.outputFailure == nil,
      let position = step.checks.firstIndex(where: {
        $0.within != nil && $0.ownOutputs?.contains(name) == true
      })
    else { return false }
    return reread(id, for: position, &pass)
  }

  /// Reads the outputs again when the failed check is due. Returns false once its time is up.
  func reread(_ id: TaskID, for position: Int, _ pass: inout SchedulingPass) -> Bool {
    guard pass.waits, awaitsNewValues(position), let task = pass.state.tasks[id] else {
      return false
    }
    if case .polling(let since, _) = task.phase {
      guard
        case .at(let due) = pass.state.nextPollTime(
          of: step.checks, at: position, step.environment, task, answers: task.lastAnswers,
          since: since, atOnce: true, now: pass.now)
      else { return false }
      guard pass.now >= due else {
        pass.request(.wake(due))
        return true
      }
    }
    pass.record(.roundBegun(id, .outputs))
    return true
  }
}
