/// Chooses the host that repeats the `lasting` checks and outputs of a task. What a read-only `on any` step has
/// found belongs to its group, so any host of that group can read it again:
///
///     step find on any db { output leader from `who-leads` lasting }
package struct StandIn {
  private let id: TaskID
  private let state: RunState

  package init(for id: TaskID, in state: RunState) {
    self.id = id
    self.state = state
  }

  /// The other hosts that the step could have chosen, and that are still in the run.
  var candidates: [Target] {
    guard state.index.part(of: id.step, { $0.isOnAnyHost }) == true,
      let step = state.index.step(id.step),
      step.action == nil, let group = step.group
    else { return [] }
    return state.members(of: group, at: id.instance).filter { host in
      guard host != id.host, !state.isGone(host, from: group) else { return false }
      return step.condition.map {
        state.evaluate($0, environment: step.environment, at: id.instance, on: host) == .bool(true)
      } ?? true
    }.map(Target.host)
  }

  /// The task as it is asked now: on its own host, unless that is away and another one may answer.
  package var task: TaskID {
    let connections = state.owner.connections
    let isAway =
      state.isGone(id) || state.isDeferred(id) || connections[id.target].map { $0 != .up } ?? false
    guard isAway else { return id }
    let usable = candidates.map { TaskID(id.step, on: $0, batch: id.batch) }
      .filter { !state.owner.hasGivenUp($0.target) && !state.isDeferred($0) }
    return usable.first { connections[$0.target] == .up } ?? usable.first {
      connections[$0.target] == nil
    }
      ?? usable.first
      ?? (state.isGone(id)
        ? candidates.first.map { TaskID(id.step, on: $0, batch: id.batch) } : nil)
      ?? id
  }

  /// Whether any host is left to ask.
  var isPossible: Bool { !state.isGone(id) || !candidates.isEmpty }
}
