import RunbookCore

/// The display state of one node of the plan: a step with its tasks, or a scope with its steps.
package struct NodePicture {
  package var state: ShownState
  /// From the first start to the last end, or to now; nil where nothing started.
  var start: Timestamp?
  var end: Timestamp?
  /// Steps in it, by state; a step counts once.
  var steps: [ShownState: Int]
  /// Tasks of a step, in the order of their hosts.
  package var tasks: [TaskState]

  package var stepCount: Int { steps.values.reduce(0, +) }

  /// Some task of it has started or ended.
  var hasBegun: Bool { start != nil || end != nil }

  /// Ended well, left out, or not begun: nothing to look at.
  package var isQuiet: Bool {
    switch state {
    case .done, .satisfied, .leftOut, .rolledBack: true
    // A scope that stopped halfway has something to show.
    case .toCome: !hasBegun && steps.keys.allSatisfy { [.toCome, .leftOut].contains($0) }
    case .running, .unwatched, .waiting, .inDoubt, .failed, .abandoned: false
    }
  }

  package func length(now: Timestamp) -> Int? {
    start.map { ((state == .running ? now : end) ?? now).milliseconds - $0.milliseconds }
  }
}

/// Pictures of all nodes of a run at a moment: one walk over its tasks.
package struct RunPicture {
  let state: RunState
  let excerpt: RunExcerpt
  package private(set) var nodes: [NodePicture]
  /// The steps of the loops that a stopped run has not taken to their last batch or item.
  private var unfinished: Set<StepPath> = []

  package init(_ state: RunState) { self.init(state, RunExcerpt(state)) }

  init(_ state: RunState, _ excerpt: RunExcerpt) {
    self.excerpt = excerpt
    self.state = state
    let all = excerpt.tasks.values
    var places: [StepPath: [(host: Int, task: Int)]] = [:]
    for position in all.indices {
      let id = all[position].id
      let host = id.host.flatMap { state.hostPositions[$0] } ?? -1
      places[id.step, default: []].append((host, position))
    }
    var withoutTasks: [StepPath: ShownState] = [:]
    for (place, step) in excerpt.steps where withoutTasks[place.path] != .failed {
      if step.isLeftOut { withoutTasks[place.path] = .leftOut }
      if step.failure != nil { withoutTasks[place.path] = .failed }
    }
    let empty = NodePicture(state: .toCome, start: nil, end: nil, steps: [:], tasks: [])
    nodes = Array(repeating: empty, count: state.index.nodes.count)
    for rollout in state.isDriven ? [] : Rollout.all(in: state) where !rollout.notReached.isEmpty {
      unfinished.formUnion(state.index.node(named: rollout.loop).map(state.index.paths) ?? [])
    }
    // Children come after their parents: from the end, every child is known before its parent.
    for node in state.index.nodes.reversed() {
      if case .step(let step) = node.kind {
        let tasks = (places[step.path] ?? []).sorted { a, b in
          a.host == b.host
            ? all[a.task].id.batch.lexicographicallyPrecedes(all[b.task].id.batch) : a.host < b.host
        }.map { all[$0.task] }
        nodes[node.id] = picture(of: step, tasks, orElse: withoutTasks[step.path] ?? .toCome)
      } else {
        nodes[node.id] = picture(ofScope: node)
      }
    }
  }

  /// - Parameter orElse: the state of the step if it has no tasks.
  private func picture(of step: Step, _ tasks: [TaskState], orElse: ShownState) -> NodePicture {
    var shown = orElse
    if !tasks.isEmpty {
      let toCome: [ShownState] =
        state.hostsToCome(step, in: excerpt.iterations) > 0 ? [.toCome] : []
      shown = combined(tasks.map { state.shown($0) } + toCome)
      if [.done, .satisfied].contains(shown), unfinished.contains(step.path) { shown = .toCome }
    }
    return NodePicture(
      state: shown, start: tasks.compactMap(\.startedAt).min(),
      end: tasks.compactMap(\.endedAt).max(), steps: [shown: 1], tasks: tasks)
  }

  private mutating func picture(ofScope node: PlanIndex.Node) -> NodePicture {
    // In a loop, it may be left out of some iterations only.
    let isLeftOut =
      !node.children.contains { nodes[$0].hasBegun }
      && (excerpt.isEmptyLoop(node) || excerpt.leftOutScopes.contains { $0.path == node.name })
    var isDecided = false
    if case .firstOf = node.kind {
      isDecided = node.children.contains { [.done, .satisfied].contains(nodes[$0].state) }
    }
    if isLeftOut || isDecided {
      // Children that are no longer needed will never run.
      for child in node.children where nodes[child].state == .toCome { leaveOut(child) }
    }
    let children = node.children.map { nodes[$0] }
    var shown = isDecided ? .done : combined(children.map(\.state))
    if isLeftOut { shown = .leftOut }
    let loop = excerpt.loops[node.id]
    if let loop, [.done, .satisfied, .leftOut].contains(shown) {
      shown = loop.failures > 0 ? .failed : .done
    }
    if state.outcome == nil, state.rollbacks[Instance(node.name)] == .underway {
      shown = state.atWork
    }
    return NodePicture(
      state: shown, start: loop?.startedAt ?? children.compactMap(\.start).min(),
      end: children.compactMap(\.end).max(),
      steps: children.reduce(into: [:]) { $0.merge($1.steps, uniquingKeysWith: +) }, tasks: [])
  }

  private mutating func leaveOut(_ id: Int) {
    nodes[id].steps = [.leftOut: nodes[id].stepCount]
    nodes[id].state = .leftOut
    for child in state.index[id].children { leaveOut(child) }
  }

  /// The combined state of several parts: the most urgent one wins.
  func combined(_ states: [ShownState]) -> ShownState {
    let all = Set(states)
    for state in [ShownState.inDoubt, .failed, .waiting, .running, .unwatched]
    where all.contains(state) {
      return state
    }
    // Nothing of it is running, and the rest may wait for a later batch, or for a resume.
    if all.contains(.toCome) { return .toCome }
    let began = all.subtracting([.leftOut])
    if began.contains(.rolledBack) { return .rolledBack }
    if began.contains(.done) { return .done }
    if began == [.abandoned] { return .abandoned }
    return began.contains(.satisfied) ? .satisfied : states.isEmpty ? .done : .leftOut
  }
}
