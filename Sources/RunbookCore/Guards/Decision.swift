/// Compares what the run has decided on reaching a step, phase or loop with what it would decide now.
struct Decision {
  private let node: PlanIndex.Node
  private let place: Instance
  private let state: RunState

  init(of node: PlanIndex.Node, at place: Instance, in state: RunState) {
    (self.node, self.place, self.state) = (node, place, state)
  }

  var wasSkipped: Bool {
    state.leftOutScopes.contains(place) || state.steps[place]?.isLeftOut == true
  }

  var wasMade: Bool {
    wasSkipped || state.enteredScopes.contains(place) || state.steps[place] != nil
      || state.iterations[place] != nil
  }

  /// Whether the same hosts, items or verdict would come out. False if a value is missing.
  var stands: Bool {
    if let loop = node.loop {
      let fixed = state.iterations[place] ?? []
      guard let group = loop.group else {
        return state.list(of: loop, at: place) == fixed.compactMap(\.item)
      }
      return Set(members(of: group)) == Set(fixed.compactMap(\.hosts).joined())
    }
    guard let hosts = hosts else { return false }
    guard case .step(let step) = node.kind, step.group != nil, step.isOnAnyHost != true else {
      return hosts.isEmpty == wasSkipped
    }
    return Set(hosts) == Set(state.steps[place]?.hosts.compactMap(\.name) ?? [])
  }

  /// Nil if a value is missing.
  var whenHolds: Bool? {
    guard let (when, environment) = node.when else { return true }
    return holds(when, environment, on: nil)
  }

  /// The hosts of a step; one nil for a local step or a block that is not skipped. Nil if a value is missing.
  var hosts: [String?]? {
    guard let isWanted = whenHolds else { return nil }
    guard isWanted else { return [] }
    guard case .step(let step) = node.kind, let group = step.group else { return [nil] }
    let all = members(of: group)
    guard let condition = step.condition else { return all }
    // As in the scheduler, a host that was left behind counts if it lacks a value.
    let verdicts = all.map {
      holds(condition, step.environment, on: $0) ?? (state.abandonedHosts[$0] == nil ? nil : true)
    }
    return verdicts.contains(nil) ? nil : zip(all, verdicts).filter { $1 == true }.map(\.0)
  }

  /// Whether an `unless` that needs no host skips the step on all its hosts.
  var isSatisfied: Bool {
    guard case .step(let step) = node.kind, let hosts else { return false }
    return hosts.allSatisfy { host in
      step.unless.contains { check in
        guard case .expression(let expression) = check.subject else { return false }
        return holds(expression, step.environment, on: host) == !check.isNegated
      }
    }
  }

  private func holds(_ condition: Expression, _ environment: Int, on host: String?) -> Bool? {
    try? state.decide(condition, environment: environment, at: place, on: host).get()
  }

  /// Selects anew, whatever was recorded for the group.
  private func members(of group: GroupID) -> [String] {
    if let batch = state.batchMembers(of: group, at: place) { return batch }
    guard let within = state.plan.group(group)?.within else {
      return state.members(of: group, at: place)
    }
    return state.selected(by: group, among: members(of: within), at: place)
  }
}
