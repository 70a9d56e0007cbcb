/// Hosts that get no further steps: the run continues `--without` them, or an adoption has removed them.
extension RunState {
  var hasLostHosts: Bool { !abandonedHosts.isEmpty || !formerMembers.isEmpty }

  package func isAbandoned(_ target: Target) -> Bool {
    target.name.map { abandonedHosts[$0] != nil } ?? false
  }

  func isGone(_ host: String, from group: GroupID?) -> Bool {
    if abandonedHosts[host] != nil { return true }
    return formerMembers.contains(host) && !(group.map(pool)?.contains(host) ?? false)
  }

  /// Whether the task's host is gone, or all hosts of a batch around it.
  package func isGone(_ id: TaskID) -> Bool {
    guard hasLostHosts else { return false }
    if let host = id.host, let step = index.step(id.step), isGone(host, from: step.group) {
      return true
    }
    return isDeserted(id.instance)
  }

  /// Whether the place is in a batch whose hosts are all gone. Its steps were meant for them, wherever they run.
  func isDeserted(_ place: Instance) -> Bool {
    hasLostHosts
      && loops(around: place).enumerated().contains { depth, node in
        let outer = Instance(node.name, batch: Array(place.batch[...depth]))
        guard let group = node.loop?.group,
          let hosts = iteration(at: outer, of: { _ in true })?.hosts
        else { return false }
        return hosts.allSatisfy { isGone($0, from: group) }
      }
  }

  /// How a task ends instead of starting, because hosts are gone; nil if it starts.
  func outcomeWithoutHost(_ id: TaskID) -> TaskOutcome? {
    guard isGone(id), let step = index.step(id.step) else { return nil }
    guard let host = id.host, let group = step.group, !isDeserted(id.instance) else {
      return .abandoned
    }
    // A role that moves must not be skipped because its last holder is gone.
    if let role = lastingSelector(of: group),
      members(of: group, at: id.instance).allSatisfy({ isGone($0, from: group) })
    {
      return .failed(
        .notStarted("`\(role.name)` names no host but \(host); a resume reads it again"))
    }
    let others = steps[id.instance]?.hosts.compactMap(\.name).filter { !isGone($0, from: group) }
    guard step.question != nil, others?.isEmpty == true else { return .abandoned }
    // Losing a host never answers a question.
    return step.needsHost ? .failed(.notStarted("it can't be asked without \(host)")) : nil
  }

  /// Whether a failed task can be abandoned as it is. One that follows a role may yet move to another host.
  package func isBeyondRetry(_ id: TaskID) -> Bool {
    outcomeWithoutHost(id) == .abandoned
      && index.step(id.step)?.group.flatMap(lastingSelector) == nil
  }
}
