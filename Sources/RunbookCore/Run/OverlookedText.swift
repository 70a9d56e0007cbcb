import RunbookPlan

extension Check {
  /// The text of a `not CODE says TEXT`.
  package var unwantedText: Template? {
    guard isNegated, case .code(_, let says) = subject else { return nil }
    return says
  }
}

extension RunState {
  /// Whether a `not … says` held for a failing command that printed the text, or more errors than are kept.
  ///
  /// Only its author knows whether that is the answer, as from `nginx -t`, or a complaint that repeats a name, as from `id`.
  package func mayOverlookText(_ answer: ProbeAnswer, of id: TaskID, isRollback: Bool = false)
    -> Bool
  {
    guard answer.answer == .holds, answer.status == 1, let step = index.step(id.step),
      let unwanted = step.check(answer.stage, answer.index, isRollback: isRollback)?.unwantedText
    else { return false }
    let sought: String = text(unwanted, for: id, environment: step.environment)
    return answer.errorText.count >= ProbeAnswer.mostErrorText
      || [answer.text, answer.errorText].contains {
        String(decoding: $0, as: UTF8.self).contains(sought)
      }
  }
}
