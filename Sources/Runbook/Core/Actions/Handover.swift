/// The part of an action that only the engine can do. The action's script exits with `status`, which ends
/// the exchange before its checks. The attempt stays in flight until the engine is done, so a new owner
/// recovers it like any other. The checks run afterwards.
package enum Handover: Hashable, Sendable {
  /// Wait for a new boot id.
  case reboot(within: Amount)
  case reconnect
  case download(to: Template)

  /// Above the statuses for signals. Also in `handover.sh`.
  static let status: Int = 199
}

extension RunState {
  func handover(of attempt: AttemptState) -> Handover? {
    attempt.attempt.purpose == .forward ? index.step(attempt.task.step)?.action?.handover : nil
  }

  /// Milliseconds to wait for the host to go down, and again for it to return; nil for other actions.
  func rebootLimit(of attempt: AttemptState) -> Int? {
    guard case .reboot(let within)? = handover(of: attempt),
      let step = index.step(attempt.task.step)
    else { return nil }
    return amount(within, environment: step.environment)
  }

  /// The limit of the reboot that is in flight on a host, if there is one.
  func rebootLimit(on host: String?) -> Int? {
    inFlight.lazy.compactMap { attempts[$0] }.filter { $0.task.host == host }
      .compactMap(rebootLimit).max()
  }

  func hasRebooted(since attempt: AttemptState) -> Bool {
    hosts[attempt.task.host]?.bootID != attempt.bootID
  }

  /// Whether an earlier attempt got its reboot, and then failed a check or gave up waiting too early.
  func hasRebooted(for id: TaskID) -> Bool {
    guard let task = tasks[id] else { return false }
    return task.attempts.dropFirst(task.attemptsBeforeRerun).compactMap { attempts[$0] }
      .contains { ($0.end?.status != nil || $0.wasInDoubt) && hasRebooted(since: $0) }
  }

  /// The host to connect to. Once a `reconnect` has started there, under any owner, no older login will do.
  func loginTarget(_ name: String?) -> Host? {
    var host = name.flatMap { self.host(named: $0) }
    let steps = Set(index.steps.lazy.filter { $0.action == .reconnect }.map(\.path))
    if !steps.isEmpty,
      attempts.values.contains(where: { $0.task.host == name && steps.contains($0.task.step) })
    {
      host?.needsOwnLogin = true
    }
    return host
  }
}
