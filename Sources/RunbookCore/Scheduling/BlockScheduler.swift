/// Walks the blocks of a plan in one pass, and applies their failure policies.
struct BlockScheduler {
  /// The `parallel` blocks, as `[node] + batch`, in which every failed step says `on failure continue`.
  private var passed: Set<[Int]> = []

  /// - Parameters:
  ///   - mayStart: false where nothing new may start, here or anywhere.
  ///   - goesOn: the enclosing scope says `on failure continue`.
  mutating func run(
    _ id: Int, batch: [Int], mayStart: Bool, goesOn: Bool, _ pass: inout SchedulingPass
  ) -> Advancement {
    let node = pass.state.index[id]
    let instance = Instance(node.name, batch: batch)
    if pass.state.binding.omitted != nil, pass.state.omits(node: id) {
      return passOver(instance, mayStart: mayStart, &pass)
    }
    if node.isOnePiece, pass.state.isExcluded(id, batch: batch),
      !pass.state.hasBegun(id, batch: batch)
    {
      return .failed
    }
    switch node.kind {
    case .step(let step):
      return StepScheduler.run(step, node: id, batch: batch, mayStart: mayStart, &pass)
    case .sequence(let policy, let when, let environment):
      if let known = enter(
        instance, when: when, environment: environment, mayStart: mayStart, &pass)
      {
        return known
      }
      return sequence(
        node, instance, policy: policy, isAlternative: pass.state.index.isAlternative(id),
        batch: batch,
        mayStart: mayStart, &pass)
    case .parallel(let after):
      return parallel(node, after: after, batch: batch, mayStart: mayStart, goesOn: goesOn, &pass)
    case .loop(let loop):
      let iterations = LoopScheduler(node: node, loop: loop, instance: instance)
      return iterations.run(mayStart: mayStart, &pass) { scope, mayStart, pass in
        sequence(node, scope, policy: loop.onFailure, batch: scope.batch, mayStart: mayStart, &pass)
      }
    case .firstOf:
      return firstOf(node, batch: batch, mayStart: mayStart, &pass)
    }
  }

  private func passOver(_ place: Instance, mayStart: Bool, _ pass: inout SchedulingPass)
    -> Advancement
  {
    if pass.state.steps[place]?.isLeftOut == true || pass.state.leftOutScopes.contains(place) {
      return .ended
    }
    guard mayStart, !pass.gate.isHeld else { return .idle }
    pass.record(.omitted(place))
    return .ended
  }

  /// Evaluates a scope's `when`, once. Returns nil to enter the scope, otherwise the scope's progress.
  private func enter(
    _ instance: Instance, when: Expression?, environment: Int?, mayStart: Bool,
    _ pass: inout SchedulingPass
  ) -> Advancement? {
    if pass.state.leftOutScopes.contains(instance) { return .ended }
    if pass.state.steps[instance]?.failure != nil { return .failed }
    guard let when, let environment, !pass.state.enteredScopes.contains(instance) else {
      return nil
    }
    // Its steps will be abandoned, and the condition may read what they never set.
    if Participation(at: instance, in: pass.state) == .deserted { return nil }
    guard mayStart, !pass.gate.isHeld else { return .idle }
    let change = pass.state.keptChange(inRedecided: instance)
    // The phase's own changes may have turned a `lasting` output against it, so those count as its changes saw them.
    let verdict =
      change.flatMap { pass.state.asSeen(by: $0) }?.decide(
        when, environment: environment, at: instance)
      ?? pass.state.decide(when, environment: environment, at: instance)
    switch verdict {
    case .success(true):
      pass.record(.scopeEntered(instance))
      return nil
    case .success(false):
      if let change {
        let reason = "`when \(when.text)` no longer holds, but `\(change.step)` has already run"
        pass.record(.stepFailed(instance, .notStarted(reason)))
        return .failed
      }
      pass.record(.scopeLeftOut(instance))
      return .ended
    case .failure(let reason):
      pass.record(.stepFailed(instance, reason.failure))
      return .failed
    }
  }

  /// Runs a scope's statements in order, and applies its failure policy.
  ///
  /// - Parameter isAlternative: roll the scope back on failure whatever its policy; under `continue`, after
  ///   its remaining statements.
  private mutating func sequence(
    _ node: PlanIndex.Node, _ instance: Instance, policy: FailurePolicy,
    isAlternative: Bool = false, batch: [Int], mayStart: Bool, _ pass: inout SchedulingPass
  ) -> Advancement {
    let atItsEnd = isAlternative ? .rollback : policy
    if let rollback = pass.state.rollbacks[instance] {
      return rollback == .underway ? RollbackScheduler.undo(node.id, instance, &pass) : .failed
    }
    var hasFailed = false
    var lacksAnswer = false
    var position = pass.state.cache.cursors[instance] ?? 0
    while position < node.children.count {
      let child = node.children[position]
      let isBarred = lacksAnswer && pass.state.index[child].acts
      var progress = run(
        child, batch: batch, mayStart: mayStart && !isBarred, goesOn: policy == .continue, &pass)
      if isBarred, progress == .idle { progress = .failed }
      if !lacksAnswer, progress == .ended || progress == .failed,
        pass.state.leavesQuestionUnasked(child, batch: batch, hasFailed: progress == .failed)
      {
        (lacksAnswer, progress) = (true, .failed)
      }
      switch progress {
      case .ended:
        if !hasFailed { pass.state.cache.cursors[instance] = position + 1 }
      case .failed:
        hasFailed = true
        if policy != .continue, !continues(pass.state.index[child], batch) {
          return fail(node, instance, atItsEnd, mayStart: mayStart, &pass)
        }
      case .active, .idle:
        return progress
      }
      position += 1
    }
    if isAlternative, pass.state.hasStepThatRanNowhere(in: node.id, instance) {
      return fail(node, instance, atItsEnd, mayStart: mayStart, &pass)
    }
    // The cursor remembers that `leave` has finished; finding that out again would scan all tasks.
    if !node.undoneAtEnd.isEmpty, position == node.children.count {
      let progress = RollbackScheduler.leave(node, instance, mayStart: mayStart, &pass)
      guard progress == .ended else {
        return progress == .failed
          ? fail(node, instance, atItsEnd, mayStart: mayStart, &pass) : progress
      }
      if !hasFailed { pass.state.cache.cursors[instance] = position + 1 }
    }
    return hasFailed ? fail(node, instance, atItsEnd, mayStart: mayStart, &pass) : .ended
  }

  /// Whether the block continues after this child failed: true for a step with `on failure continue`, and for
  /// a `parallel` in which only such steps failed.
  private func continues(_ child: PlanIndex.Node, _ batch: [Int]) -> Bool {
    switch child.kind {
    case .step(let step): step.onFailure == .continue
    case .parallel: passed.contains([child.id] + batch)
    case .sequence, .loop, .firstOf: false
    }
  }

  private func fail(
    _ node: PlanIndex.Node, _ instance: Instance, _ policy: FailurePolicy, mayStart: Bool,
    _ pass: inout SchedulingPass
  ) -> Advancement {
    switch policy {
    case .stop, .continue:
      return Lifting.leaves(failed: node, instance, mayStart: mayStart, &pass) ? .failed : .active
    case .rollback:
      guard pass.state.cancelledBy == nil, !pass.state.holdsRollback(of: node.id, instance) else {
        return .failed
      }
      // A scope that was only excluded by an outage has nothing to undo, and a resume may still start it.
      if pass.state.cache.outages?.knowsOfAny == true, !hasBegun(node, instance, pass.state) {
        return .failed
      }
      pass.record(.rollbackStarted(instance))
      return RollbackScheduler.undo(node.id, instance, &pass)
    }
  }

  private func hasBegun(_ node: PlanIndex.Node, _ instance: Instance, _ state: RunState) -> Bool {
    node.children.contains { state.hasBegun($0, batch: instance.batch) }
  }

  private mutating func parallel(
    _ node: PlanIndex.Node, after: [[Int]], batch: [Int], mayStart: Bool, goesOn: Bool,
    _ pass: inout SchedulingPass
  ) -> Advancement {
    var results: [Advancement] = []
    // Like `results`, but a failure that the block continues after counts as success for the other branches.
    var open: [Advancement] = []
    func judge(_ progress: Advancement, _ child: Int) -> Advancement {
      progress == .failed && continues(pass.state.index[child], batch) ? .ended : progress
    }
    // A failed branch stops all other branches, including those written before it.
    var lastFailed = pass.state.cache.failedBranches[[node.id] + batch]
    if lastFailed == nil, mayStart, !goesOn {
      // Nothing is cached, but a branch may have failed under an earlier owner.
      lastFailed = node.children.indices.last {
        judge(peek(node, $0, batch, &pass), node.children[$0]) == .failed
      }
    }
    for (position, child) in node.children.enumerated() {
      let before = after[position].map {
        $0 < position ? open[$0] : judge(peek(node, $0, batch, &pass), node.children[$0])
      }
      let isFree = before.allSatisfy { $0 == .ended }
      let mayBegin =
        mayStart && isFree && (goesOn || lastFailed ?? -1 <= position && !open.contains(.failed))
      let progress = run(child, batch: batch, mayStart: mayBegin, goesOn: goesOn, &pass)
      let isDead = progress == .idle && before.contains(.failed)
      results.append(isDead ? .failed : progress)
      open.append(isDead ? .failed : judge(progress, child))
    }
    if mayStart {
      pass.state.cache.failedBranches[[node.id] + batch] = open.lastIndex(of: .failed) ?? -1
    }
    if results.contains(.active) { return .active }
    guard results.contains(.failed) else { return results.contains(.idle) ? .idle : .ended }
    let hasStopped = open.contains(.failed) && !goesOn
    if mayStart, !hasStopped, results.contains(.idle) { return .idle }
    if !open.contains(.failed) { passed.insert([node.id] + batch) }
    return .failed
  }

  /// How far a later branch is, without starting anything in it.
  private mutating func peek(
    _ node: PlanIndex.Node, _ position: Int, _ batch: [Int], _ pass: inout SchedulingPass
  ) -> Advancement {
    run(node.children[position], batch: batch, mayStart: false, goesOn: false, &pass)
  }

  private mutating func firstOf(
    _ node: PlanIndex.Node, batch: [Int], mayStart: Bool, _ pass: inout SchedulingPass
  ) -> Advancement {
    let block = Instance(node.name, batch: batch)
    if pass.state.steps[block]?.failure != nil { return .failed }
    var hasTried = false
    for alternative in node.children {
      let instance = Instance(pass.state.index[alternative].name, batch: batch)
      let progress = run(alternative, batch: batch, mayStart: mayStart, goesOn: false, &pass)
      if pass.state.leftOutScopes.contains(instance) { continue }
      hasTried = true
      switch progress {
      case .ended, .active, .idle: return progress
      case .failed: if pass.state.rollbacks[instance] != .succeeded { return .failed }
      }
    }
    if !hasTried {
      pass.record(
        .stepFailed(
          block,
          .notStarted(
            "the `when` of every \(pass.state.binding.omitted == nil ? "" : "selected ")alternative is false"
          )))
    }
    return .failed
  }
}
