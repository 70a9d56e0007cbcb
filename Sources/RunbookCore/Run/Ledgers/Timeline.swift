/// When a run started and ended, and how much of that time it was active.
struct Timeline: Codable, Sendable {
  private(set) var startedAt: Timestamp?
  private(set) var endedAt: Timestamp?
  private(set) var lastEventAt: Timestamp?
  /// Milliseconds during which the run had neither an owner nor an attempt in flight.
  private(set) var idle: Int = 0
  /// The periods in which the run was active, as opposed to stopped or waiting for a person.
  private(set) var workPeriods: [ClosedRange<Timestamp>] = []

  /// - Parameter isBusy: attempts were in flight before the event.
  mutating func apply(_ fact: Fact, isBusy: Bool) {
    let time = fact.time
    switch fact.event {
    case .runStarted: startedAt = time
    case .runEnded: endedAt = time
    case .ownerTook:
      endedAt = nil
      // Time without an owner is not idle if attempts kept running on the hosts.
      if isBusy { break }
      idle += max(0, time.milliseconds - (lastEventAt ?? time).milliseconds)
      workPeriods.append(time...time)
    case .confirmed, .answered: workPeriods.append(time...time)
    case .exchangeEnded, .polled, .taskEnded:
      guard let start = workPeriods.last?.lowerBound else { break }
      workPeriods[workPeriods.count - 1] = start...max(start, time)
    default: break
    }
    lastEventAt = time
  }
}
