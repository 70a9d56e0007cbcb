import RunbookCore

/// Follows one exchange on its host: waits for its end, then for the rest of its output.
///
/// A state machine without I/O: the sender of the exchange feeds it the host's reports and performs the step
/// that it returns. Attempts, questions and report writing all use it. A "look" is a status request.
struct Follower: Hashable {
  enum State: Hashable {
    /// A wrapper is running the exchange. The host announces the end, or a status report shows it.
    case running
    /// No running wrapper is known. The next status report decides how to recover.
    case recovering
    /// The host never started the exchange, and it may not start now.
    case heldBack
    /// The wrapper was killed, but the action's process group is still running.
    case waitingForGroup
    /// The exchange writes nothing more. The remaining output is read before the result is used.
    case over(Result)
  }

  enum Result: Hashable {
    case end(ExchangeEnd, mayLackOutput: Bool)
    /// Its outcome can't be known.
    case doubt(Doubt)
  }

  enum Step: Hashable {
    /// Nothing before `nextPoll`.
    case wait
    case requestStatus
    /// The driver must decide from the status report how to recover.
    case recover
    case take(Result)
  }

  /// At most one status request is pending: a second would return the same bytes again.
  private enum RequestState: Hashable {
    case none
    /// Outdated: news such as the end arrived after the request was sent, so its sizes may not be final.
    case underway(isOutdated: Bool)
  }

  /// Milliseconds to wait for a status report. A host that only answers pings counts as lost.
  static let patience = 60_000
  /// After the end, missing output counts as lost after this many empty status reports (about two minutes).
  private static let mostEmptyReports = 120

  var state: State
  let since: Timestamp
  private var request = RequestState.none
  private var next: Timestamp
  private var emptyReports = 0
  /// Milliseconds between status requests. Grows up to a second while nothing happens.
  private var pause: Int

  init(_ state: State = .running, now: Timestamp, pause: Int = 300) {
    self.state = state
    self.pause = pause
    since = now
    next = now + pause
  }

  /// When the next routine status request is due; nil while one is pending.
  var nextPoll: Timestamp? { request == .none ? next : nil }

  /// The deadline for the answer to the pending status request.
  var statusDeadline: Timestamp? { request == .none ? nil : next }

  /// Whether the next status request also asks for live processes, which costs the host more.
  var asksAlive: Bool {
    switch state {
    case .running, .over: false
    case .recovering, .heldBack, .waitingForGroup: true
    }
  }

  var isOver: Bool {
    if case .over = state { true } else { false }
  }

  /// Returns false if a request is already pending. A new one then follows its answer.
  mutating func beginRequest(now: Timestamp) -> Bool {
    guard requestAgain() == .requestStatus else { return false }
    request = .underway(isOutdated: false)
    next = now + Self.patience
    return true
  }

  /// Call when the status report arrives. Returns false if it is outdated: use only its output and answers.
  mutating func endRequest() -> Bool {
    defer { request = .none }
    return request != .underway(isOutdated: true)
  }

  /// Handles the host's announcement of the end.
  ///
  /// - Parameter isRead: no output is left to read.
  mutating func ended(_ end: ExchangeEnd, isRead: Bool) -> Step {
    finish(.end(end, mayLackOutput: false), isRead: isRead)
  }

  /// Handles a status report that is not outdated.
  ///
  /// - Parameters:
  ///   - isRead: everything up to the reported sizes has been read.
  ///   - isGrown: the report contained new data.
  mutating func received(
    _ statusReport: StatusReport, isRead: Bool, isGrown: Bool, now: Timestamp
  ) -> Step {
    pause = isGrown ? 100 : min(1000, pause * 3 / 2)
    next = now + pause
    switch state {
    case .over(let result):
      emptyReports = isGrown ? 0 : emptyReports + 1
      // Output that the host announced but never sends counts as lost.
      if isRead || emptyReports == Self.mostEmptyReports { return .take(result) }
      return isGrown ? .requestStatus : .wait
    case .running:
      if let end = statusReport.end { return ended(end, isRead: isRead) }
      if !statusReport.wrapperIsAlive { return .recover }
      return isGrown && !isRead ? .requestStatus : .wait
    case .recovering, .heldBack, .waitingForGroup: return .recover
    }
  }

  mutating func finish(_ result: Result, isRead: Bool) -> Step {
    state = .over(result)
    return isRead ? .take(result) : requestAgain()
  }

  /// Requests the status now. If a request is pending, marks it as outdated, so that another one follows.
  mutating func requestAgain() -> Step {
    guard request != .none else { return .requestStatus }
    request = .underway(isOutdated: true)
    return .wait
  }
}

/// An exchange of probes without an action, and the answers received so far.
struct Inquiry {
  let exchange: Exchange
  var answers: [ProbeAnswer] = []
  private(set) var follower: Follower
  private var logOffset = 0

  enum Step {
    case wait
    case send(HostFrame)
    case ended(ExchangeEnd)
    /// The wrapper was killed, so no more answers will come.
    case orphaned
    /// There are more answers than questions.
    case floods
  }

  init(_ exchange: Exchange, now: Timestamp) {
    self.exchange = exchange
    follower = Follower(now: now, pause: 1000)
  }

  /// Handles a host's report. Reports about other exchanges are ignored.
  mutating func take(_ report: HostReport, now: Timestamp) -> Step {
    switch report {
    case .notStarted(exchange.key, let reason):
      return conclude(ExchangeEnd(verdict: .notStarted(reason)))
    case .ended(exchange.key, let end, _, let hasLog):
      return step(follower.ended(end, isRead: !hasLog), now: now)
    case .status(let statusReport) where statusReport.key == exchange.key:
      answers += statusReport.answers
      logOffset = statusReport.logOffset
      guard follower.endRequest() else { return requestStatus(now: now) }
      let isGrown = !statusReport.answers.isEmpty
      // A probe is answered at most twice: once more if a new wrapper replaces a killed one.
      guard answers.count <= 2 * exchange.items.count else { return .floods }
      return step(
        follower.received(
          statusReport, isRead: logOffset >= statusReport.logSize || !isGrown, isGrown: isGrown,
          now: now),
        now: now)
    case .notStarted, .ended, .status, .pong, .stale, .lost: return .wait
    }
  }

  mutating func requestStatus(now: Timestamp) -> Step {
    follower.beginRequest(now: now)
      ? .send(.requestStatus(StatusRequest(key: exchange.key, logOffset: logOffset, isAfterEnd: follower.isOver))) : .wait
  }

  private mutating func step(_ step: Follower.Step, now: Timestamp) -> Step {
    switch step {
    case .wait: .wait
    case .requestStatus: requestStatus(now: now)
    case .recover, .take(.doubt): .orphaned
    case .take(.end(let end, _)): conclude(end)
    }
  }

  /// A check that the host could not run can't tell. Without an answer it would appear not to hold.
  private mutating func conclude(_ end: ExchangeEnd) -> Step {
    guard case .notStarted(let reason) = end.verdict else { return .ended(end) }
    for case .probe(let probe) in exchange.items
    where !answers.contains(where: { $0.stage == probe.stage && $0.index == probe.index }) {
      guard probe.stage == .check else { break }
      answers.append(
        ProbeAnswer(
          stage: .check, index: probe.index, answer: .cannotTell, status: 126,
          errorText: Array(reason.utf8)))
      return .ended(ExchangeEnd(verdict: .checkFailed(probe.index)))
    }
    return .ended(end)
  }
}
