extension RunState {
  /// Whether the step does the same as the one that it replaces, apart from its checks and those of its rollback.
  func changesOnlyChecks(of path: StepPath, from old: StepPath, in before: RunState) -> Bool {
    let (step, former) = (stepWithoutChecks(path), before.stepWithoutChecks(old))
    guard let step, let former else { return step == former }
    let (was, becomes) = StepFacets(before).of(former, and: step, in: StepFacets(self))
    return was == becomes
  }

  private func stepWithoutChecks(_ path: StepPath) -> Step? {
    guard var step = index.step(path) else { return nil }
    (step.checks, step.builtInRollbackChecks) = ([], nil)
    if case .code(let code, _) = step.rollback { step.rollback = .code(code, checks: []) }
    return step
  }
}
