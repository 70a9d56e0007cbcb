import RunbookCore

/// The item that each `for` loop is working on. The live view shows only that item, so that the cost of a
/// frame does not depend on the length of the list.
struct LoopFocus: Sendable {
  private struct Progress: Sendable {
    var number: Int
    var startedAt: Timestamp?
    var failed: Set<Int> = []
  }

  private var loops: [Instance: Progress] = [:]

  init(_ state: RunState) {
    guard state.index.nodes.contains(where: { $0.loop?.items != nil }) else { return }
    let steps = state.steps.sorted { $0.key.batch.lexicographicallyPrecedes($1.key.batch) }
    for (place, step) in steps { move(to: place, at: step.startedAt, state) }
    for task in state.tasks.values where task.hasFailed { mark(task.id, isFailed: true, state) }
    for attempt in state.inFlight.compactMap({ state.attempts[$0] }) {
      move(to: attempt.task.instance, at: attempt.startedAt, state)
    }
  }

  mutating func take(_ fact: Fact, _ state: RunState) {
    switch fact.event {
    case .stepStarted(let place, _), .stepLeftOut(let place), .omitted(let place),
      .scopeLeftOut(let place),
      .stepFailed(let place, _), .itemsFixed(let place, _, _):
      move(to: place, at: fact.time, state)
    case .attemptStarted(let id, _): move(to: id.instance, at: fact.time, state)
    case .taskEnded(let id, .failed): mark(id, isFailed: true, state)
    case .taskReopened(let id, _): mark(id, isFailed: false, state)
    default: break
    }
  }

  private mutating func move(to place: Instance, at time: Timestamp?, _ state: RunState) {
    for (loop, number) in Self.items(around: place, state) {
      loops[loop, default: Progress(number: number, startedAt: time)].number = number
    }
  }

  private mutating func mark(_ id: TaskID, isFailed: Bool, _ state: RunState) {
    // The next alternative may still make the item succeed.
    if state.loops(around: id.instance).isEmpty || isInAlternative(id, state.index) { return }
    for (loop, number) in Self.items(around: id.instance, state) {
      if isFailed { loops[loop]?.failed.insert(number) } else { loops[loop]?.failed.remove(number) }
    }
  }

  private func isInAlternative(_ id: TaskID, _ index: PlanIndex) -> Bool {
    guard let step = index.node(of: id.step) else { return false }
    return sequence(first: step) { index[$0].parent }.contains(where: index.isAlternative)
  }

  private static func items(around place: Instance, _ state: RunState) -> [(
    loop: Instance, number: Int
  )] {
    state.loops(around: place).enumerated().filter { $1.loop?.items != nil }.map { depth, node in
      (Instance(node.name, batch: Array(place.batch[..<depth])), place.batch[depth])
    }
  }

  /// The run without the other items of its loops.
  func excerpt(of state: RunState) -> RunExcerpt {
    if loops.isEmpty { return RunExcerpt(state) }
    var excerpt = RunExcerpt()
    add(state.index.root, batch: [], of: state, to: &excerpt)
    return excerpt
  }

  private func add(_ id: Int, batch: [Int], of state: RunState, to excerpt: inout RunExcerpt) {
    let node = state.index[id]
    let place = Instance(node.name, batch: batch)
    excerpt.add(place, of: state)
    var batches = [batch]
    if let loop = node.loop {
      let count = state.iterations[place]?.count ?? 0
      batches = loop.items == nil ? (0..<count).map { batch + [$0 + 1] } : []
      if let progress = loops[place] {
        batches = [batch + [progress.number]]
        let earlier = excerpt.loops[id]
        excerpt.loops[id] = .init(
          number: progress.number, count: count,
          failures: progress.failed.count + (earlier?.failures ?? 0),
          startedAt: earlier?.startedAt ?? progress.startedAt)
      }
    }
    for batch in batches {
      for child in node.children { add(child, batch: batch, of: state, to: &excerpt) }
    }
  }
}
