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
    let steps = state.index.steps.filter { state.selects(nil, for: Instance($0.path)) != false }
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
    let outputs = groups.flatMap(state.selectors) + outputs(deciding: question.path)
    return outputs.flatMap(\.writers).flatMap(self.groups).contains(where: isNarrowed)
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

  /// The outputs in the conditions and lists that decide whether the step is reached. Without its hosts, an output
  /// takes its default.
  private func outputs(deciding step: StepPath) -> [OutputReference] {
    nodes(around: step).flatMap { node -> [OutputReference] in
      switch node.kind {
      case .step(let step):
        outputs(in: step.when, step.environment) + outputs(in: step.condition, step.environment)
      case .sequence(_, let when, let environment?): outputs(in: when, environment)
      case .loop(let loop): outputs(in: loop.items?.list, loop.environment)
      case .sequence, .parallel, .firstOf: []
      }
    }
  }

  private func outputs(in expression: Expression?, _ environment: Int) -> [OutputReference] {
    let meanings = state.plan.environments[environment].meanings
    return (expression?.names ?? []).flatMap { meanings[$0]?.pieces ?? [] }.compactMap {
      if case .output(let output) = $0 { output } else { nil }
    }
  }

  private func nodes(around step: StepPath) -> [PlanIndex.Node] {
    guard let own = state.index.node(of: step) else { return [] }
    return sequence(first: own) { state.index[$0].parent }.map { state.index[$0] }
  }
}
