/// Finds the places at which a fresh run of an edited runbook might have done something else than this run has.
///
/// It does not ask what else depends on them: everything later might, if only through the hosts. A step's timeout and
/// retries do not count, since they have no part in its result. Nor does its rollback, unless that has run at the end of
/// its block.
package struct Divergence: Sendable {
  /// By their present names.
  package private(set) var places: Set<Instance> = []

  /// Those that differ by themselves, and not by their order or their loop.
  package private(set) var editedPlaces: Set<Instance> = []

  /// The finished guards and changes that rest on a column which the inventory has changed. No other difference
  /// shows them.
  package private(set) var onOldColumns: [TaskID] = []

  private let before: RunState
  private let after: RunState
  private let renaming: StepRenaming
  private let edit: AdoptedEdit
  private let edited: Set<StepPath>

  package init(of state: RunState, from adoption: Adoption, _ difference: PlanDifference) {
    self.init(state, adoption, edited: Set(difference.changed.map(\.step)))
    let reached = Stretch.reached(in: state)
    for (name, instances) in Dictionary(grouping: reached, by: \.path) {
      guard let node = state.index.node(named: name).map({ state.index[$0] }) else { continue }
      let different = differing(instances, of: node)
      places.formUnion(different)
      if node.loop == nil { editedPlaces.formUnion(different) }
    }
    places.formUnion(outOfOrder(among: reached))
    places.formUnion(noLongerParallel(among: reached))
    places.formUnion(state.rollbacks.keys.filter { !$0.path.isEmpty && hasOtherSteps($0.path) })
    onOldColumns = state.index.steps.filter { $0.isReadOnlyGuard || $0.changesHost }
      .flatMap(tasksOnOldColumns)
  }

  private init(_ state: RunState, _ adoption: Adoption, edited: Set<StepPath>) {
    var bare = adoption
    (bare.opened, bare.rerun, bare.reconcilesHosts) = ([], [], false)
    (before, after) = (state, state.assuming([.adopted(bare)]))
    renaming = StepRenaming(names: adoption.renamed)
    edit = AdoptedEdit(from: before, to: after, renaming: renaming)
    self.edited = edited
  }

  /// The phases that the run has entered and the edit has only renamed, by their new names. They stay entered.
  package static func renamedPhases(of state: RunState, by adoption: Adoption) -> [Instance] {
    if adoption.renamed.isEmpty || state.enteredScopes.isEmpty { return [] }
    let both = Divergence(state, adoption, edited: [])
    return state.enteredScopes.compactMap { phase in
      guard let name = both.counterpart(of: phase.path), name != phase.path,
        state.conditions(of: phase.path) == both.after.conditions(of: name)
      else { return nil }
      return Instance(name, batch: phase.batch)
    }.sorted { "\($0)" < "\($1)" }
  }

  private func differing(_ instances: [Instance], of node: PlanIndex.Node) -> [Instance] {
    if node.loop != nil {
      return instances.flatMap { EditedLoop($0, from: before, to: after).passed }
    }
    guard case .step(let step) = node.kind else {
      return instances.filter { place in
        before.leftOutScopes.contains(place)
          ? mayRunNow(phase: node, at: place) : mayBeSkippedNow(phase: node, at: place)
      }
    }
    let path = renaming(step.path)
    let isGone = after.index.step(path) == nil || edit.moves(path)
    let isEdited = edited.contains(step.path) && !doesTheSame(step.path)
    let endsOtherwise =
      step.isUndoneAtEnd == true && edited.contains(step.path)
      && !doesTheSame(step.path, withRollback: true)
    let isRerouted = route(to: step.path, before) != route(to: path, after)
    let hosts = hostsWithOtherColumns(for: step)
    return instances.filter { place in
      let now = Instance(path, batch: place.batch)
      let isReselected = hosts.contains {
        before.selects($0, for: place) != after.selects($0, for: now)
      }
      guard before.steps[place]?.isLeftOut == true else {
        return isGone || isEdited || isReselected || endsOtherwise && hasEnded(place)
          || isRerouted && after.selects(nil, for: now) != true
          || hosts.contains { readsOtherColumn(step, on: $0, at: place) }
      }
      guard after.index.step(path) != nil, !isRuledOut(now) else { return false }
      return isGone || isRerouted || isReselected
        || hostsText(step.path, before) != hostsText(path, after)
    }
  }

  // MARK: - Steps

  /// Whether the `rollback at end` of a temporary change has run, and so has become part of the run's result.
  private func hasEnded(_ place: Instance) -> Bool {
    (before.steps[place]?.hosts ?? []).contains {
      let id = TaskID(place.path, on: $0, batch: place.batch)
      return before.tasks[id]?.isUndoneWell == true && !before.lifted.contains(id)
    }
  }

  private func doesTheSame(_ path: StepPath, withRollback: Bool = false) -> Bool {
    edit.keeps(path, inOneIteration: true) { step in
      if step.pointOfNoReturn == nil, !withRollback { step.rollback = .notNeeded }
      (step.builtInRollbackChecks, step.outputsInRollback, step.undoneBy) = (nil, nil, nil)
      step.isUndoneOnFailure = nil
      (step.retry, step.timeout, step.keepsNothing) = (nil, nil, nil)
      (step.rerunIfInterrupted, step.isUndoneAnytime, step.onFailure) = (false, nil, .stop)
    }
  }

  /// The conditions of the step and of the phases around it, with the inputs that they read.
  private func route(to path: StepPath, _ state: RunState) -> [Expression] {
    state.index.ids(around: path).flatMap { state.conditions(of: state.index[$0].name) ?? [] }
      .compactMap(\.self)
  }

  private func hostsText(_ path: StepPath, _ state: RunState) -> String? {
    state.index.step(path)?.group.map(StepFacets(state).inOneIteration(of: path).text(of:))
  }

  /// Whether the edited runbook would skip the step there on all hosts.
  private func isRuledOut(_ place: Instance) -> Bool {
    if after.selects(nil, for: place) == false { return true }
    guard let group = after.index.step(place.path)?.group, after.selectors(of: group).isEmpty
    else { return false }
    return after.members(of: group, at: place).allSatisfy { after.selects($0, for: place) == false }
  }

  private func hostsWithOtherColumns(for step: Step) -> [String] {
    guard let group = step.group, before.binding != after.binding else { return [] }
    let forTemplate = Set(
      before.binding.changedVariables(readBy: step, on: before.pool(of: group), in: after.binding)
        .map(\.host))
    return before.pool(of: group).filter {
      forTemplate.contains($0) || before.hostVariables(of: $0) != after.hostVariables(of: $0)
    }
  }

  private func tasksOnOldColumns(of step: Step) -> [TaskID] {
    let hosts = Set(hostsWithOtherColumns(for: step)).intersection(step.group.map(after.pool) ?? [])
    if hosts.isEmpty { return [] }
    return before.tasks { task in
      guard task.id.step == step.path, task.hasSucceeded, !before.isUndone(task.id),
        let host = task.id.host, hosts.contains(host)
      else { return false }
      return readsOtherColumn(step, on: host, at: task.id.instance)
        || task.isTouched && before.selects(host, for: task.id.instance) != false
          && after.selects(host, for: renaming(task.id).instance) == false
    }.map(\.id)
  }

  private func readsOtherColumn(_ step: Step, on host: String, at place: Instance) -> Bool {
    !before.tasks(of: place, for: host).isEmpty
      && before.readsOtherVariable(step, on: host, in: after)
  }

  // MARK: - Blocks

  /// A block is known by its name or, failing that, by the steps in it.
  private func counterpart(of block: String) -> String? {
    if after.index.node(named: block) != nil { return block }
    guard let node = before.index.node(named: block) else { return nil }
    return before.index.paths(in: node).lazy.compactMap { path -> String? in
      let (old, new) = (before.index.ids(around: path), after.index.ids(around: renaming(path)))
      guard old.count == new.count, let level = old.firstIndex(of: node) else { return nil }
      return after.index[new[level]].name
    }.first
  }

  /// Whether any step of a block differs, also one that the run has not reached. The block may succeed now.
  private func hasOtherSteps(_ block: String) -> Bool {
    func steps(_ index: PlanIndex) -> [StepPath] {
      index.node(named: block).map {
        ([block] + index.paths(in: $0)).filter { index.step($0) != nil }
      } ?? []
    }
    return steps(before.index) != steps(after.index)
      || !edited.isDisjoint(with: steps(before.index))
  }

  private func mayRunNow(phase: PlanIndex.Node, at place: Instance) -> Bool {
    let former = Dictionary(
      before.index.paths(in: phase.id).map { (renaming($0), $0) }, uniquingKeysWith: { $1 })
    return former.contains { path, old in
      after.index.step(path) != nil && route(to: old, before) != route(to: path, after)
        && after.selects(nil, for: Instance(path, batch: place.batch)) != false
    }
  }

  private func mayBeSkippedNow(phase: PlanIndex.Node, at place: Instance) -> Bool {
    guard let name = counterpart(of: phase.name),
      before.conditions(of: phase.name) != after.conditions(of: name),
      let (when, environment) = after.index.node(named: name).flatMap({ after.index[$0].when })
    else { return false }
    let now = Instance(name, batch: place.batch)
    return after.evaluate(when, environment: environment, at: now) != .bool(true)
  }

  /// The places that the edit has moved, or that it puts after a step which they did not wait for.
  private func outOfOrder(among reached: Set<Instance>) -> Set<Instance> {
    let old = before.index.steps.map { renaming($0.path) }.filter { after.index.step($0) != nil }
    let known = Set(old)
    let new = after.index.steps.map(\.path)
    let moved = Set(zip(old, new.filter(known.contains)).filter(!=).map(\.0))
    let inserted = new.filter { !known.contains($0) || moved.contains($0) || edit.moves($0) }
      .flatMap(occurrences).filter { after.selects(nil, for: $0) != false }
    if inserted.isEmpty, moved.isEmpty { return [] }
    let later = Stretch(from: inserted, in: after.index)
    return reached.filter { place in
      let name =
        before.index.step(place.path) == nil ? counterpart(of: place.path) : renaming(place.path)
      return name.map { moved.contains($0) || later.contains(Instance($0, batch: place.batch)) }
        ?? false
    }
  }

  /// The steps that ran side by side, of which one has to wait for the other now. Either may have seen the other's work.
  private func noLongerParallel(among reached: Set<Instance>) -> Set<Instance> {
    func order(_ index: PlanIndex) -> [[[StepPath]]] {
      index.nodes.compactMap { node in
        guard case .parallel(let earlier) = node.kind else { return nil }
        let branches: [[StepPath]] = node.children.map { [index[$0].name] + index.paths(in: $0) }
        return branches + earlier.map { $0.flatMap { branches[$0] } }
      }
    }
    let blocks: [[[StepPath]]] = order(before.index)
    if blocks.isEmpty || blocks == order(after.index) { return [] }
    let paths: [StepPath] = Array(blocks.joined().joined()).withoutRepeats.filter {
      before.index.step($0) != nil && after.index.step(renaming($0)) != nil
    }
    let begun: Set<StepPath> = Set(before.tasks.keys.map(\.step))
    let finished: Set<StepPath> = Set(before.tasks(where: \.hasSucceeded).map(\.id.step))
    var differing: Set<StepPath> = []
    for later in paths where begun.contains(later) {
      for first in paths
      where after.index.follows(Instance(renaming(later)), Instance(renaming(first)))
        && !before.index.follows(Instance(later), Instance(first))
      {
        differing.formUnion(finished.contains(first) ? [later, first] : [later])
      }
    }
    return reached.filter { differing.contains($0.path) }
  }

  /// The step in each iteration that the run has fixed, or else in the first.
  private func occurrences(of path: StepPath) -> [Instance] {
    let loops = after.index.node(of: path).map { after.index.loops[$0] } ?? []
    return loops.reduce([[Int]()]) { batches, loop in
      batches.flatMap { batch in
        (0..<(after.iterations[Instance(loop.name, batch: batch)]?.count ?? 1)).map {
          batch + [$0 + 1]
        }
      }
    }.map { Instance(path, batch: $0) }
  }
}

extension StepFacets {
  init(_ state: RunState) {
    self.init(plan: state.plan, binding: state.binding, index: state.index)
  }
}
