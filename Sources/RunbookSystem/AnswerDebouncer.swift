import Synchronization

/// Keeps a yes that was meant for one question from answering the next: a repeated keystroke, or
/// an answer typed just as somebody else answered.
package final class AnswerDebouncer: Sendable {
  /// Shared by all prompts on this process's terminal.
  package static let terminal: AnswerDebouncer = AnswerDebouncer()

  private static let quietPeriod: Duration = .seconds(1)
  private let lastActivity: Mutex<ContinuousClock.Instant?> = Mutex(nil)

  /// Notes that a question was answered, here or elsewhere.
  package func questionClosed(at now: ContinuousClock.Instant = .now) {
    lastActivity.withLock { $0 = now }
  }

  /// Whether a yes typed now counts. Every yes restarts the quiet period, so a stream of them
  /// answers only once.
  package func acceptsYes(at now: ContinuousClock.Instant = .now) -> Bool {
    lastActivity.withLock { last in
      defer { last = now }
      return last.map { $0.duration(to: now) >= Self.quietPeriod } ?? true
    }
  }
}
