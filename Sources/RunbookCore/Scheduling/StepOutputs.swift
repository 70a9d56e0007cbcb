/// Gives the outputs of one step their values.
struct StepOutputs {
  enum Problem {
    /// The host sent no answer for the output of that name.
    case unanswered(String)
    case invalid(Failure)

    var failure: Failure {
      switch self {
      case .unanswered(let name): .output(name, "the host did not send its value")
      case .invalid(let failure): failure
      }
    }
  }

  private let step: Step

  init(_ step: Step) { self.step = step }

  /// Journals every output that the host has answered, up to the first problem.
  func take(_ id: TaskID, _ pass: inout SchedulingPass) -> Problem? {
    if let failure = pass.state.tasks[id]?.outputFailure { return .invalid(failure) }
    let answers = pass.state.tasks[id]?.lastAnswers ?? []
    for (position, output) in step.outputs.enumerated() where output.source != nil {
      guard isStale(id, output, pass.state) else { continue }
      guard let answer = answers.first(where: { $0.stage == .output && $0.index == position })
      else { return .unanswered(output.name) }
      // The driver keeps the value of a secret output; it is never journaled.
      if pass.state.index.secretFlow.contains(step.path, output.name) { continue }
      do {
        let value = try Value(answer: answer, as: output.type)
        pass.record(.outputSet(id, name: output.name, value: value))
      } catch {
        return .invalid(.output(output.name, error.text))
      }
    }
    return nil
  }

  /// The attempt whose printed output is still to be read as the value of an output.
  func attemptToRead(_ id: TaskID, _ state: RunState) -> AttemptKey? {
    guard case .run? = step.action,
      let key = state.lastAction(of: id)?.attempt.key ?? state.tasks[id]?.attempts.last
    else { return nil }
    let isMissing = step.outputs.contains { output in
      output.source == nil && isStale(id, output, state)
    }
    return isMissing ? key : nil
  }

  /// Whether an output has no value. Its default does not count: that is for an action that did not run.
  func isIncomplete(_ id: TaskID, _ state: RunState) -> Bool {
    step.outputs.contains { isStale(id, $0, state) }
  }

  /// Tries to get a value that was not read when the action ended, for example because a check failed.
  /// Returns true while that is underway.
  func recover(_ name: String, of id: TaskID, _ pass: inout SchedulingPass) -> Bool {
    guard let task = pass.state.tasks[id], task.outputFailure == nil,
      let output = step.outputs.first(where: { $0.name == name })
    else { return false }
    if output.source == nil {
      guard let action = pass.state.lastAction(of: id), action.end?.status == 0,
        !action.output.isCut
      else { return false }
      pass.request(.readOutput(action.attempt.key))
      return true
    }
    guard task.isAtRest else { return false }
    switch task.lastPoll?.verdict {
    case nil, .checkFailed?:
      return pass.request(.poll(id), for: id)
        || !Participation(of: pass.state.site(of: id), in: pass.state).isGivenUp
    case .complete?: _ = take(id, &pass)
    case _?: break
    }
    return false
  }

  func failure(at position: Int, _ end: ExchangeEnd, _ answers: [ProbeAnswer]) -> Failure {
    let name = position < step.outputs.count ? step.outputs[position].name : "output"
    guard case .outputFailed(_, nil) = end.verdict,
      let answer = answers.last(where: { $0.stage == .output && $0.index == position }),
      answer.status != 0
    else { return .output(name, end.outputProblem) }
    return .output(
      name,
      answer.timedOut ? "its code timed out" : "its code exited with status \(answer.status)")
  }

  /// A value from an earlier attempt counts as missing.
  private func isStale(_ id: TaskID, _ output: OutputDeclaration, _ state: RunState) -> Bool {
    !(state.tasks[id]?.outputsSet.contains(output.name) ?? false)
  }
}

extension ExchangeEnd {
  /// Why an output's `from` code produced no value.
  package var outputProblem: String {
    switch verdict {
    case .outputFailed(_, let reason?), .notStarted(let reason): reason
    default: "its code did not exit with 0"
    }
  }
}
