/// The action's script exits with `HandoverStep.status`, which ends the exchange before its checks. The attempt stays
/// in flight until the engine is done, so a new owner recovers it like any other. The checks run afterwards.
extension Handover {
  /// The end of an attempt that must not be sent; nil to send it.
  package func endWithoutStart(of attempt: AttemptState, in state: RunState) -> ExchangeEnd? {
    guard case .reboot = self else { return nil }
    if attempt.bootID == "unknown" {
      return ExchangeEnd(verdict: .notStarted("the host has no boot id to prove a reboot"))
    }
    return hasRebootedEarlier(attempt.task, in: state) ? .handedOver : nil
  }

  /// Whether the action has already taken effect, so that a cancel comes too late.
  func isComplete(_ attempt: AttemptState, in state: RunState) -> Bool {
    if case .reboot = self { state.hasRebooted(since: attempt) } else { false }
  }

  /// What the engine does once the script is over.
  func nextStep(of attempt: AttemptState, in state: RunState, now: Timestamp) -> HandoverStep {
    switch self {
    case .reconnect: return .logInAgain
    case .download(let local, let library): return .fetch(to: local, library: library)
    case .reboot:
      let since = max(attempt.startedAt, state.owner.since ?? attempt.startedAt)
      let guards = attempt.answers.compactMap(\.duration).reduce(0, +)
      let deadline = since + guards + (outage(during: attempt, in: state) ?? 0)
      return now < deadline ? .wait : .end(.stopped(timedOut: true))
    }
  }

  /// For how many milliseconds the host may be away or refuse logins; nil if it has no reason to.
  func outage(during attempt: AttemptState, in state: RunState) -> Int? {
    guard case .reboot(let limit) = self else { return nil }
    return state.index.step(attempt.task.step).flatMap {
      state.amount(limit, environment: $0.environment)
    }
  }

  /// Whether an earlier attempt got its reboot, and then failed a check or gave up waiting too early.
  private func hasRebootedEarlier(_ id: TaskID, in state: RunState) -> Bool {
    guard let task = state.tasks[id] else { return false }
    return task.attempts.dropFirst(task.attemptsBeforeRerun).compactMap { state.attempts[$0] }
      .contains { ($0.end?.status != nil || $0.wasInDoubt) && state.hasRebooted(since: $0) }
  }
}

/// What a `Handover` can ask of the driver.
package enum HandoverStep: Sendable {
  /// Ask again after the next status report.
  case wait
  case end(ExchangeEnd)
  /// End the attempt as done, and drop the host's connection.
  case logInAgain
  /// Copy the host's file to a local path, with the functions of these shell files.
  case fetch(to: Template, library: [[UInt8]])

  /// Above the statuses for signals. Also in `handover.sh`.
  package static let status: Int = 199
}

extension ExchangeEnd {
  /// The engine has done its part of the action, whose checks have yet to run.
  package static let handedOver: ExchangeEnd = ExchangeEnd(verdict: .interrupted, status: 0)

  /// The engine stopped waiting, because of a time limit or a cancel.
  package static func stopped(timedOut: Bool) -> ExchangeEnd {
    ExchangeEnd(verdict: .actionFailed, status: 1, timedOut: timedOut, cancelled: !timedOut)
  }
}

extension RunState {
  package func handover(of attempt: AttemptState) -> Handover? {
    attempt.attempt.purpose == .forward ? index.step(attempt.task.step)?.action?.handover : nil
  }

  /// Nil if the host's result is the attempt's result, such as a failed guard or a refused reboot.
  ///
  /// - Parameter end: nil if the script left no exit status.
  package func handoverStep(of attempt: AttemptState, after end: ExchangeEnd?, now: Timestamp)
    -> HandoverStep?
  {
    guard let handover = handover(of: attempt) else { return nil }
    // A shutdown may end the script with a signal before it can exit.
    if let end,
      end.verdict != .actionFailed || !(129...HandoverStep.status).contains(end.status ?? 0)
    {
      return nil
    }
    if handover.isComplete(attempt, in: self) { return .end(.handedOver) }
    if cancelledBy != nil || end?.cancelled == true { return .end(.stopped(timedOut: false)) }
    return handover.nextStep(of: attempt, in: self, now: now)
  }

  /// The longest outage that an action in flight on the host allows, in milliseconds.
  package func expectedOutage(of host: Target) -> Int? {
    inFlight.lazy.compactMap { attempts[$0] }.filter { $0.task.target == host }
      .compactMap { handover(of: $0)?.outage(during: $0, in: self) }.max()
  }

  package func hasRebooted(since attempt: AttemptState) -> Bool {
    hosts[attempt.task.target]?.bootID != attempt.bootID
  }
}
