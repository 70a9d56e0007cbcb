import RunbookCore

/// Tasks of one step that failed for the same reason.
package struct FailureRow: Sendable {
  package var step: StepPath
  package var title: String?
  package var hosts: [String] = []
  package var failure: Failure
  /// The action's own words for the failure.
  package var explanation: Phrase?
  /// The check answered "can't tell" rather than "does not hold".
  package var isUnknown: Bool = false
  /// Its rollback failed, not the step itself.
  package var isRollback: Bool = false
  /// The failed check, as written in the runbook; empty if the failure was not a check's.
  package var asked: String = ""
  /// The first line that the check printed; empty if there is none.
  package var found: String = ""
  /// The further lines that show why it has failed.
  package var alsoFound: [String] = []
  /// The check's exit status, if one ran.
  package var status: Int?
  /// What the runbook says to do; it may name the host.
  package var remedies: [String] = []
  /// The tasks whose action failed, each with the last lines that it printed.
  package var actions: [(task: TaskID, tail: [String])] = []

  /// The remedies and the commands that show the actions' output, for a document that can't link to it.
  func advice(in state: RunState) -> [String] {
    remedies
      + actions.map { Commands().logs(state.runID, state.commandName(of: $0.task)) }.withoutRepeats
  }
}

extension RunSituation {
  /// The failures in step order, with those of whole steps. Cancelled tasks don't count.
  package func failureRows(_ state: RunState) -> [FailureRow] {
    let failedSteps = state.steps.filter { $0.value.failure != nil }
    if failures.isEmpty, failedSteps.isEmpty { return [] }
    let byStep = Dictionary(grouping: failures.filter { !$0.isCancelled }, by: \.step.path)
    return (state.index.steps + state.removedSteps).flatMap { step in
      var rows: [FailureRow] = []
      for failure in byStep[step.path] ?? [] { FailureRow(failure).merge(into: &rows) }
      let own = failedSteps.filter { $0.key.path == step.path }.compactMap(\.value.failure)
      return rows + own.map { FailureRow(step: step.path, title: step.title, failure: $0) }
    }
  }
}

extension FailureRow {
  fileprivate init(_ failed: TaskFailure) {
    let printed = [failed.answer?.text ?? [], failed.answer?.errorText ?? []]
    self.init(
      step: failed.step.path, title: failed.step.title,
      hosts: failed.task.id.target.label.map { [$0] } ?? [],
      failure: failed.cause, explanation: failed.explanation,
      isUnknown: failed.answer?.answer == .cannotTell,
      isRollback: failed.isRollback, asked: failed.check?.text ?? "",
      found: printed.map { Printable.firstLine($0).text }.first { !$0.isEmpty } ?? "",
      status: failed.answer?.status, remedies: failed.remedy.map { [$0] } ?? [])
    alsoFound = Array((failed.answer.map { CheckExcerpt($0).markedLines } ?? []).dropFirst())
    if failed.isWritten {
      explanation = Phrase(
        english: failed.reason, french: "le fichier est écrit, mais son `apply` a échoué")
    }
    if case .action = failure { actions = [(failed.task.id, failed.tail)] }
  }

  /// Joins the row of the hosts that failed in the same way.
  fileprivate func merge(into rows: inout [FailureRow]) {
    let like = rows.firstIndex {
      $0.failure == failure && $0.isRollback == isRollback && $0.found == found
        && $0.alsoFound == alsoFound && $0.status == status
    }
    guard let like else { return rows.append(self) }
    rows[like].hosts += hosts.filter { !rows[like].hosts.contains($0) }
    rows[like].remedies += remedies.filter { !rows[like].remedies.contains($0) }
    rows[like].actions += actions
  }
}
