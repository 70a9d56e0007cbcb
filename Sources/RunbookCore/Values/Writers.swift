/// Which steps set the outputs that a step or a block reads.
extension RunState {
  /// Those that decide whether the node runs, and on which hosts or items.
  func writers(deciding node: PlanIndex.Node) -> Set<StepPath> {
    Set(outputs(deciding: node).flatMap(\.writers))
  }

  /// Those that a step reads once it runs: in its code, its checks and its question.
  func writers(readBy node: PlanIndex.Node) -> Set<StepPath> {
    guard case .step(let step) = node.kind else { return [] }
    let names: [String] =
      (step.requires + step.unless + step.checks).flatMap(\.names) + (step.question?.names ?? [])
    return Set(
      outputs(usedBy: step).union(outputs(named: Set(names), in: step.environment))
        .flatMap(\.writers)
    ).subtracting([step.path])
  }

  /// Whether a condition has kept the run from entering the step or phase.
  func isSkipped(_ place: Instance) -> Bool {
    leftOutScopes.contains(place) || steps[place]?.isLeftOut == true
  }

  private func outputs(deciding node: PlanIndex.Node) -> Set<OutputReference> {
    var read: Set<OutputReference> = Set(node.group.map(selectors) ?? [])
    if let (when, environment) = node.when {
      read.formUnion(outputs(named: Set(when.names), in: environment))
    }
    if case .step(let step) = node.kind, let condition = step.condition {
      read.formUnion(outputs(named: Set(condition.names), in: step.environment))
    }
    if let loop = node.loop, let items = loop.items {
      read.formUnion(outputs(named: Set(items.list.names), in: loop.environment))
    }
    return read
  }
}

extension PlanIndex.Node {
  var when: (condition: Expression, environment: Int)? {
    switch kind {
    case .step(let step): step.when.map { ($0, step.environment) }
    case .sequence(_, let when?, let environment?): (when, environment)
    case .sequence, .loop, .parallel, .firstOf: nil
    }
  }
}

extension PlanIndex {
  /// The read-only requirements, checks and questions at or in a place.
  package func guards(in place: Instance) -> [Step] {
    guard let node = node(named: place.path) else { return [] }
    return ([place.path] + paths(in: node)).compactMap(step).filter(\.isReadOnlyGuard)
  }
}
