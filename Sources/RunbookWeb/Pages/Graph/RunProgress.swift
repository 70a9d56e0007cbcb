import RunbookCore
import RunbookReport

/// How far each step of a run has come, with the hosts, batches and items that it has not reached.
struct RunProgress {
  /// The tasks of one step. Those that don't exist yet count as `toCome`.
  struct Tally {
    var counts: [ShownState: Int] = [:]
    /// The tasks that exist and have not succeeded.
    var tasks: [ShownState: [TaskID]] = [:]
    /// False if the run has still to find hosts or items, so that there may be more.
    var isExact: Bool = true
    /// No host has more than one of the tasks.
    var isOfHosts: Bool

    var total: Int { counts.values.reduce(0, +) }
    var done: Int { counts[.done, default: 0] + counts[.satisfied, default: 0] }

    fileprivate mutating func expect(_ count: Int, isExact: Bool = true) {
      if count > 0 { counts[.toCome, default: 0] += count }
      if !isExact { self.isExact = false }
    }
  }

  /// By node. A step or a block is done only if nothing in it is still to come.
  private(set) var states: [ShownState]
  /// By node, for the steps that are not skipped.
  private(set) var tallies: [Int: Tally] = [:]
  private let state: RunState

  init(_ state: RunState, _ picture: RunPicture) {
    self.state = state
    states = picture.nodes.map(\.state)
    var unfinished: Set<Int> = []
    // Children come after their parents.
    for node in state.index.nodes.reversed() {
      let tasks: [TaskState] = picture.nodes[node.id].tasks
      let isSkipped: Bool = states[node.id] == .leftOut
      // The condition that has skipped it may hold for a later item.
      let mayRunLater: Bool = state.index.loops[node.id].contains { $0.loop?.group == nil }
      if case .step(let step) = node.kind, !isSkipped || mayRunLater && !state.omits(step.path) {
        let tally: Tally = self.tally(of: step, node, tasks)
        if !isSkipped || tally.total > 0 { tallies[node.id] = tally }
        if tally.counts[.toCome] != nil, !state.index.loops[node.id].isEmpty {
          unfinished.insert(node.id)
        }
      } else if node.children.contains(where: unfinished.contains) {
        unfinished.insert(node.id)
      }
      if states[node.id].isSuccess || isSkipped, unfinished.contains(node.id) {
        states[node.id] = .toCome
      }
    }
  }

  private func tally(of step: Step, _ node: PlanIndex.Node, _ tasks: [TaskState]) -> Tally {
    let loops: [PlanIndex.Node] = state.index.loops[node.id]
    var tally: Tally = Tally(
      isOfHosts: step.group != nil && state.delegates(of: step.path).count < 2
        && loops.allSatisfy { $0.loop?.group == step.group })
    for task in tasks {
      let shown: ShownState = state.shown(task)
      tally.counts[shown, default: 0] += 1
      if !shown.isSuccess { tally.tasks[shown, default: []].append(task.id) }
    }
    if state.outcome == .succeeded { return tally }
    let around: [PlanIndex.Node] = sequence(first: node) { $0.parent.map { state.index[$0] } }
      .dropFirst().reversed()
    expect(step, inside: around[...], batch: [], &tally)
    return tally
  }

  /// Adds the tasks that the step will get within these blocks, of which the outermost comes first.
  private func expect(
    _ step: Step, inside blocks: ArraySlice<PlanIndex.Node>, batch: [Int], _ tally: inout Tally
  ) {
    guard let block = blocks.first else {
      if state.steps[Instance(step.path, batch: batch)] == nil { expect(step, batch, &tally) }
      return
    }
    let place: Instance = Instance(block.name, batch: batch)
    if state.leftOutScopes.contains(place) { return }
    if state.index.isAlternative(block.id), let parent = block.parent {
      // A later alternative may never be needed, and one that has failed does not go on.
      if state.index[parent].children.first != block.id || state.rollbacks[place] != nil { return }
    }
    guard let loop = block.loop else {
      return expect(step, inside: blocks.dropFirst(), batch: batch, &tally)
    }
    guard let iterations = state.iterations[place] else {
      if loop.group == nil || !tally.isOfHosts { return tally.expect(1, isExact: false) }
      return expect(step, batch, &tally)
    }
    for position in iterations.indices {
      expect(step, inside: blocks.dropFirst(), batch: batch + [position + 1], &tally)
    }
  }

  private func expect(_ step: Step, _ batch: [Int], _ tally: inout Tally) {
    guard let group = step.group, step.isOnAnyHost != true else { return tally.expect(1) }
    let isFixed: Bool =
      state.plan.group(group)?.within == nil
      || state.index.node(of: step.path).map { state.index.loops[$0] }?.prefix(batch.count)
        .contains { $0.loop?.group == group } == true
    guard isFixed, step.condition == nil else { return tally.expect(1, isExact: false) }
    let hosts: [String] = state.members(of: group, at: Instance(step.path, batch: batch))
    tally.expect(
      state.targets(for: hosts.map(Target.host), at: Instance(step.path, batch: batch)).count {
        !Participation(of: TaskID(step.path, on: $0, batch: batch), in: state).isGone
      })
  }
}

extension ShownState {
  var isSuccess: Bool { self == .done || self == .satisfied }
}
