/// What an adoption means for the hosts and the places of work that has already started.
struct AdoptedEdit {
  private let before: RunState
  private let after: RunState
  private let renaming: StepRenaming
  /// New path to old path.
  private let oldNames: [StepPath: StepPath]

  /// - Parameter after: any state with the new plan and binding.
  init(from before: RunState, to after: RunState, renaming: StepRenaming) {
    self.before = before
    self.after = after
    self.renaming = renaming
    oldNames = Dictionary(renaming.names.map { ($1, $0) }) { $1 }
  }

  /// The hosts that some step or `rolling` no longer selects.
  var removedHosts: Set<String> {
    var pairs: Set<[GroupID?]> = []
    for node in before.index.nodes {
      pairs.insert([
        node.group, after.index.node(named: renaming(node.name)).flatMap { after.index[$0].group },
      ])
    }
    return pairs.reduce(into: []) { hosts, pair in
      hosts.formUnion(
        Set(pair[0].map(before.pool) ?? []).subtracting(pair[1].map(after.pool) ?? []))
    }
  }

  var readdressedHosts: [String] {
    before.binding.hosts.filter { old in
      after.host(named: old.name).map { $0.account != old.account } ?? false
    }.map(\.name)
  }

  func isLocal(_ step: StepPath) -> Bool { after.index.step(step)?.group == nil }

  func gainsHosts(_ group: GroupID) -> Bool {
    !Set(after.pool(of: group)).isSubset(of: before.pool(of: group))
  }

  /// Whether the step, by its new path, is in other loops than before, or has changed between this machine and
  /// hosts. Its old tasks can't stand for its new ones.
  func moves(_ path: StepPath) -> Bool {
    guard let now = after.index.node(of: path) else { return false }
    guard let then = before.index.node(of: oldNames[path] ?? path) else {
      // An earlier adoption removed a step of this name.
      return before.tasks.keys.contains {
        $0.step == path
          && (!$0.batch.isEmpty || after.index.batchDepth(of: now) > 0
            || ($0.target == .local) != (after.index[now].group == nil))
      }
    }
    return before.index.loopNames(around: then) != after.index.loopNames(around: now)
      || (before.index[then].group == nil) != (after.index[now].group == nil)
  }

  /// The hosts that a started step selects only since the edit.
  ///
  /// - Parameter state: the state with the new batches.
  func newcomers(to place: Instance, in state: RunState) -> [Target] {
    let oldPlace = Instance(oldNames[place.path] ?? place.path, batch: place.batch)
    guard let group = state.index.step(place.path)?.group, state.selectors(of: group).isEmpty,
      !state.isUndone(TaskID(place.path, batch: place.batch))
    else { return [] }
    let old = before.index.step(oldPlace.path)?.group.map { before.members(of: $0, at: oldPlace) }
    let known = Set(old ?? [])
    return state.members(of: group, at: place).filter { !known.contains($0) }.map(Target.host)
  }

  /// The `confirm` tasks whose yes would let an action reach hosts that the run did not have then.
  func approvalsForFewerHosts(in state: RunState) -> [TaskID] {
    let widened = state.index.steps.filter { step in
      step.changesHost && step.group.map(gainsHosts) == true
        && before.index.step(oldNames[step.path] ?? step.path) != nil
    }
    if widened.isEmpty { return [] }
    return state.tasks.values.filter { task in
      guard task.outcome == .done, task.id.batch.isEmpty, !state.isUndone(task.id),
        case .confirm? = state.index.step(task.id.step)?.action
      else { return false }
      return widened.contains { state.index.follows(Instance($0.path), task.id.instance) }
    }.map(\.id)
  }

  /// The hosts that return to a `rolling` which has passed their batch without them.
  var returningHosts: [String] {
    var hosts: Set<String> = []
    for task in before.tasks.values where task.outcome == .abandoned {
      for loop in before.loops(around: task.id.instance) {
        guard let group = loop.loop?.group else { continue }
        let batch = before.iteration(at: task.id.instance) { $0.group == group }?.hosts ?? []
        hosts.formUnion(
          batch.filter {
            before.abandonedHosts[$0] == nil && before.isGone($0, from: group)
              && after.pool(of: group).contains($0)
          })
      }
    }
    return hosts.sorted()
  }

  /// Whether it can't be known yet which hosts the step or loop, by its new name, would select now.
  func isUncertain(_ name: String) -> Bool {
    guard let group = after.index.node(named: name).flatMap({ after.index[$0].group }),
      case let selectors = after.selectors(of: group), !selectors.isEmpty
    else { return false }
    let old = before.index.node(named: oldNames[name] ?? name).flatMap { before.index[$0].group }
    let wasFoundBy = old.map(before.selectors) ?? []
    return wasFoundBy.map(\.name) != selectors.map(\.name)
      || selectors.contains(where: \.isByHost)
        && !Set(after.pool(of: group)).isSubset(of: old.map(before.pool) ?? [])
  }

  /// The skipped steps and phases of finished iterations whose conditions the edit does not touch, by their new
  /// names. They stay skipped, whatever the outputs say by now.
  var settledSkips: Set<Instance> {
    let skipped = before.steps.filter { $0.value.isLeftOut && $0.value.startedAt == nil }.keys
    var finished = FinishedIterations(before)
    return Set(
      before.leftOutScopes.union(skipped).filter {
        finished.contain($0) && keepsConditions(of: $0.path)
      }
      .map { Instance(renaming($0.path), batch: $0.batch) })
  }

  private func keepsConditions(of name: String) -> Bool {
    guard let old = before.conditions(of: name), let new = after.conditions(of: renaming(name))
    else {
      return false
    }
    let step = after.index.step(renaming(name))
    return old == new && !moves(renaming(name))
      && (step?.condition == nil || step?.group.map(gainsHosts) != true)
  }
}

extension RunState {
  /// The batches for those hosts of a started `rolling` that none of its batches has.
  func missingBatches(of place: Instance) -> [[String]] {
    guard let node = index.node(named: place.path), let loop = index[node].loop,
      case .batches(let group, let sizes) = loop.source, selectors(of: group).isEmpty
    else { return [] }
    let known = (iterations[place] ?? []).compactMap(\.hosts)
    let batched = Set(known.joined())
    let missing = members(of: group, at: place).filter { !batched.contains($0) }
    return batches(of: missing, sizes: sizes.suffix(1), environment: loop.environment)
  }

  /// The `when` and `where` of a step or phase, and the values of the inputs that they read.
  fileprivate func conditions(of name: String) -> [Expression?]? {
    guard let node = index.node(named: name) else { return nil }
    let (all, environment): ([Expression?], Int?) =
      switch index[node].kind {
      case .step(let step): ([step.when, step.condition], step.environment)
      case .sequence(_, let when, let environment): ([when], environment)
      case .parallel, .loop, .firstOf: ([], nil)
      }
    let meanings = environment.map { plan.environments[$0].meanings } ?? [:]
    return all
      + all.flatMap { $0?.names ?? [] }.map {
        meanings[$0]?.value(given: binding.inputs).map(Expression.literal)
      }
  }
}

extension PlanIndex {
  fileprivate func loopNames(around node: Int) -> [String] {
    sequence(first: node) { self[$0].parent }.filter { self[$0].loop != nil }.map { self[$0].name }
  }
}

extension PlanIndex.Node {
  /// The group of a step or a `rolling`.
  fileprivate var group: GroupID? {
    if case .step(let step) = kind { step.group } else { loop?.group }
  }
}
