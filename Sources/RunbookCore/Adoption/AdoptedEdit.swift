/// What an adoption means for the hosts and the places of work that has already started.
package struct AdoptedEdit: Sendable {
  private let before: RunState
  private let after: RunState
  private let renaming: StepRenaming
  /// New path to old path.
  private let oldNames: [StepPath: StepPath]

  /// - Parameter after: any state with the new plan and binding.
  package init(from before: RunState, to after: RunState, renaming: StepRenaming) {
    self.before = before
    self.after = after
    self.renaming = renaming
    oldNames = Dictionary(renaming.names.map { ($1, $0) }) { $1 }
  }

  /// The hosts that some step or `rolling` no longer selects.
  package var removedHosts: Set<String> {
    groupChanges.reduce(into: removedDelegates) { $0.formUnion(removed(by: $1)) }
  }

  /// The delegates that have a task which their step would no longer give them.
  private var removedDelegates: Set<String> {
    let named: Set<[String]> = Set(
      before.tasks.keys.compactMap { id in id.target.delegate.map { [id.step, $0] } })
    return Set(named.filter { !after.delegates(of: renaming($0[0])).contains($0[1]) }.map { $0[1] })
  }

  /// The inventory rows of the hosts that this or an earlier edit has removed, by the inventory group that their steps have now.
  var removedRows: [GroupID: Set<Host>] {
    groupChanges.reduce(into: [:]) { rows, change in
      guard let group = change.new else { return }
      rows[after.inventoryGroup(of: group), default: []].formUnion(
        removed(by: change).compactMap(before.host(named:))
          + before.removedRows[before.inventoryGroup(of: change.old), default: []])
    }
  }

  private struct GroupChange: Hashable {
    var old: GroupID
    var new: GroupID?
  }

  private var groupChanges: Set<GroupChange> {
    Set(
      before.index.nodes.compactMap { node in
        let new = after.index.node(named: renaming(node.name)).flatMap { after.index[$0].group }
        return node.group.map { GroupChange(old: $0, new: new) }
      })
  }

  private func removed(by change: GroupChange) -> Set<String> {
    Set(before.pool(of: change.old)).subtracting(change.new.map(after.pool) ?? [])
  }

  package var readdressedHosts: [String] {
    before.binding.hosts.filter { old in
      after.host(named: old.name).map { $0.account != old.account } ?? false
    }.map(\.name)
  }

  /// Whether the step, by its old path, does the same as before, apart from its checks and those of its rollback.
  package func changesOnlyChecks(of path: StepPath) -> Bool {
    keeps(path) { step in
      (step.checks, step.builtInRollbackChecks) = ([], nil)
      if case .code(let code, _) = step.rollback { step.rollback = .code(code, checks: []) }
    }
  }

  /// Whether the step, by its old path, does the same in each iteration, and only the items or batches differ.
  package func changesOnlyIterations(of path: StepPath) -> Bool {
    !moves(renaming(path)) && keeps(path, inOneIteration: true) { _ in }
  }

  /// Whether the task's action would be another one now: by its code, its user, or a value or column that it reads.
  package func changesAction(of id: TaskID) -> Bool {
    func reduce(_ step: inout Step) {
      step = Step(
        path: step.path, name: step.name, action: step.action, user: step.user, apply: step.apply,
        environment: step.environment, userEnvironment: step.userEnvironment, origin: step.origin)
    }
    guard keeps(id.step, apartFrom: reduce), var step = before.index.step(id.step) else {
      return true
    }
    reduce(&step)
    return before.readsOtherVariable(step, on: id.host, in: after)
  }

  /// Whether the step, by its old path, does the same as before once `blank` has removed what does not count.
  ///
  /// - Parameter inOneIteration: the items and batches of the loops around it do not count either.
  func keeps(_ path: StepPath, inOneIteration: Bool = false, apartFrom blank: (inout Step) -> Void)
    -> Bool
  {
    guard var old = before.index.step(path), var new = after.index.step(renaming(path)) else {
      return false
    }
    blank(&old)
    blank(&new)
    var (earlier, later) = (StepFacets(before), StepFacets(after))
    if inOneIteration {
      (earlier, later) = (earlier.inOneIteration(of: old.path), later.inOneIteration(of: new.path))
    }
    let (was, becomes) = earlier.of(old, and: new, in: later)
    return (was.worded, was.raw) == (becomes.worded, becomes.raw)
  }

  package func isLocal(_ step: StepPath) -> Bool { after.index.step(step)?.group == nil }

  func gainsHosts(_ group: GroupID) -> Bool {
    !Set(after.pool(of: group)).isSubset(of: before.pool(of: group))
  }

  /// Whether the step, by its new path, is in other loops than before, or has changed between this machine and
  /// hosts. Its old tasks can't stand for its new ones.
  package func moves(_ path: StepPath) -> Bool {
    guard let now = after.index.node(of: path) else { return false }
    guard let then = before.index.node(of: oldName(of: path)) else {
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

  /// Where a step that the run has reached has to run only since the edit.
  ///
  /// - Parameter state: the state with the new batches.
  func newcomers(to place: Instance, in state: RunState) -> [Target] {
    let joining: [Target] = state.targets(for: newHosts(at: place, in: state), at: place)
    guard state.index.delegates[place.path] != nil, !state.isTakenBack(place) else {
      return joining
    }
    let known: [Target] = state.steps[place]?.hosts ?? []
    // An added delegate serves the hosts that the others have served.
    let group: GroupID? = state.index.step(place.path)?.group
    let served: [Target] = known.compactMap(\.name).withoutRepeats.filter {
      !Participation(of: $0, in: group, state).isGone
    }
    .map(Target.host)
    let present: Set<Target> = Set(known)
    return (joining + state.targets(for: served, at: place).filter { !present.contains($0) })
      .withoutRepeats
  }

  private func newHosts(at place: Instance, in state: RunState) -> [Target] {
    guard let step = state.index.step(place.path), !state.isTakenBack(place) else {
      return []
    }
    // The rest of a phase that is underway will run, so a host must not miss its start.
    let underway = state.phasesUnderway(around: place)
    let isWanted = state.selects(nil, for: place, ignoring: underway)
    let isLeftOut = state.steps[place]?.isLeftOut == true
    guard let group = step.group else {
      let isEdited =
        before.conditions(of: oldName(of: place.path)) != after.conditions(of: place.path)
      return isLeftOut && isEdited && isWanted == true ? [.local] : []
    }
    if step.isOnAnyHost == true, !isLeftOut { return [] }
    let oldPlace = Instance(oldName(of: place.path), batch: place.batch)
    let oldStep = before.index.step(oldPlace.path)
    let hasLeftAny = oldStep?.isOnAnyHost == true && step.isOnAnyHost != true && !isLeftOut
    guard isWanted != false,
      state.selectors(of: group).isEmpty || changesFilter(of: place.path) || hasLeftAny
    else { return [] }
    let old = Set(
      hasLeftAny
        ? before.steps[oldPlace]?.hosts.compactMap(\.name) ?? []
        : oldStep?.group.map { before.members(of: $0, at: oldPlace) } ?? [])
    let isSkippedByWhen = isLeftOut && step.condition == nil
    // The scheduler decides `where` once more, when the host has the outputs that it reads.
    let readsOtherOutputs = !state.outputs(inFilterOf: step).isSubset(
      of: oldStep.map(before.outputs) ?? [])
    // Both conditions are decided with the outputs that the step saw: a leader that has moved since does not count.
    let (then, now) = (before.asSeen(byTasksOf: oldPlace), state.asSeen(byTasksOf: place))
    let wasUnderway = before.phasesUnderway(around: oldPlace)
    let joining = state.members(of: group, at: place).filter { host in
      guard old.contains(host) else { return !isSkippedByWhen }
      return then.selects(host, for: oldPlace, ignoring: wasUnderway) == false
        && !Participation(of: host, in: group, state).isGone
        && (readsOtherOutputs || now.selects(host, for: place, ignoring: underway) != false)
    }
    return joining.prefix(step.isOnAnyHost == true ? 1 : .max).map(Target.host)
  }

  private func oldName(of name: String) -> String { oldNames[name] ?? name }

  /// The answered questions to ask again: their yes would reach more hosts than it did, or their text has
  /// changed while an action that they guard is still to come.
  func outdatedConfirmations(in state: RunState) -> [TaskID] {
    let changing = state.index.steps.filter(\.changesHost).map(\.path)
    let widened = changing.filter(widens)
    return state.tasks.values.filter { task in
      let id = task.id
      // An answer to a run without an owner is recorded before the task ends.
      guard task.outcome == .done || task.outcome == nil && task.confirmedBy != nil,
        !state.isTakenBack(id.instance), !Participation(of: id, in: state).isGone,
        let step = state.index.step(id.step), step.question != nil
      else { return false }
      func guarded(_ steps: [StepPath]) -> [Instance] {
        steps.map { Instance($0, batch: state.sharedBatch(of: id.instance, with: $0)) }
          .filter { $0.batch == id.batch && state.index.follows($0, id.instance) }
      }
      // An added host gets a batch, and so a question, of its own. A value is the same for all hosts.
      if state.batchHosts(of: id) == nil, step.askedValue == nil, !guarded(widened).isEmpty {
        return true
      }
      // An action that has used a value is rolled back with it.
      if step.askedValue != nil, hasActed(onAnswerTo: id, in: state) { return false }
      let old = TaskID(oldName(of: id.step), on: id.target, batch: id.batch)
      return before.wholeQuestion(old) != state.wholeQuestion(id)
        && guarded(changing).contains { step in
          state.steps[step]?.hosts.contains {
            state.tasks[TaskID(step.path, on: $0, batch: step.batch)]?.outcome?.isGood != true
          } ?? true
        }
    }.map(\.id)
  }

  private func hasActed(onAnswerTo question: TaskID, in state: RunState) -> Bool {
    let readers = state.index.nodes.filter { state.writers(readBy: $0).contains(question.step) }
    return state.tasks(inBatch: question.batch).contains { id in
      state.tasks[id]?.isTouched == true && readers.contains { $0.name == id.step }
    }
  }

  /// Whether an existing step, by its new path, may now run on hosts that it could not select before.
  private func widens(_ path: StepPath) -> Bool {
    guard let new = after.index.step(path)?.group,
      let old = before.index.step(oldName(of: path))
    else { return false }
    return changesFilter(of: path)
      || old.isOnAnyHost == true && after.index.step(path)?.isOnAnyHost != true
      || old.group.map(before.conditions(ofGroup:)) != after.conditions(ofGroup: new)
      || !Set(after.pool(of: new)).isSubset(of: old.group.map(before.pool) ?? [])
      || !Set(after.delegates(of: path)).isSubset(of: before.delegates(of: old.path))
  }

  /// Whether the step had a `where` that may now select other hosts: it is edited, or a column that it reads is.
  private func changesFilter(of path: StepPath) -> Bool {
    let old = oldName(of: path)
    if before.index.step(old)?.condition != nil,
      before.conditions(of: old) != after.conditions(of: path)
    {
      return true
    }
    guard let read = after.index.step(path)?.condition?.hostVariables, !read.isEmpty else {
      return false
    }
    return before.binding.hosts.map(\.name).contains { host in
      let (old, new) = (before.hostVariables(of: host), after.hostVariables(of: host))
      return !old.isEmpty && !new.isEmpty && read.contains { old[$0] != new[$0] }
    }
  }

  /// The scopes that a failure on an added host would roll back on all hosts, although later steps build on them.
  package var scopesBuiltUpon: [String] {
    var scopes: Set<String> = []
    let touched = Set(
      before.tasks.values.filter { $0.isTouched && !$0.isUndoneWell }.map(\.id.instance))
    // A step that only looks can fail too.
    for path in Set(before.steps.keys.map(\.path)) where widens(renaming(path)) {
      guard let own = before.index.node(of: path) else { continue }
      // A `rolling` gives an added host its own batch.
      for id in sequence(first: own, next: { before.index[$0].parent })
      where before.index[id].rollsBack || before.index.isAlternative(id) {
        let loops = before.index.loopNames(around: id).compactMap(before.index.node(named:))
        guard loops.allSatisfy({ before.index[$0].loop?.group == nil }) else { continue }
        let scope = Instance(before.index[id].name, batch: loops.map { _ in 1 })
        if touched.contains(where: { before.index.follows($0, scope) }) {
          scopes.insert(scope.path)
        }
      }
    }
    return scopes.sorted()
  }

  /// The hosts that return to a `rolling` which has passed their batch without them, with those batches.
  package var returningHosts: [String: [Instance]] {
    guard before.hasLostHosts else { return [:] }
    var hosts: [String: [Instance]] = [:]
    for (loop, iterations) in before.iterations {
      guard let node = before.index.node(named: loop.path), let group = before.index[node].group
      else { continue }
      let batches = iterations.indices.map { position in
        before.tasks(in: node, loop.iteration(at: position)).compactMap { before.tasks[$0] }
      }
      let reached = batches.lastIndex { !$0.isEmpty } ?? 0
      for (position, tasks) in batches.enumerated()
      where tasks.contains(where: { $0.outcome == .abandoned })
        || tasks.isEmpty && position < reached
      {
        for host in iterations[position].hosts ?? []
        where before.abandonedHosts[host] == nil && after.pool(of: group).contains(host)
          && Participation(of: host, in: group, before).isGone
        {
          hosts[host, default: []].append(loop.iteration(at: position))
        }
      }
    }
    return hosts
  }

  /// Whether it can't be known yet which hosts the step or loop, by its new name, would select now.
  package func isUncertain(_ name: String) -> Bool {
    guard let group = after.index.node(named: name).flatMap({ after.index[$0].group }),
      case let selectors = after.selectors(of: group), !selectors.isEmpty
    else { return false }
    let old = before.index.node(named: oldName(of: name)).flatMap { before.index[$0].group }
    let wasFoundBy = old.map(before.selectors) ?? []
    return wasFoundBy.map(\.name) != selectors.map(\.name)
      || old.map(before.conditions(ofGroup:)) != after.conditions(ofGroup: group)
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
        (finished.contain($0) || isAcceptedSkip($0)) && keepsConditions(of: $0.path)
      }
      .map { Instance(renaming($0.path), batch: $0.batch) })
  }

  /// A skipped phase outlives the reads that have decided it only if the operator has accepted it.
  private func isAcceptedSkip(_ place: Instance) -> Bool {
    guard before.leftOutScopes.contains(place), let node = before.index.node(named: place.path)
    else { return false }
    return before.writers(deciding: before.index[node]).contains { writer in
      !before.steps.keys.contains { $0.path == writer }
    }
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

  /// The state with the outputs that the step saw when it chose its hosts.
  fileprivate func asSeen(byTasksOf step: Instance) -> RunState {
    let ids = (steps[step]?.hosts ?? []).map { TaskID(step.path, on: $0, batch: step.batch) }
    return ids.first { tasks[$0]?.earlierOutputs.isEmpty == false }.flatMap(asSeen(by:)) ?? self
  }

  /// The names of the outputs that the step's `where` reads.
  fileprivate func outputs(inFilterOf step: Step) -> Set<String> {
    Set(
      (step.condition?.names ?? []).compactMap {
        outputReference($0, environment: step.environment)?.name
      })
  }

  /// The phases with a `when` around the place that have work left, as nodes.
  func phasesUnderway(around place: Instance) -> Set<Int> {
    Set(
      index.ancestry(of: place).compactMap { scope in
        guard let node = index.node(named: scope.path), case .sequence(_, _?, _) = index[node].kind,
          enteredScopes.contains(scope), !steps.keys.contains(where: { index.follows($0, scope) })
        else { return nil }
        let last = index.steps.last {
          index.node(of: $0.path).map { index.contains(node, $0) } ?? false
        }
        let hasReachedEnd = steps.keys.contains {
          $0.path == last?.path && $0.batch.starts(with: scope.batch)
        }
        return hasReachedEnd
          && tasks(in: node, scope).allSatisfy { tasks[$0]?.outcome?.isGood ?? true } ? nil : node
      })
  }

  /// The `when` and `where` of a step or phase, and the inputs and the defaults of outputs that they read.
  func conditions(of name: String) -> [Expression?]? {
    guard let node = index.node(named: name) else { return nil }
    switch index[node].kind {
    case .step(let step): return withInputs([step.when, step.condition], step.environment)
    case .sequence(_, let when, let environment): return withInputs([when], environment)
    case .parallel, .loop, .firstOf: return []
    }
  }

  /// The same for the conditions that select a group during the run.
  fileprivate func conditions(ofGroup group: GroupID) -> [Expression?] {
    lineage(of: group).flatMap { group -> [Expression?] in
      guard case .filtered(_, let condition, _, _) = group.selection else { return [] }
      return withInputs([condition], group.environment)
    }
  }

  private func withInputs(_ all: [Expression?], _ environment: Int?) -> [Expression?] {
    let meanings = environment.map { plan.environments[$0].meanings } ?? [:]
    return all
      + all.flatMap { $0?.names ?? [] }.map { name in
        let fallback = environment.flatMap { outputReference(name, environment: $0)?.defaultValue }
        return (meanings[name]?.value(given: binding.inputs) ?? fallback).map(Expression.literal)
      }
  }
}

extension PlanIndex {
  fileprivate func loopNames(around node: Int) -> [String] {
    sequence(first: node) { self[$0].parent }.filter { self[$0].loop != nil }.map { self[$0].name }
  }
}

extension PlanIndex.Node {
  var rollsBack: Bool {
    switch kind {
    case .step(let step): step.onFailure == .rollback
    case .sequence(let policy, _, _): policy == .rollback
    case .loop(let loop): loop.onFailure == .rollback
    case .parallel, .firstOf: false
    }
  }

  /// The group of a step or a `rolling`.
  var group: GroupID? {
    if case .step(let step) = kind { step.group } else { loop?.group }
  }
}

extension Expression {
  /// The `$host_…` variables that it reads, directly or as columns.
  fileprivate var hostVariables: [String] {
    switch self {
    case .literal: []
    case .column(let column): ["host_" + column]
    case .name(let name): name.hasPrefix("host_") ? [name] : []
    case .not(let operand): operand.hostVariables
    case .and(let left, let right), .or(let left, let right), .compare(_, let left, let right):
      left.hostVariables + right.hostVariables
    }
  }
}
