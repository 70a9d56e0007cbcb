/// Hosts that get no further steps: the run continues `--without` them, or an adoption has removed them.
extension RunState {
  var hasLostHosts: Bool { !abandonedHosts.isEmpty || !formerMembers.isEmpty }

  /// How a task ends instead of starting, because hosts are gone; nil if it starts.
  func outcomeWithoutHost(_ id: TaskID) -> TaskOutcome? {
    switch Participation(of: id, in: self) {
    case .takesPart, .notChosen, .excluded, .deferred, .unreachable, .lost: return nil
    case .deserted: return .abandoned
    case .leftBehind, .removed: break
    }
    guard let step = index.step(id.step) else { return nil }
    guard let host = id.host, let group = step.group else { return .abandoned }
    // A role that moves must not be skipped because its last holder is gone.
    if let role = lastingSelector(of: group),
      members(of: group, at: id.instance).allSatisfy({
        Participation(of: $0, in: group, self).isGone
      })
    {
      return .failed(
        .notStarted("`\(role.name)` names no host but \(host); a resume reads it again"))
    }
    let others = steps[id.instance]?.hosts.compactMap(\.name).filter {
      !Participation(of: $0, in: group, self).isGone
    }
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
