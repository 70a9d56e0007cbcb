import RunbookCore

/// A rewind works with the run's own runbook. What has failed in it takes its code from the edited one, and a
/// machine is reached at its corrected address.
struct RewindRepair {
  private let state: RunState
  private let edit: Adoption

  init(of state: RunState, from edit: Adoption) { (self.state, self.edit) = (state, edit) }

  /// Nil if the edit corrects neither.
  func adoption(by person: String) -> Adoption? {
    let (plan, binding) = (repairedPlan, readdressed)
    return plan == state.plan && binding == state.binding
      ? nil : Adoption(plan: plan, binding: binding, sources: edit.sources, by: person)
  }

  /// The steps whose rollback is edited, and runs as it was all the same.
  var oldRollbacks: Set<StepPath> {
    let (used, edited) = (PlanIndex(repairedPlan), PlanIndex(edit.plan))
    let steps = used.steps.filter { step in
      let code = edited.step(edit.renamed[step.path] ?? step.path)?.rollbackText
      return step.rollbackText != nil && code != nil && code != step.rollbackText
    }
    return Set(steps.map(\.path))
  }

  /// Another row for a container is another container, in which there is nothing to undo.
  private var readdressed: Binding {
    var binding = state.binding
    binding.hosts = binding.hosts.map { old in
      guard var new = edit.binding.host(old.name), new.account != old.account,
        old.containerClient == nil, new.containerClient == nil
      else { return old }
      new.columns = old.columns
      return new
    }
    return binding
  }

  private var repairedPlan: Plan {
    guard state.corrections.rewind != nil else { return state.plan }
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
    return plan
  }

  /// A rollback that was edited together with its action belongs to the new action.
  ///
  /// - Parameter shown: the step as it was when the rewind began.
  private static func corrects(_ step: Step, _ edited: Step, shown: Step) -> Bool {
    guard step.rollbackText != nil, let code = edited.rollbackText, code != step.rollbackText else {
      return false
    }
    return edited.action?.source == step.action?.source
      || edited.action?.source == shown.action?.source && code != shown.rollbackText
  }
}
