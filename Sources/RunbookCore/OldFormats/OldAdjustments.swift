/// Releases before 2.0 stored no adjustments, but worked them out each time that they read a run. Only for their events
/// does a replay still do so. `RunbookStore/OldFormats` converts all that needs no state.
extension RunState {
  func oldAdjustments(for event: Event) -> [Adjustment] {
    switch event {
    // Those releases wrote events of their own for what followed from another answer.
    case .answered: []
    // They did not name a guard whose failure was overridden.
    case .taskEnded: []
    // They let no host join a step of a reopened scope.
    case .scopeReopened(let scope): ScopeReopening(scope, in: self).adjustments(in: self)
    case .adopted(let adoption): (adjustments(for: event) ?? []) + readsOvertaken(by: adoption)
    default: adjustments(for: event) ?? []
    }
  }

  /// They decided only at the end of such a read whether it had to be repeated.
  private func readsOvertaken(by adoption: Adoption) -> [Adjustment] {
    if adoption.binding.inputs == binding.inputs { return [] }
    let renaming: StepRenaming = StepRenaming(names: adoption.renamed)
    let reads: [TaskID] = inFlight.compactMap { attempts[$0]?.task }.filter {
      index.step($0.step)?.changesHost == false
    }
    return [.tasks(.repeatLater, reads.map { renaming($0) })]
  }
}
