extension RunState {
  /// Whether the step does the same as the one that it replaces, apart from its checks and those of its rollback.
  func changesOnlyChecks(of path: StepPath, from old: StepPath, in before: RunState) -> Bool {
    behaviourWithoutChecks(of: path) == before.behaviourWithoutChecks(of: old)
  }

  private func behaviourWithoutChecks(of path: StepPath) -> StepFacets.Behaviour? {
    guard var step = index.step(path) else { return nil }
    (step.checks, step.builtInRollbackChecks) = ([], nil)
    if case .code(let code, _) = step.rollback { step.rollback = .code(code, checks: []) }
    return StepFacets(plan: plan, binding: binding, index: index).of(step)
  }
}
