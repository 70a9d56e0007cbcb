/// A block that stops for one host stops for all. Under `on failure continue`, the hosts that it leaves halfway are
/// stranded, and count as failed. If `stop` fails on db1, db2 has no backup, so it must not be wiped:
///
///     on failure continue
///     phase save { step stop on db { … } step backup on db { … } }
///     step wipe on db { … }
extension RunState {
  /// The stranded hosts on which nothing has failed, in the order of the inventory.
  package var strandedHosts: [String] {
    var state = self
    var hosts: Set<String> = []
    let known = state.outages()
    for scope in known.keys { hosts.formUnion(state.outage(in: scope).hosts) }
    for outage in known.values { hosts.subtract(outage.hosts) }
    return binding.hosts.map(\.name).filter(hosts.contains)
  }

  /// The hosts that still lack a step of this statement.
  mutating func hosts(lacking statement: Int, batch: [Int]) -> Outage {
    reach(of: statement, batch: batch).missed
  }

  /// The scope's outage, with the hosts that its blocks have stranded. It is whole if they have missed a local step.
  ///
  /// - Parameter statement: only the blocks before this one count.
  mutating func outage(in scope: Instance, before statement: Int = .max) -> Outage {
    var outage = outages()[scope] ?? Outage()
    guard let node = index.node(named: scope.path) else { return outage }
    if let known = cache.outages?.atStatements[scope]?[statement] { return known }
    // Statements are asked for in order, so the previous one is usually known.
    let earlier = index[node].children.prefix { $0 < statement }
    let start = earlier.lastIndex { cache.outages?.atStatements[scope]?[$0] != nil }
    outage = start.flatMap { cache.outages?.atStatements[scope]?[earlier[$0]] } ?? outage
    for child in earlier.dropFirst(start ?? 0) {
      cache.outages?.atStatements[scope, default: [:]][child] = outage
      if !index[child].children.isEmpty {
        outage.formUnion(stranded(by: child, batch: scope.batch))
      }
    }
    cache.outages?.atStatements[scope, default: [:]][statement] = outage
    return outage
  }

  private mutating func stranded(by id: Int, batch: [Int]) -> Outage {
    let node = index[id]
    let place = Instance(node.name, batch: batch)
    if let known = cache.outages?.stranded[place] { return known }
    let outage: Outage
    switch node.kind {
    case _ where isRolledBack(place): outage = notUndone(in: id, place)
    case .firstOf, .sequence(.continue, _, _): outage = self.outage(in: place)
    case .loop(let loop) where loop.group != nil || node.continuesOnFailure:
      outage = strandedByIterations(of: node, place)
    case .sequence, .loop, .parallel, .step: outage = reach(of: id, batch: batch).stranded
    }
    cache.outages?.stranded[place] = outage
    return outage
  }

  /// A `rolling` that has stopped also strands the hosts of the batches that it did not start.
  private mutating func strandedByIterations(of node: PlanIndex.Node, _ place: Instance) -> Outage {
    var outage = Outage()
    var hasStopped = false
    for (position, iteration) in (iterations[place] ?? []).enumerated() {
      let scope = place.iteration(at: position)
      let reach = reach(ofBody: node, batch: scope.batch)
      hasStopped = hasStopped || reach.hasStopped && iteration.hosts != nil
      var own = node.continuesOnFailure ? self.outage(in: scope) : reach.stranded
      if hasStopped, !reach.hasBegun { own = reach.missed }
      if isRolledBack(scope) { own = notUndone(in: node.id, scope) }
      outage.formUnion(own.confined(to: iteration.hosts))
    }
    return outage
  }

  /// A host on which a block was undone is as if it had taken no part in it.
  private mutating func notUndone(in node: Int, _ scope: Instance) -> Outage {
    guard rollbacks[scope] == .failed else { return Outage() }
    var outage = awaitingAlternatives(after: node, batch: scope.batch)
    for task in tasks(in: node, scope).compactMap({ tasks[$0] })
    where task.isTouched && !task.isUndoneWell && index.step(task.id.step)?.canBeUndone == true {
      outage.insert(task.id.host)
    }
    return outage
  }

  /// The hosts of the later alternatives, which wait while the rollback of this one has failed.
  private mutating func awaitingAlternatives(after node: Int, batch: [Int]) -> Outage {
    guard index.isAlternative(node), rollbacks[Instance(index[node].name, batch: batch)] == .failed,
      let parent = index[node].parent
    else { return Outage() }
    return reach(of: index[parent].children.filter { $0 > node }, batch: batch).missed
  }

  private func isRolledBack(_ scope: Instance) -> Bool {
    rollbacks[scope] == .succeeded || rollbacks[scope] == .failed
  }

  private mutating func reach(of statements: [Int], batch: [Int]) -> Reach {
    var whole = Reach()
    for statement in statements { whole.add(reach(of: statement, batch: batch)) }
    return whole
  }

  /// A block's body ends with its own `rollback at end`.
  private mutating func reach(ofBody block: PlanIndex.Node, batch: [Int]) -> Reach {
    var whole = reach(of: block.children, batch: batch)
    for path in block.undoneAtEnd where index.step(path)?.onFailure != .continue {
      for target in steps[Instance(path, batch: batch)]?.hosts ?? [] {
        guard let task = tasks[TaskID(path, on: target, batch: batch)] else { continue }
        if task.outcome == .done, task.undo == .none { whole.missed.insert(target.name) }
      }
    }
    return whole
  }

  private mutating func reach(of id: Int, batch: [Int]) -> Reach {
    let node = index[id]
    let place = Instance(node.name, batch: batch)
    if leftOutScopes.contains(place) { return Reach() }
    switch node.kind {
    case .step(let step):
      return step.onFailure == .continue || step.rollbackBlock != nil
        ? Reach() : reach(of: step, node: id, place)
    case .sequence: return reach(ofBody: node, batch: batch)
    case .parallel:
      var whole = Reach()
      for child in node.children {
        var own = reach(of: child, batch: batch)
        if own.hasStopped, isBranchOfScope(child) { own.missed = stranded(by: child, batch: batch) }
        whole.add(own)
      }
      return whole
    case .firstOf:
      guard let chosen = node.children.last(where: { hasBegun($0, batch: batch) }) else {
        return reach(of: node.children, batch: batch)
      }
      var own = reach(of: chosen, batch: batch)
      own.missed.formUnion(awaitingAlternatives(after: chosen, batch: batch))
      return own
    case .loop:
      guard let iterations = iterations[place] else {
        return reach(of: node.children, batch: batch)
      }
      var whole = Reach()
      for (position, iteration) in iterations.enumerated() {
        var own = reach(ofBody: node, batch: place.iteration(at: position).batch)
        own.missed = own.missed.confined(to: iteration.hosts)
        whole.add(own)
      }
      return whole
    }
  }

  /// Whether the branch is a block of its own under `continue`, rather than part of a block that stops.
  private func isBranchOfScope(_ branch: Int) -> Bool {
    let around = sequence(first: branch) { index[$0].parent }.dropFirst().map { index[$0] }
    return !index[branch].children.isEmpty
      && around.first { $0.isOnePiece || $0.continuesOnFailure }?.continuesOnFailure == true
  }

  /// Until the outputs that select a group are known, any host of its pool may be meant.
  private func candidates(in group: GroupID, at place: Instance) -> [String] {
    let known = names(in: group, at: place)
    let isOpen = known.isEmpty && selectors(of: group).contains { words(of: $0, at: place).isEmpty }
    return isOpen ? pool(of: group) : known
  }

  private mutating func reach(of step: Step, node: Int, _ place: Instance) -> Reach {
    var reach = Reach()
    guard let targets = steps[place]?.hosts else {
      let hosts: [String?] = step.group.map { candidates(in: $0, at: place) } ?? [nil]
      for host in hosts where selects(host, for: place) != false { reach.missed.insert(host) }
      return reach
    }
    for target in targets {
      guard let task = tasks[TaskID(place.path, on: target, batch: place.batch)] else { continue }
      if task.phase != .toCome { reach.hasBegun = true }
      if task.phase == .toCome || isUndone(task.id) { reach.missed.insert(target.name) }
      if task.hasFailed || task.isUndoneBadly { reach.hasStopped = true }
    }
    // A step also fails if all its hosts are excluded.
    if !reach.hasBegun, !targets.isEmpty {
      reach.hasStopped = targets.allSatisfy { isExcluded(node, batch: place.batch, on: $0.name) }
    }
    return reach
  }
}

/// How far the hosts have come in some statements.
private struct Reach {
  var hasBegun: Bool = false
  /// The hosts that still lack a step.
  var missed: Outage = Outage()
  var hasStopped: Bool = false

  /// A block that nobody has begun strands nobody.
  var stranded: Outage { hasStopped && hasBegun ? missed : Outage() }

  mutating func add(_ other: Reach) {
    hasBegun = hasBegun || other.hasBegun
    missed.formUnion(other.missed)
    hasStopped = hasStopped || other.hasStopped
  }
}
