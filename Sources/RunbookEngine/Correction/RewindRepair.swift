import RunbookCore

/// A rewind works with the run's own runbook. What has failed in it takes its code from the edited one.
struct RewindRepair {
  private let state: RunState
  private let edit: Adoption

  init(of state: RunState, from edit: Adoption) { (self.state, self.edit) = (state, edit) }

  /// Nil if the edit corrects nothing that has failed.
  func adoption(by person: String) -> Adoption? {
    guard state.corrections.rewind != nil else { return nil }
    let (index, shown) = (
      PlanIndex(edit.plan), PlanIndex(state.corrections.pendingAdoption?.plan ?? state.plan)
    )
    let notUndone = Set(state.tasks(where: \.isUndoneBadly).map(\.id.step))
    let notMade = Set(state.reinstated.filter { state.tasks[$0]?.hasFailed == true }.map(\.step))
    var plan = state.plan
    plan.updateSteps { step in
      guard let edited = index.step(edit.renamed[step.path] ?? step.path) else { return }
      if notMade.contains(step.path), !step.changesFiles, !edited.changesFiles, edited.changesHost {
        (step.requires, step.checks) = (edited.requires, edited.checks)
        (step.action, step.rollback) = (edited.action, edited.rollback)
      }
      if notUndone.contains(step.path),
        Self.corrects(step, edited, shown: shown.step(edited.path) ?? step)
      {
        step.rollback = edited.rollback
      }
    }
    return plan == state.plan
      ? nil : Adoption(plan: plan, binding: state.binding, sources: edit.sources, by: person)
  }

  /// A rollback that was edited together with its action belongs to the new action.
  ///
  /// - Parameter shown: the step as it was when the rewind began.
  private static func corrects(_ step: Step, _ edited: Step, shown: Step) -> Bool {
    guard step.rollbackText != nil, let code = edited.rollbackText, code != step.rollbackText else {
      return false
    }
    return edited.action?.source == step.action?.source || code != shown.rollbackText
  }
}
