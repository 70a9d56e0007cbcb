/// An edited runbook that replaces a run's runbook from this event on. Earlier events keep their meaning,
/// because they are applied under the plan that was in effect at the time.
package struct Adoption: Codable, Hashable, Sendable {
  package var plan: Plan
  /// Also includes hosts that already have tasks but that the new plan does not select.
  package var binding: Binding
  /// Text of every file that the plan was compiled from, by its path.
  package var sources: [String: String]
  /// Steps that were only renamed: old path to new path.
  package var renamed: [StepPath: StepPath] = [:]
  /// Steps, by their new names, whose `when` and hosts are decided anew.
  package var opened: [StepPath] = []
  /// Tasks that had ended and that the operator wants to start again under the new code.
  package var rerun: [TaskID] = []
  /// The absolute path of a new inventory; nil if the run keeps its current one.
  package var inventory: String?
  /// The hosts of started steps and `rolling` blocks follow the new groups. False in older runs.
  package var reconcilesHosts = true
  package var provenance: Provenance?
  package var by: String

  package init(
    plan: Plan, binding: Binding, sources: [String: String], renamed: [StepPath: StepPath] = [:],
    opened: [StepPath] = [], rerun: [TaskID] = [], inventory: String? = nil, by: String
  ) {
    self.plan = plan
    self.binding = binding
    self.sources = sources
    self.renamed = renamed
    self.opened = opened
    self.rerun = rerun
    self.inventory = inventory
    self.by = by
  }
}

extension RunState {
  /// The adoption, followed by the events that fit the run's loops and renamed phases to it.
  package func events(adopting adoption: Adoption) -> [Event] {
    let after: RunState = assuming([.adopted(adoption)])
    return [.adopted(adoption)] + iterations.keys.inFixedOrder.compactMap { EditedLoop($0, from: self, to: after).event }
      + Divergence.renamedPhases(of: self, by: adoption).map(Event.scopeEntered)
  }

  /// Whether a resolved group is still valid: it comes from the same output, and no writer of that is rerun.
  func isStillFound(_ id: GroupID, _ before: Plan, _ rerun: Set<StepPath>) -> Bool {
    guard let selection = plan.group(id)?.selection, selection == before.group(id)?.selection else {
      return false
    }
    guard let group = plan.group(id), let within = group.within else { return true }
    return rerun.isDisjoint(with: group.selectors.flatMap(\.writers))
      && isStillFound(within, before, rerun)
  }

  /// Whether a skipped block stays skipped: its `when` is still false, or another alternative has started.
  func isStillLeftOut(_ scope: Instance) -> Bool {
    if index.node(named: scope.path).map(omits(node:)) == true { return true }
    guard let node = index.node(named: scope.path),
      case .sequence(_, let when?, let environment?) = index[node].kind
    else { return false }
    if evaluate(when, environment: environment, at: scope) == .bool(false) { return true }
    guard let parent = index[node].parent, case .firstOf = index[parent].kind else { return false }
    return hasBegun(parent, batch: scope.batch)
  }

  /// Every name that a step of the run has or had, also before an adoption.
  package var stepNames: [StepPath] {
    (index.steps + removedSteps).map(\.path) + originalNames.values.sorted()
  }

  /// The step's name before any adoption renamed it.
  package func originalName(of step: StepPath) -> StepPath { originalNames[step] ?? step }
}
