/// Fixes the iterations of one loop, and runs them in order.
struct LoopScheduler {
  /// Advances the scope of one iteration, and starts something in it if it may.
  typealias Body = (Instance, _ mayStart: Bool, inout SchedulingPass) -> Advancement

  let node: PlanIndex.Node
  let loop: Loop
  let instance: Instance

  func run(mayStart: Bool, _ pass: inout SchedulingPass, body: Body) -> Advancement {
    if pass.state.steps[instance]?.failure != nil { return .failed }
    if pass.state.iterations[instance] == nil {
      if Participation(at: instance, in: pass.state) == .deserted { return .ended }
      guard mayStart, !pass.gate.isHeld else { return .idle }
      do {
        try recordIterations(&pass)
      } catch {
        pass.record(.stepFailed(instance, error.failure))
        return .failed
      }
    }
    let iterations = pass.state.iterations[instance] ?? []
    if let width = loop.width {
      return ParallelBatches(loop: self, width: width).run(mayStart: mayStart, &pass, body: body)
    }
    let mayFail = pass.state.mayFail(in: instance) ?? 0
    // An adoption may reopen earlier batches. The one that is underway comes first: its hosts may be out of service.
    if loop.group != nil, pass.state.cache.cursors[instance] == nil,
      let scope = lastActiveBatch(pass.state), !wasLeft(scope, pass.state),
      mayFail == 0 || !hasFailed(scope, pass.state),
      case let progress = body(scope, mayStart, &pass), progress != .ended,
      progress != .failed || mayFail == 0
    {
      return progress
    }
    var isFailed = pass.state.cache.failedLoops.contains(instance)
    // The cursor keeps the cost of a turn independent of the iterations that have ended.
    for position in iterations.indices.dropFirst(pass.state.cache.cursors[instance, default: 0]) {
      let scope = instance.iteration(at: position)
      if Participation(
        of: iterations[position], batch: scope.batch, rolling: node.id, in: &pass.state)
        == .excluded
      {
        continue
      }
      if mayStart, pass.endsTurnEarly() { return .active }
      let progress = body(scope, mayStart, &pass)
      if progress == .ended {
        moveCursor(past: position, &pass)
        continue
      }
      guard progress == .failed else { return progress }
      // Later batches don't count here: one that has started must be able to finish.
      let goesOn =
        loop.items != nil
        ? loop.onFailure == .continue
        : mayFail > 0
          && pass.state.excludedHosts(of: instance, batches: position + 1).count <= mayFail
      guard goesOn else { return .failed }
      isFailed = true
      // While starts are held back, a failed iteration may still have tasks to run.
      if mayStart, !pass.gate.isHeld {
        pass.state.cache.failedLoops.insert(instance)
        moveCursor(past: position, &pass)
      }
    }
    // Older versions adopted an added host without giving it a batch.
    if mayStart, pass.waits, case let missing = pass.state.missingBatches(of: instance),
      !missing.isEmpty
    {
      pass.record(.batchesFixed(instance, batches: iterations.compactMap(\.hosts) + missing))
      return .active
    }
    return isFailed ? .failed : .ended
  }

  /// The batch with the newest attempt.
  private func lastActiveBatch(_ state: RunState) -> Instance? {
    let batches = (state.iterations[instance] ?? []).indices.map(instance.iteration)
    return batches.compactMap { scope -> (scope: Instance, attempt: Int)? in
      // A rewind may keep a task of a batch that the run has yet to reach again.
      let kept = state.corrections.outdatedTasks
      return state.tasks(in: node.id, scope)
        .filter { !kept.contains($0) || state.steps[$0.instance] != nil }
        .compactMap { state.tasks[$0]?.attempts.last?.ordinal }.max().map { (scope, $0) }
    }.max { $0.attempt < $1.attempt }?.scope
  }

  /// Whether the run had finished the batch and gone on, and has repeated none of its steps halfway.
  private func wasLeft(_ scope: Instance, _ state: RunState) -> Bool {
    let tasks = state.tasks(in: node.id, scope).compactMap { state.tasks[$0] }
    let waiting = tasks.filter { !$0.hasSucceeded }
    guard
      waiting.allSatisfy({
        $0.phase == .toCome && $0.endOrder != nil && $0.attemptsBeforeRerun == $0.attempts.count
      }),
      let newest = tasks.max(by: { $0.endOrder ?? 0 < $1.endOrder ?? 0 })?.id.instance
    else { return false }
    return !waiting.contains { state.index.follows($0.id.instance, newest) }
      && !tasks.contains { $0.isBeingUndone || $0.isUndoneBadly }
      && !state.owedAtEnd.contains { $0.batch.starts(with: scope.batch) }
      && (state.tasks.keys + state.corrections.earlierAttempts.keys).contains {
        state.index.follows($0.instance, scope)
      }
  }

  /// Whether a task of the batch has failed, even if a resume has reopened it.
  func hasFailed(_ scope: Instance, _ state: RunState) -> Bool {
    state.tasks(in: node.id, scope).compactMap { state.tasks[$0] }.contains {
      $0.hasFailed || $0.phase == .toCome && !$0.attempts.isEmpty
    }
  }

  private func moveCursor(past position: Int, _ pass: inout SchedulingPass) {
    guard pass.state.cache.cursors[instance, default: 0] == position else { return }
    pass.state.cache.cursors[instance] = position + 1
  }

  /// Evaluates the loop's source once, so that every later owner sees the same iterations.
  private func recordIterations(_ pass: inout SchedulingPass) throws(Undecided) {
    switch loop.source {
    case .batches(let group, let sizes):
      let members = try GroupResolver.resolve(group, at: instance, &pass).get()
      let batches = pass.state.batches(of: members, sizes: sizes, environment: loop.environment)
      try checkProduct(with: batches.count, pass.state)
      pass.record(.batchesFixed(instance, batches: batches))
    case .items(let source):
      guard let items = pass.state.list(of: loop, at: instance) else {
        let values = AbsentValues(state: pass.state, id: TaskID(node.name, batch: instance.batch))
        let reason =
          pass.state.outputReference(source.list.text, environment: loop.environment)
          .map { " (\(values.reason(for: $0)))" } ?? ""
        throw Undecided(
          failure: .output(source.list.text, "it has no value, so the loop can't start" + reason))
      }
      try checkProduct(with: items.count, pass.state)
      pass.record(.itemsFixed(instance, items: items, body: pass.state.index.paths(in: node.id)))
    }
  }

  private func checkProduct(with count: Int, _ state: RunState) throws(Undecided) {
    let outer = state.loops(around: instance).enumerated().map { depth, node in
      state.iterations[Instance(node.name, batch: Array(instance.batch[..<depth]))]?.count ?? 1
    }
    if let excess = Loop.excess(of: outer + [count]) {
      throw Undecided(failure: .notStarted(excess))
    }
  }
}

extension RunState {
  /// Splits the hosts of a `rolling` into its batches. The last size repeats.
  package func batches(of members: [String], sizes: [BatchSize], environment: Int) -> [[String]] {
    let counts = counts(sizes, of: members.count, environment: environment)
    var batches: [[String]] = []
    var rest = members[...]
    while !rest.isEmpty {
      let count = max(1, counts.prefix(batches.count + 1).last ?? 1)
      batches.append(Array(rest.prefix(count)))
      rest = rest.dropFirst(count)
    }
    return batches
  }
}
