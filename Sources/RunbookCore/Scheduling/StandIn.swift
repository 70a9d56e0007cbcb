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
      guard host != id.host, !Participation(of: host, in: group, state).isGone else { return false }
      return step.condition.map {
        state.evaluate($0, environment: step.environment, at: id.instance, on: host) == .bool(true)
      } ?? true
    }.map(Target.host)
  }

  /// The task as it is asked now: on its own host, unless that is away and another one may answer.
  package var task: TaskID {
    let connections = state.owner.connections
    let own = Participation(of: id, in: state)
    if own == .takesPart, connections[state.site(of: id)] ?? .up == .up { return id }
    let others = candidates.map { TaskID(id.step, on: $0, batch: id.batch) }
    let usable = others.filter { Participation(of: $0, for: .followUp, in: state) == .takesPart }
    let best =
      usable.first { connections[$0.target] == .up }
      ?? usable.first { connections[$0.target] == nil }
    return best ?? usable.first ?? (own.isGone ? others.first : nil) ?? id
  }

  /// Whether any host is left to ask.
  var isPossible: Bool { !Participation(of: id, in: state).isGone || !candidates.isEmpty }
}
