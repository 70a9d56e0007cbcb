/// When a run of `run --at` is to start, and the answers that it has got beforehand.
///
/// Such an answer is for a start at that time. It is used once, and lapses when the run stops for anything else.
package struct Deferral: Codable, Sendable {
  /// Nil once a process has taken the run up.
  package private(set) var until: Timestamp?
  private(set) var answers: [StepPath: Annotation] = [:]

  mutating func apply(_ event: Event) {
    switch event {
    case .ownerLeft(.deferred(let time)): until = time
    case .ownerTook: until = nil
    case .ownerLeft, .cancelRequested, .closeRequested, .runEnded: answers = [:]
    case .confirmed(let id, _, _), .denied(let id, _, _): answers[id.step] = nil
    case .annotated(let annotation):
      guard until != nil, case .answeredAhead(let id, _, _) = annotation.subject else { return }
      answers[id.step] = annotation
    default: break
    }
  }
}

/// A yes or a no that was given before the run began.
package struct AnswerAhead: Sendable {
  package let isApproved: Bool
  package let comment: String?
  package let by: String
}

extension RunState {
  /// The `confirm` steps of a deferred run whose question is known already: they are in no loop, and show only inputs and constants.
  package var questionsAhead: [Step] {
    guard deferral.until != nil else { return [] }
    return index.steps.filter { step in
      guard case .confirm? = step.action, step.askedValue == nil,
        let node = index.node(of: step.path)
      else { return false }
      let meanings = plan.environments[step.environment].meanings
      return index.batchDepth(of: node) == 0 && !omittedSteps.contains(step.path)
        && (step.question?.names ?? []).allSatisfy { name in
          switch meanings[name] {
          case .input?, .literal?: true
          default: false
          }
        }
    }
  }

  /// Nil also if the proposal is no longer the one that the person has seen.
  package func answerAhead(to step: StepPath) -> AnswerAhead? {
    guard let annotation = deferral.answers[step], proposalEdits.isEmpty,
      case .answeredAhead(_, let isApproved, let comment) = annotation.subject
    else { return nil }
    return AnswerAhead(isApproved: isApproved, comment: comment, by: annotation.by)
  }
}

extension RunSummary {
  /// When it is to start, if it is deferred.
  package var dueAt: Timestamp? {
    if case .stopped(.deferred(let time)) = state { time } else { nil }
  }
}
