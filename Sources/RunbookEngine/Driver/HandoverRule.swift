import RunbookCore

/// Decides what follows when the host has finished its part of an action with a `Handover`.
enum HandoverRule {
  enum Decision {
    /// The host has yet to go down.
    case wait
    case end(ExchangeEnd)
    case reconnect
    case download(to: Template)
  }

  /// The action succeeded, and its checks have yet to run.
  static let done: ExchangeEnd = ExchangeEnd(verdict: .interrupted, status: 0)

  /// The end of a reboot attempt that must not be sent; nil for all other attempts.
  static func endWithoutStart(of attempt: AttemptState, in state: RunState) -> ExchangeEnd? {
    guard case .reboot? = state.handover(of: attempt) else { return nil }
    if attempt.bootID == "unknown" {
      return ExchangeEnd(verdict: .notStarted("the host has no boot id to prove a reboot"))
    }
    return state.hasRebooted(for: attempt.task) ? done : nil
  }

  /// Nil if the host's result is the attempt's result, such as a failed guard or a refused reboot.
  ///
  /// - Parameter end: nil if the script left no exit status.
  static func decide(
    _ attempt: AttemptState, end: ExchangeEnd?, in state: RunState, now: Timestamp
  ) -> Decision? {
    guard let handover = state.handover(of: attempt) else { return nil }
    // A shutdown may end the script with a signal before it can exit.
    if let end, end.verdict != .actionFailed || !(129...Handover.status).contains(end.status ?? 0) {
      return nil
    }
    if case .reboot = handover, state.hasRebooted(since: attempt) { return .end(done) }
    if state.cancelledBy != nil || end?.cancelled == true { return .end(stopped(timedOut: false)) }
    switch handover {
    case .reconnect: return .reconnect
    case .download(let local): return .download(to: local)
    case .reboot:
      let since = max(attempt.startedAt, state.owner.since ?? attempt.startedAt)
      let guards = attempt.answers.compactMap(\.duration).reduce(0, +)
      let deadline = since + guards + (state.rebootLimit(of: attempt) ?? 0)
      return now < deadline ? .wait : .end(stopped(timedOut: true))
    }
  }

  /// The engine stopped waiting, because of a time limit or a cancel.
  static func stopped(timedOut: Bool) -> ExchangeEnd {
    var end = ExchangeEnd(verdict: .actionFailed, status: 1)
    (end.timedOut, end.cancelled) = (timedOut, !timedOut)
    return end
  }
}
