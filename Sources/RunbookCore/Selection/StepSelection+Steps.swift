package enum SelectionProblem: Error, Hashable, Sendable {
  case unknown(String, candidates: [String])
  case ambiguous(String, paths: [String])
  /// It names an `apply` or a `rollback` block.
  case dependent(String)
  case nothingLeft
  /// An edit removes this omitted step and adds others, of which one may be its successor.
  case replaced(StepPath)
}

extension Binding {
  /// A copy that runs only the selected steps.
  ///
  /// - Parameter earlier: the run that adopts this plan. Its steps stay in or out, wherever the edit has moved them.
  package func selecting(_ selection: StepSelection, of plan: Plan, after earlier: RunState? = nil)
    throws(SelectionProblem) -> Binding
  {
    if selection.isEmpty { return self }
    let index = PlanIndex(plan)
    let kept: Set<StepPath>
    if let earlier {
      kept = try earlier.selectedSteps(
        in: index, after: PlanDifference(from: earlier.plan, earlier.binding, to: plan, self))
    } else {
      kept = try selection.steps(in: index)
    }
    let chosen = index.steps.filter { !$0.followsOthers && kept.contains($0.path) }
    if chosen.isEmpty { throw .nothingLeft }
    var binding = self
    binding.selection = selection
    binding.omitted =
      index.steps.filter {
        $0.followsOthers ? !index.isNeeded($0, by: chosen) : !kept.contains($0.path)
      }.map(\.path).unlessEmpty
    return binding
  }
}

extension RunState {
  /// An added step is wanted, unless `--skip` names it, or the run leaves out the rest of its phase.
  fileprivate func selectedSteps(in edited: PlanIndex, after difference: PlanDifference)
    throws(SelectionProblem) -> Set<StepPath>
  {
    if let gone = difference.removed.first(where: { omits($0) }), !difference.added.isEmpty {
      throw .replaced(gone)
    }
    let names = Dictionary(difference.renamed.map { ($0.old, $0.new) }) { $1 }
    let (paths, added) = (Set(edited.steps.map(\.path)), Set(difference.added))
    let omitted = Set((binding.omitted ?? []).map { names[$0] ?? $0 })
    let skipped = (binding.selection?.skip ?? []).flatMap(edited.nodes(endingIn:)).map(\.id)
    let unwanted = added.filter { step in
      edited.ids(around: step).contains { block in
        let others = paths.intersection(edited.paths(in: block)).subtracting(added)
        return skipped.contains(block)
          || block != edited.root && !others.isEmpty && others.isSubset(of: omitted)
      }
    }
    return paths.subtracting(omitted).subtracting(unwanted)
  }
}

extension StepSelection {
  fileprivate func steps(in index: PlanIndex) throws(SelectionProblem) -> Set<StepPath> {
    var kept = Set(only.isEmpty ? index.steps.map(\.path) : [])
    for name in only { kept.formUnion(try index.steps(selectedBy: name)) }
    for name in skip { kept.subtract(try index.steps(selectedBy: name)) }
    guard let startAt else { return kept }
    let first = try index.steps(selectedBy: startAt).first
    return kept.subtracting(index.steps.map(\.path).prefix { $0 != first })
  }
}

extension PlanIndex {
  /// The paths of the steps and phases. Other blocks have generated names, in parentheses.
  package var selectableNames: [String] {
    nodes.dropFirst().map(\.name).filter { !$0.hasSuffix(")") && step($0)?.followsOthers != true }
  }

  fileprivate func steps(selectedBy name: String) throws(SelectionProblem) -> [StepPath] {
    let fitting = nodes(endingIn: name)
    guard let node = fitting.first(where: { $0.name == name }) ?? fitting.first else {
      throw .unknown(name, candidates: selectableNames)
    }
    guard node.name == name || fitting.count == 1 else {
      throw .ambiguous(name, paths: fitting.map(\.name))
    }
    let inside = steps.filter {
      !$0.followsOthers && encloses(Instance(node.name), Instance($0.path))
    }
    if inside.isEmpty { throw .dependent(name) }
    return inside.map(\.path)
  }

  fileprivate func isNeeded(_ step: Step, by chosen: [Step]) -> Bool {
    guard let block = step.rollbackBlock else {
      return chosen.contains { applies[$0.path]?.contains(step.path) == true }
    }
    guard let scope = node(named: block).flatMap({ self[$0].parent }) else { return true }
    return chosen.contains {
      $0.undoneBy == block
        || $0.changesHost && encloses(Instance(self[scope].name), Instance($0.path))
          && follows(Instance($0.path), Instance(block))
    }
  }
}

extension Step {
  /// It completes or undoes the changes of other steps, and so runs only with them.
  var followsOthers: Bool { isApply == true || rollbackBlock != nil }
}
