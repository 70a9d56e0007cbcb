import RunbookCore

/// What a run would do if it began now, as far as that can be known without changing anything.
package struct Forecast: Sendable {
  package var items: [ForecastRow] = []
  /// Hosts that could not be asked, and why.
  package var unreachable: [Target: TransportError] = [:]

  /// The first step at which the run would stop.
  package var stop: StepPath? {
    items.first { item in
      switch item.verdict {
      case .stops, .cannot: return !item.isTakenOver
      case .wouldRun, .wouldAsk, .satisfied, .holds, .leftOut, .unknown, .noAnswer: return false
      }
    }?.task.step
  }

  package init() {}
}
