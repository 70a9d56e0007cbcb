import RunbookCore
import RunbookReport

/// Folds a run's events into periods: which process drove it when, and when each step was busy.
struct RunTimeline: Sendable {
  /// The time during which one process owned the run.
  struct Session: Sendable {
    enum Ending: Sendable {
      case left(StopReason)
      case ended(RunOutcome)
    }
    var name: String
    var start: Timestamp
    /// The time of its last event.
    var end: Timestamp
    /// Nil if the process is still running, or died.
    var ending: Ending?
  }

  struct Span: Sendable {
    var step: StepPath
    var start: Timestamp
    var end: Timestamp
    /// How the work ended; `waiting` is time spent waiting for a person.
    var state: ShownState
  }

  /// The step of the spans in which the run was connecting to hosts.
  static let connecting: StepPath = ""

  private(set) var sessions: [Session] = []
  private var closed: [Span] = []
  private var working: [TaskID: Timestamp] = [:]
  /// For the work that an earlier process left running: when that process last saw it.
  private var lastSeen: [TaskID: Timestamp] = [:]
  /// When the present process first reached each host.
  private var greeted: [Target: Timestamp] = [:]
  /// An end that is reported within this many milliseconds of that had come before.
  private static let firstReport: Int = 2000
  /// When the run last had a reason to connect to a host.
  private var connectingSince: Timestamp?
  /// When each question that is still open was reached.
  private var asking: [Instance: Timestamp] = [:]

  /// The finished spans, and those of the work in progress up to `end`.
  func spans(until end: Timestamp, inProgress state: ShownState) -> [Span] {
    closed + working.map { Span(step: $0.key.step, start: $0.value, end: end, state: state) }
  }

  /// - Parameter state: the state after the event.
  mutating func take(_ fact: Fact, _ state: RunState) {
    // Time never runs backwards here, even if the clock was set back.
    let time = max(fact.time, sessions.last?.end ?? fact.time)
    switch fact.event {
    case .ownerTook(_, _, let name, _, _):
      for id in working.keys where lastSeen[id] == nil || greeted[id.target] != nil {
        lastSeen[id] = sessions.last?.end
      }
      greeted = [:]
      sessions.append(Session(name: name, start: time, end: time))
      connectingSince = time
    case .hostLost, .rollbackStarted, .closeRequested: connectingSince = time
    case .hostGreeted(let host, _, _, _):
      greeted[host] = greeted[host] ?? time
      if host != .local { connected(at: time, as: .done) }
    case .hostGivenUp: connected(at: time, as: .failed)
    case .ownerLeft(let reason): updateSession { $0.ending = .left(reason) }
    case .runEnded(let outcome, _):
      updateSession { $0.ending = .ended(outcome) }
      for id in working.keys { close(id, at: lastSeen[id] ?? time, as: .unwatched) }
    case .stepStarted(let step, _):
      connectingSince = time
      if state.index.step(step.path)?.question != nil { asking[step] = time }
    case .attemptStarted(let id, _):
      close(id, at: time, as: .unwatched)
      working[id] = time
    case .exchangeEnded(let key, _, _):
      // The checks before a question are work, and the wait begins after them.
      guard let id = state.attempts[key]?.task, asking[id.instance] != nil else { break }
      close(id, at: time, as: .done)
      asking[id.instance] = time
    case .confirmed(let id, _, _), .answered(let id, _, _, _): stopWaiting(id.instance, at: time)
    case .denied(let id, _, _):
      stopWaiting(id.instance, at: time)
      asking[id.instance] = time
    case .taskEnded(let id, let outcome):
      close(id, at: time, as: outcome == .abandoned ? .abandoned : outcome.isGood ? .done : .failed)
      if outcome == .failed(.unanswered) { stopWaiting(id.instance, at: time) }
    // These end tasks without an event of their own.
    case .hostAbandoned(let host, _):
      for id in working.keys where id.host == host {
        close(id, at: lastSeen[id] ?? time, as: .abandoned)
      }
    case .rollbackSkipped(let id, _): close(id, at: lastSeen[id] ?? time, as: .abandoned)
    case .adopted, .rollbackEnded:
      for id in working.keys where state.tasks[id].map({ state.shown($0) }) != .running {
        close(id, at: lastSeen[id] ?? time, as: .unwatched)
      }
    case .rollbackTaskEnded(let id, let outcome):
      close(id, at: time, as: outcome.isGood ? .rolledBack : .failed)
    case .retryScheduled(let id, _, _): close(id, at: time, as: .failed)
    case .doubtRaised(let id, _): close(id, at: time, as: .inDoubt)
    default: break
    }
    updateSession { $0.end = time }
  }

  private mutating func updateSession(_ change: (inout Session) -> Void) {
    if !sessions.isEmpty { change(&sessions[sessions.count - 1]) }
  }

  private mutating func connected(at time: Timestamp, as state: ShownState) {
    add(Span(step: Self.connecting, start: connectingSince ?? time, end: time, state: state))
  }

  private mutating func stopWaiting(_ step: Instance, at time: Timestamp) {
    guard let start = asking.removeValue(forKey: step) else { return }
    add(Span(step: step.path, start: start, end: time, state: .waiting))
  }

  private mutating func close(_ id: TaskID, at time: Timestamp, as state: ShownState) {
    guard let start = working.removeValue(forKey: id) else { return }
    var end = time
    // The journal does not say when an action ended that no process watched, so its bar stops where it was last seen.
    if let seen = lastSeen.removeValue(forKey: id), let met = greeted[id.target],
      time < met + Self.firstReport
    {
      end = seen
    }
    add(Span(step: id.step, start: start, end: max(start, end), state: state))
  }

  /// The hosts of a step usually overlap, and then share one span.
  private mutating func add(_ span: Span) {
    guard let last = closed.last, last.step == span.step, last.state == span.state,
      span.start <= last.end, last.start <= span.end
    else { return closed.append(span) }
    closed[closed.count - 1].start = min(last.start, span.start)
    closed[closed.count - 1].end = max(last.end, span.end)
  }
}
