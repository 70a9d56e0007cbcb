/// The part of an action that only the engine can do. The action's script exits with `status`, which ends
/// the exchange before its checks. The attempt stays in flight until the engine is done, so a new owner
/// recovers it like any other. The checks run afterwards.
package enum Handover: Hashable, Sendable {
  /// Wait for a new boot id.
  case reboot(within: Amount)
  case reconnect
  case download(to: Template)

  /// Above the statuses for signals. Also in `handover.sh`.
  package static let status: Int = 199
}

extension RunState {
  package func handover(of attempt: AttemptState) -> Handover? {
    attempt.attempt.purpose == .forward ? index.step(attempt.task.step)?.action?.handover : nil
  }

  /// Milliseconds to wait for the host to go down, and again for it to return; nil for other actions.
  package func rebootLimit(of attempt: AttemptState) -> Int? {
    guard case .reboot(let within)? = handover(of: attempt),
      let step = index.step(attempt.task.step)
    else { return nil }
    return amount(within, environment: step.environment)
  }

  /// The limit of the reboot that is in flight on a host, if there is one.
  package func rebootLimit(on host: Target) -> Int? {
    inFlight.lazy.compactMap { attempts[$0] }.filter { $0.task.target == host }
      .compactMap(rebootLimit).max()
  }

  package func hasRebooted(since attempt: AttemptState) -> Bool {
    hosts[attempt.task.target]?.bootID != attempt.bootID
  }

  /// Whether an earlier attempt got its reboot, and then failed a check or gave up waiting too early.
  package func hasRebooted(for id: TaskID) -> Bool {
    guard let task = tasks[id] else { return false }
    return task.attempts.dropFirst(task.attemptsBeforeRerun).compactMap { attempts[$0] }
      .contains { ($0.end?.status != nil || $0.wasInDoubt) && hasRebooted(since: $0) }
  }
}
