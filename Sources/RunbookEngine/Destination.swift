import RunbookCore

/// A `Target` with everything that a transport needs to reach it.
package enum Destination: Hashable, Sendable {
  case local
  case remote(Host)

  /// The inventory's row; nil for this machine.
  package var host: Host? {
    if case .remote(let host) = self { host } else { nil }
  }

  package var target: Target {
    if case .remote(let host) = self { .host(host.name) } else { .local }
  }
}

extension RunState {
  /// - Throws: for a host that the run's inventory lacks.
  package func destination(of target: Target) throws(TransportError) -> Destination {
    guard case .host(let name) = target else { return .local }
    guard let host = host(named: name) else {
      throw .unsuitable(
        "it is no longer in the run's inventory",
        remedy: "add it again and resume with --adopt, or continue without it")
    }
    return .remote(host)
  }

  /// Like `destination`, for a new link. Once a `reconnect` has started on the host, under any owner, no older
  /// login will do.
  func login(to target: Target) throws(TransportError) -> Destination {
    guard case .remote(var host) = try destination(of: target) else { return .local }
    let steps = Set(
      index.steps.lazy.filter { $0.action?.handover?.needsNewLogin ?? false }.map(\.path))
    if !steps.isEmpty,
      attempts.values.contains(where: { $0.task.target == target && steps.contains($0.task.step) })
    {
      host.needsOwnLogin = true
    }
    return .remote(host)
  }
}
