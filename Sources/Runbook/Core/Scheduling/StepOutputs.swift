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
    guard case .run? = step.action, let key = state.tasks[id]?.attempts.last else { return nil }
    let isMissing = step.outputs.contains { output in
      output.source == nil && isStale(id, output, state)
    }
    return isMissing ? key : nil
  }

  /// Whether an output that has no default has no value either.
  func isIncomplete(_ id: TaskID, _ state: RunState) -> Bool {
    step.outputs.contains { output in
      output.defaultValue == nil && isStale(id, output, state)
    }
  }

  func failure(at position: Int, _ end: ExchangeEnd) -> Failure {
    let name = position < step.outputs.count ? step.outputs[position].name : "output"
    return .output(name, end.outputProblem)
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
