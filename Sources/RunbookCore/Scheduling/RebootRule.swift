/// A shutdown ends running actions with a signal, which says nothing about their success. So a signal that
/// is followed by a new boot id is a doubt, not a failure. If it has only ended a check, that check is asked again.
enum RebootRule {
  /// Milliseconds to wait for the connection to drop after a signal that a shutdown sends.
  private static let gracePeriod: Int = 2000
  /// The same, for a host that has reported a shutdown. Stopping a database can take minutes.
  private static let shutdownPeriod: Int = 600_000
  /// The exit statuses for HUP, KILL and TERM.
  private static let shutdownStatuses: Set<Int> = [129, 137, 143]

  /// Whether the attempt's end must not count as a failure: it is in doubt now, or its host may be going down.
  static func defersFailure(of attempt: AttemptState, _ pass: inout SchedulingPass) -> Bool {
    guard endedBySignal(attempt), pass.state.cancelledBy == nil else { return false }
    let id = attempt.task
    let isShuttingDown = attempt.end?.isShuttingDown ?? false
    guard pass.isUp(pass.state.site(of: id)) else {
      // A slow reboot stops the run like any unreachable host.
      return !Participation(of: pass.state.site(of: id), in: pass.state).isGivenUp
        || isShuttingDown && !pass.state.goesOn(without: id)
    }
    if hasRebooted(since: attempt, pass.state) {
      let isDone = attempt.attempt.purpose == .forward && attempt.end?.status == 0
      pass.record(isDone ? .roundBegun(id, .outputs) : .doubtRaised(id, .rebooted))
      return true
    }
    let period = isShuttingDown ? shutdownPeriod : gracePeriod
    guard isShuttingDown || shutdownStatuses.contains(attempt.end?.status ?? 0),
      let endedAt = attempt.endedAt, pass.now < endedAt + period
    else { return false }
    pass.request(.wake(endedAt + period))
    return true
  }

  /// Puts the task in doubt if its last action ended by a signal and its host has rebooted since. This is asked
  /// before each further attempt, because a slow shutdown outlasts the grace period.
  static func raisesDoubt(_ id: TaskID, _ purpose: Attempt.Purpose, _ pass: inout SchedulingPass)
    -> Bool
  {
    guard let key = pass.state.tasks[id]?.attempts.last, let attempt = pass.state.attempts[key],
      attempt.attempt.purpose == purpose, attempt.end?.status != 0, endedBySignal(attempt),
      purpose == .rollback || pass.state.ruling(on: id) == nil,
      hasRebooted(since: attempt, pass.state)
    else { return false }
    pass.record(.doubtRaised(id, .rebooted))
    return true
  }

  private static func hasRebooted(since attempt: AttemptState, _ state: RunState) -> Bool {
    guard !attempt.wasInDoubt, let bootID = attempt.bootID,
      let host = state.hosts[state.site(of: attempt.task)]
    else { return false }
    // For a local step, another boot id may only mean that the run has moved to another machine.
    return host.bootID != bootID
      && (state.site(of: attempt.task) != .local || host.directoryID == attempt.directoryID)
  }

  /// Whether a signal that the engine did not send ended the action, or a probe after it.
  private static func endedBySignal(_ attempt: AttemptState) -> Bool {
    guard let end = attempt.end, let status = end.status, !end.timedOut, !end.cancelled else {
      return false
    }
    let signalled = 129...192
    switch end.verdict {
    case .actionFailed: return signalled.contains(status)
    case .checkFailed, .outputFailed:
      return attempt.answers.last.map { !$0.timedOut && signalled.contains($0.status) } ?? false
    default: return false
    }
  }
}
