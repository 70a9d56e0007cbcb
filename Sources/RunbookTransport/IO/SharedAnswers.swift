import Dispatch
import RunbookCore
import RunbookEngine
import RunbookSystem
import Synchronization

/// Caches answers that take a child process to get. Each is computed once, however many threads want it.
///
/// A class because the threads share it.
final class SharedAnswers<Question: Hashable & Sendable, Answer: Sendable>: Sendable {
  private struct State: Sendable {
    var answers: [Question: Answer] = [:]
    /// The asking thread leaves the group when it is done, whether it succeeded or failed.
    var underWay: [Question: DispatchGroup] = [:]
  }

  private enum Step {
    case known(Answer)
    case ask(DispatchGroup)
    case wait(DispatchGroup)
  }

  private let state = Mutex(State())

  /// The cached answer, or the result of `ask`. Failures are not cached: a waiting thread asks again.
  func answer(
    _ question: Question, by deadline: Deadline, ask: () throws(TransportError) -> Answer
  ) throws(TransportError) -> Answer {
    while true {
      switch next(question) {
      case .known(let answer): return answer
      case .ask(let group):
        defer {
          state.withLock { $0.underWay[question] = nil }
          group.leave()
        }
        let answer = try ask()
        state.withLock { $0.answers[question] = answer }
        return answer
      case .wait(let group):
        guard group.wait(timeout: .now() + .milliseconds(Int(deadline.milliseconds))) == .success
        else {
          throw .unreachable("timed out waiting for the same lookup on another thread")
        }
      }
    }
  }

  private func next(_ question: Question) -> Step {
    state.withLock { state in
      if let answer = state.answers[question] { return .known(answer) }
      if let group = state.underWay[question] { return .wait(group) }
      let group = DispatchGroup()
      group.enter()
      state.underWay[question] = group
      return .ask(group)
    }
  }
}
