/// The hosts that failures exclude from the rest of a scope under `on failure continue`.
package struct Outage: Hashable, Sendable {
  /// Hosts that failed in the scope. They are excluded from its remaining actions.
  var hosts: Set<String> = []
  /// A local step failed, or a failed step has no host left. No further action of the scope starts.
  var isWhole = false
  /// The hosts of each step that has failed in the scope.
  var failedSteps: Set<[Target]> = []

  var exhaustsAStep: Bool { failedSteps.contains { $0.allSatisfy { $0.name.map(hosts.contains) ?? true } } }

  func contains(_ host: String?) -> Bool { isWhole || host.map(hosts.contains) ?? false }

  /// - Parameter host: nil for a local step.
  mutating func insert(_ host: String?) {
    if let host { hosts.insert(host) } else { isWhole = true }
  }

  mutating func formUnion(_ other: Outage) {
    hosts.formUnion(other.hosts)
    isWhole = isWhole || other.isWhole || !other.hosts.isEmpty && exhaustsAStep
  }

  /// What an outage inside a batch means outside it. An item of a `for` has no hosts, and confines nothing.
  func confined(to batch: [String]?) -> Outage {
    batch.map { Outage(hosts: Set($0.filter { contains($0) })) } ?? self
  }
}

extension PlanIndex.Node {
  /// Whether an outage excludes the node as a whole. False if that is decided for each statement inside it.
  var isOnePiece: Bool {
    if case .parallel = kind { false } else { !continuesOnFailure }
  }
}

extension RunState {
  /// Whether an earlier failure under `on failure continue` keeps a statement from starting on `host` (nil:
  /// on any host). Read-only steps continue everywhere. A phase with an action is excluded as a whole,
  /// because its steps depend on each other.
  package mutating func isExcluded(_ node: Int, batch: [Int], on host: String? = nil) -> Bool {
    if outages().isEmpty { return false }
    var acts = index[node].acts
    var piece: Instance?
    for (child, parent, scope) in surroundings(of: node, batch: batch) {
      switch index[parent].kind {
      case .parallel(let after): acts = acts || comesAfterAction(child, in: parent, after)
      case _ where index[parent].continuesOnFailure:
        guard acts, case let outage = outage(in: scope, before: child), outage.contains(host) else { continue }
        // A host that has already acted in a block finishes that block, despite a failure outside it.
        guard let piece else { return true }
        if outage.isWhole, !hasActed(in: piece) { return true }
        if let host, outage.hosts.contains(host), !hasActed(in: piece, on: host) { return true }
      case .sequence, .loop, .firstOf, .step:
        acts = index[parent].acts
        piece = scope
      }
    }
    return false
  }

  /// Whether an action of the block has started on `host` (nil: on any host) and has not been undone.
  private func hasActed(in block: Instance, on host: String? = nil) -> Bool {
    hasTask(in: block, on: host) { task in
      !task.attempts.isEmpty && !task.isUndoneWell && index.step(task.id.step)?.action != nil
    }
  }

  /// - Parameter block: for a `rolling`, one batch.
  private func hasTask(
    in block: Instance, on host: String?, where isMeant: (TaskState) -> Bool
  ) -> Bool {
    guard let node = index.node(named: block.path) else { return false }
    return index[node].children.contains { child in
      let instance = Instance(index[child].name, batch: block.batch)
      switch index[child].kind {
      case .step:
        let hosts = host.map { tasks(of: instance, for: $0).map(\.target) } ?? steps[instance]?.hosts ?? []
        return hosts.contains { host in
          tasks[TaskID(instance.path, on: host, batch: instance.batch)].map(isMeant) ?? false
        }
      case .loop:
        return (iterations[instance] ?? []).enumerated().contains { position, iteration in
          host.flatMap { iteration.hosts?.contains($0) } ?? true
            && hasTask(
              in: instance.iteration(at: position), on: host,
              where: isMeant)
        }
      case .sequence, .parallel, .firstOf:
        return hasTask(in: instance, on: host, where: isMeant)
      }
    }
  }

  /// Whether a scope that continued after a failure has work left for a resume on `host` (nil: on any host).
  mutating func isUnfinished(_ scope: Instance, on host: String?) -> Bool {
    guard !outages().isEmpty, let node = index.node(named: scope.path), index[node].continuesOnFailure
    else { return false }
    let outage = outage(in: scope)
    return outage.isWhole || (host.map(outage.hosts.contains) ?? !outage.hosts.isEmpty)
  }

  /// The hosts of a `rolling` on which a task or its rollback failed (they may still be out of
  /// a load balancer), its stranded hosts, and all hosts of a batch that can't continue at all. A retried host
  /// counts only if it fails again.
  package mutating func excludedHosts(of rolling: Instance, batches: Int = .max) -> Set<String> {
    let known = outages()
    var hosts = excludedHosts(of: rolling, known, batches: batches)
    guard let node = index.node(named: rolling.path) else { return hosts }
    for (position, iteration) in (iterations[rolling] ?? []).prefix(batches).enumerated() {
      let batch = rolling.iteration(at: position)
      guard known[batch] != nil else { continue }
      // A host that was excluded from the whole `rolling` has not dropped out of it.
      for host in outage(in: batch).confined(to: iteration.hosts).hosts
      where !hosts.contains(host) && !isExcluded(node, batch: rolling.batch, on: host) {
        hosts.insert(host)
      }
    }
    return hosts
  }

  func excludedHosts(
    of rolling: Instance, _ known: [Instance: Outage], batches: Int = .max
  ) -> Set<String> {
    var hosts: Set<String> = []
    for (position, iteration) in (iterations[rolling] ?? []).prefix(batches).enumerated() {
      let batch = rolling.iteration(at: position)
      guard let outage = known[batch] else { continue }
      hosts.formUnion(outage.hosts)
      if outage.isWhole { hosts.formUnion(iteration.hosts ?? []) }
    }
    return hosts
  }

  /// The read-only tasks that ran after `failed` under `on failure continue`. They saw a host on which the
  /// action had not succeeded, so they must be repeated when it is retried.
  package func looks(after failed: TaskID) -> [TaskID] {
    guard let node = index.node(of: failed.step), let end = tasks[failed]?.endOrder,
      let step = index.step(failed.step)
    else { return [] }
    // A value on which hosts must agree is read on all of them again.
    if step.hasAgreedOutputs {
      return (steps[failed.instance]?.hosts ?? []).map { TaskID(step.path, on: $0, batch: failed.batch) }
        .filter { tasks[$0]?.outcome == .done }
    }
    guard step.changesHost,
      let scope = scopesGoingOn(after: node, batch: failed.batch).last?.scope
        ?? (step.onFailure == .continue ? innermostBlock(around: node, failed.batch) : nil),
      let block = index.node(named: scope.path)
    else { return [] }
    return index.nodes[(node + 1)...].flatMap { own -> [TaskID] in
      guard case .step(let step) = own.kind, step.action == nil, step.rollback == .notNeeded,
        index.contains(block, own.id)
      else { return [] }
      let shared = sharedBatch(of: failed.instance, with: step.path)
      let ids =
        index.batchDepth(of: own.id) == shared.count
        ? (steps[Instance(step.path, batch: shared)]?.hosts ?? []).map { TaskID(step.path, on: $0, batch: shared) }
        : tasks(inBatch: shared).filter { $0.step == step.path }
      return ids.filter { id in
        guard let task = tasks[id], task.hasSucceeded, task.endOrder ?? 0 > end else { return false }
        return id.batch.starts(with: scope.batch)
          && (id.host == failed.host || id.target == .local || failed.target == .local)
      }
    }.sorted { $0.description < $1.description }
  }

  /// The steps and scopes that a condition skipped after the first of `tasks`. Retrying the tasks may change
  /// these conditions, so they are evaluated again, except in a `first of` that has started an alternative
  /// and in an iteration that has finished.
  package func leftOut(after tasks: [TaskID]) -> [Instance] {
    guard let first = tasks.compactMap({ index.node(of: $0.step) }).min() else { return [] }
    let leftOutSteps = steps.keys.filter { instance in
      guard let step = index.step(instance.path) else { return false }
      return steps[instance]?.isLeftOut ?? false && (step.when != nil || step.condition != nil)
    }
    var finished = FinishedIterations(self)
    return leftOutScopes.union(leftOutSteps).filter { instance in
      guard let node = index.node(named: instance.path), node > first, !finished.contain(instance)
      else { return false }
      return !surroundings(of: node, batch: instance.batch).contains { _, parent, scope in
        if case .firstOf = index[parent].kind {
          hasBegun(parent, batch: scope.batch)
        } else {
          false
        }
      }
    }.sorted {
      $0.path == $1.path ? $0.batch.lexicographicallyPrecedes($1.batch) : $0.path < $1.path
    }
  }

  /// The `when` conditions that held while the task's host was excluded, and must be evaluated again for that
  /// host. Omits the `when` of an alternative, and of a block in which the host has already acted. A step's own
  /// `when` also counts again if its other hosts have run with an answer or input that has been replaced.
  func conditionsMissed(
    by id: TaskID
  ) -> [(when: Expression, environment: Int, place: Instance)] {
    guard !previouslyExcluded.isEmpty || !corrections.outdatedTasks.isEmpty,
      let node = index.node(of: id.step), let step = index.step(id.step)
    else { return [] }
    var result: [(when: Expression, environment: Int, place: Instance)] = []
    if let when = step.when,
      previouslyExcluded.contains(id) && tasks[id]?.attempts.isEmpty ?? true
        || !reinstated.contains(id)
          && corrections.outdatedTasks.contains(where: { $0.instance == id.instance })
    {
      result.append((when, step.environment, id.instance))
    }
    if previouslyExcluded.isEmpty { return result }
    for (_, parent, scope) in surroundings(of: node, batch: id.batch) {
      guard case .sequence(_, let when?, let environment?) = index[parent].kind,
        !index.isAlternative(parent),
        hasTask(in: scope, on: id.host, where: { previouslyExcluded.contains($0.id) }),
        !hasActed(in: scope, on: id.host)
      else { continue }
      result.append((when, environment, scope))
    }
    return result
  }

  /// The earlier `rollback at end` tasks in enclosing blocks that must be in effect while this task's action
  /// runs. If such a step's group has the task's host, only that host's task counts. Otherwise all its tasks
  /// count: the step may run on a load balancer, for example.
  ///
  /// - Parameter isUndoing: for the task's rollback instead.
  package func temporaryChanges(around id: TaskID, isUndoing: Bool = false) -> [TaskID] {
    guard let node = index.node(of: id.step), index[node].acts || isUndoing else { return [] }
    return surroundings(of: node, batch: id.batch).flatMap { _, parent, scope in
      index[parent].undoneAtEnd.flatMap { path -> [TaskID] in
        guard let position = index.node(of: path), position < node else { return [] }
        if isUndoing, index.isApply(id.step, of: path) { return [] }
        let step = Instance(path, batch: scope.batch)
        let hosts = steps[step]?.hosts ?? []
        let own = id.host.map { host in index.delegates[path] == nil ? [] : tasks(of: step, for: host) } ?? []
        if !own.isEmpty { return own }
        let isMember =
          hosts.contains(id.target.subject)
          || index.step(path).flatMap { $0.isOnAnyHost == true ? nil : $0.group }
            .map { members(of: $0, at: step).contains { $0 == id.host } } ?? false
        if isMember, hosts.contains(where: { $0.delegate != nil }) { return [] }
        return (isMember ? [id.target.subject] : hosts).map { TaskID(path, on: $0, batch: scope.batch) }
      }
    }.filter { change in
      guard Participation(of: change, in: self).isGone else { return isUndoing || !isUndone(change) }
      // A host that a correction has removed is still rolled back, and so needs its drain.
      return isUndoing && Participation(of: id, in: self).isGone && !isLeftBehind(change)
    }
  }

  /// The tasks that an outage kept from starting, in reading order. A step without tasks is
  /// listed as a whole.
  package var excludedTasks: [TaskID] {
    var state = self
    if state.outages().isEmpty { return [] }
    let instances = Dictionary(grouping: steps) { $0.key.path }
    return index.steps.flatMap { step -> [TaskID] in
      guard let node = index.node(of: step.path) else { return [] }
      let met = instances[step.path] ?? []
      let rollings = iterations.filter {
        index.node(named: $0.key.path).map { index.contains($0, node) } ?? false
      }
      if met.isEmpty, rollings.isEmpty {
        return state.isExcluded(node, batch: []) ? [TaskID(step.path)] : []
      }
      let tasksToCome = met.sorted { $0.key.batch.lexicographicallyPrecedes($1.key.batch) }
        .flatMap { instance, known in
          known.hosts.map { TaskID(step.path, on: $0, batch: instance.batch) }.filter {
            tasks[$0]?.phase == .toCome && state.isExcluded(node, batch: $0.batch, on: $0.host)
          }
        }
      let passedOver = rollings.flatMap { instance, iterations in
        iterations.enumerated().compactMap { position, iteration -> TaskID? in
          let batch = instance.batch + [position + 1]
          guard steps[Instance(step.path, batch: batch)] == nil,
            let rolling = index.node(named: instance.path),
            Participation(of: iteration, batch: batch, rolling: rolling, in: &state) == .excluded
          else { return nil }
          return TaskID(step.path, batch: batch)
        }
      }
      return tasksToCome
        + passedOver.sorted { $0.batch.lexicographicallyPrecedes($1.batch) }
    }
  }

  /// Whether anything of a statement has started.
  package func hasBegun(_ node: Int, batch: [Int]) -> Bool {
    let instance = Instance(index[node].name, batch: batch)
    switch index[node].kind {
    case .step:
      return steps[instance]?.hosts.contains { host in
        tasks[TaskID(instance.path, on: host, batch: batch)].map { $0.phase != .toCome } ?? false
      } ?? false
    case .loop: return iterations[instance] != nil
    case .sequence, .parallel, .firstOf:
      return index[node].children.contains { hasBegun($0, batch: batch) }
    }
  }

  /// The `on failure continue` scopes that a statement's failure affects, innermost first. Each comes with
  /// the outermost `rolling` with `up to` between it and the statement. The search stops at a `first of` that
  /// has another alternative left.
  func scopesGoingOn(
    after node: Int, batch: [Int]
  ) -> [(scope: Instance, rolling: Instance?)] {
    var result: [(scope: Instance, rolling: Instance?)] = []
    var rolling: Instance?
    for (child, parent, scope) in surroundings(of: node, batch: batch) {
      switch index[parent].kind {
      case _ where index[parent].continuesOnFailure:
        result.append((scope, rolling))
      case .firstOf:
        let later = index[parent].children.drop { $0 != child }.dropFirst()
        let isReplaced =
          ![.failed, .halted].contains(rollbacks[Instance(index[child].name, batch: scope.batch)])
          && later.contains {
            !leftOutScopes.contains(Instance(index[$0].name, batch: scope.batch))
          }
        if isReplaced { return result }
      case .sequence, .loop, .parallel, .step: break
      }
      if index[parent].mayFail != nil {
        rolling = Instance(scope.path, batch: scope.batch.dropLast())
      }
    }
    return result
  }

  /// The phase, alternative, batch or runbook around a statement.
  private func innermostBlock(around node: Int, _ batch: [Int]) -> Instance? {
    surroundings(of: node, batch: batch).first {
      switch index[$0.parent].kind {
      case .sequence, .loop: true
      case .parallel, .firstOf, .step: false
      }
    }?.scope
  }

  /// The blocks around a statement, innermost first, each with the child that leads to the statement. For a
  /// `rolling`, `scope` is the batch.
  func surroundings(
    of node: Int, batch: [Int]
  ) -> [(child: Int, parent: Int, scope: Instance)] {
    var result: [(child: Int, parent: Int, scope: Instance)] = []
    var child = node
    var batch = batch[...]
    while let parent = index[child].parent {
      result.append((child, parent, Instance(index[parent].name, batch: Array(batch))))
      if case .loop = index[parent].kind { batch = batch.dropLast() }
      child = parent
    }
    return result
  }

  /// Whether a branch waits for a branch with an action, through any chain of `after`.
  private func comesAfterAction(_ child: Int, in parent: Int, _ after: [[Int]]) -> Bool {
    let branches = index[parent].children
    var waiting = branches.firstIndex(of: child).map { after[$0] } ?? []
    var seen: Set<Int> = []
    while let position = waiting.popLast() {
      guard seen.insert(position).inserted else { continue }
      if index[branches[position]].acts { return true }
      waiting += after[position]
    }
    return false
  }
}
