/// Finds the questions with named approvers that a `--limit` may keep from being asked, while a later change still runs.
/// With `--limit web`, the cache is purged and the DBA is never asked:
///
///     step go on db { confirm "May $host take the load?" by "dba" }
///     step purge on web { run `purge` point of no return "the cache is gone" }
package struct LimitedApprovals {
  private let state: RunState

  /// - Parameter binding: with the limit applied.
  package init(_ plan: Plan, _ binding: Binding) {
    state = RunState(plan: plan, binding: binding)
  }

  /// The first such question, and the first change after it.
  package var firstSkipped: (question: StepPath, change: StepPath)? {
    guard state.binding.lost != nil else { return nil }
    let steps = state.index.steps.filter {
      isDecidedDuringRun($0) || state.selects(nil, for: Instance($0.path)) != false
    }
    let changes = steps.filter { $0.changesHost && !groups(of: $0.path).contains(where: isEmptied) }
    for question in steps where question.answerers != nil && mayBeSkipped(question) {
      let place = Instance(question.path)
      if let change = changes.first(where: { state.index.follows(Instance($0.path), place) }) {
        return (question.path, change.path)
      }
    }
    return nil
  }

  private func mayBeSkipped(_ question: Step) -> Bool {
    let groups = groups(of: question.path)
    if groups.contains(where: isEmptied) { return true }
    // Which hosts an output will select is not known yet, so any that the limit removes may be the one.
    if groups.contains(where: { state.plan.group($0)?.within != nil && isNarrowed($0) }) {
      return true
    }
    if question.condition != nil, let group = question.group, isNarrowed(group) {
      let place = Instance(question.path)
      let hosts = state.members(of: group, at: nil)
      if !hosts.contains(where: { state.selects($0, for: place) == true }) { return true }
    }
    // What a step finds on fewer hosts can reach a condition in any way, also through a local step or a file.
    return isDecidedDuringRun(question)
      && state.index.steps.contains { step in
        step.path != question.path && self.groups(of: step.path).contains(where: isNarrowed)
          && !state.index.follows(Instance(step.path), Instance(question.path))
      }
  }

  private func isNarrowed(_ group: GroupID) -> Bool {
    state.binding.lost?[state.inventoryGroup(of: group)] != nil
  }

  private func isEmptied(_ group: GroupID) -> Bool {
    isNarrowed(group) && state.binding.groups[state.inventoryGroup(of: group)]?.isEmpty != false
  }

  /// The group of the step, and those of the `rolling` blocks around it.
  private func groups(of step: StepPath) -> [GroupID] {
    nodes(around: step).compactMap { node in
      if case .step(let step) = node.kind { step.group } else { node.loop?.group }
    }
  }

  /// Whether earlier steps decide if this one is reached: by a condition or guard, a list, a group or a failed alternative.
  private func isDecidedDuringRun(_ step: Step) -> Bool {
    if groups(of: step.path).contains(where: { state.plan.group($0)?.within != nil }) {
      return true
    }
    return nodes(around: step.path).contains { node in
      switch node.kind {
      case .step(let step):
        !step.unless.isEmpty
          || [step.when, step.condition].contains { isDecidedDuringRun($0, step.environment) }
      case .sequence(_, let when, let environment?): isDecidedDuringRun(when, environment)
      case .loop(let loop): isDecidedDuringRun(loop.items?.list, loop.environment)
      case .firstOf: true
      case .sequence, .parallel: false
      }
    }
  }

  private func isDecidedDuringRun(_ expression: Expression?, _ environment: Int) -> Bool {
    let meanings = state.plan.environments[environment].meanings
    return expression?.names.contains { meanings[$0]?.isKnownBeforeRun == false } ?? false
  }

  private func nodes(around step: StepPath) -> [PlanIndex.Node] {
    guard let own = state.index.node(of: step) else { return [] }
    return sequence(first: own) { state.index[$0].parent }.map { state.index[$0] }
  }
}
