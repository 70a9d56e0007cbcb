import RunbookCore

/// Folds the facts of an earlier run into how long each step took.
package struct StepLengths {
  /// Milliseconds on each step's slowest host.
  package private(set) var longest: [StepPath: Int] = [:]
  private var starts: [TaskID: Timestamp] = [:]

  package init() {}

  package mutating func take(_ fact: Fact) {
    switch fact.event {
    case .attemptStarted(let id, let attempt) where attempt.purpose == .forward:
      starts[id] = fact.time
    case .taskEnded(let id, .done):
      guard let start = starts.removeValue(forKey: id) else { break }
      longest[id.step] = max(longest[id.step] ?? 0, fact.time.milliseconds - start.milliseconds)
    default: break
    }
  }
}
