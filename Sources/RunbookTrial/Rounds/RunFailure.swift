import RunbookCore
import RunbookEngine
import RunbookRehearsal
import RunbookReport

/// Why the run of a round, or its rollback, did not come to its end.
struct RunFailure: Sendable {
  let isRollback: Bool
  private(set) var step: StepPath?
  private(set) var text: String
  /// The failed check, and the end of what the code has printed.
  private(set) var details: [String] = []

  /// - Parameter errors: the standard error of each attempt.
  init(_ end: DriveEnd, _ state: RunState, isRollback: Bool, errors: [AttemptKey: [UInt8]]) {
    self.isRollback = isRollback
    text =
      switch end {
      case .ended(let outcome): "the run ends as " + FailureWords.of(outcome)
      case .stopped(let reason): "the run stops: " + FailureWords.of(reason)
      case .journalFailed(let error): "its state can't be written: \(error)"
      }
    let tasks = state.tasks.values.sorted {
      ($0.endOrder ?? .max, $0.id.description) < ($1.endOrder ?? .max, $1.id.description)
    }
    for task in tasks {
      let place = task.id.host.map { " on " + $0 } ?? ""
      if case .ended(.failed(let failure)) = task.undo {
        describe(task, "its rollback fails" + place, failure, isRollback: true, state, errors)
      } else if case .failed(let failure)? = task.outcome, !isRollback {
        describe(task, "it fails" + place, failure, isRollback: false, state, errors)
      } else if let doubt = task.doubt {
        (step, text) = (
          task.id.step, "it needs an operator: " + FailureWords.of(doubt, host: task.id.host)
        )
        details = task.lastAnswers.last.map { Self.tail(of: $0.text + $0.errorText) } ?? []
      } else {
        continue
      }
      return
    }
    for (instance, stepState) in state.steps {
      if let failure = stepState.failure {
        (step, text) = (instance.path, FailureWords.of(failure))
      }
    }
  }

  private mutating func describe(
    _ task: TaskState, _ lead: String, _ failure: Failure, isRollback: Bool, _ state: RunState,
    _ errors: [AttemptKey: [UInt8]]
  ) {
    step = task.id.step
    text =
      lead + ": "
      + FailureWords.of(failure, task.lastAnswers, action: isRollback ? "its code" : "the action")
    guard let answer = failure.answer(among: task.lastAnswers) else {
      details = Self.tail(of: task.attempts.last.flatMap { errors[$0] } ?? [])
      return
    }
    let check = state.index.step(task.id.step)?.check(
      answer.stage, answer.index, isRollback: isRollback)
    details =
      (check.map { [Printable.text($0.text)] } ?? [])
      + Self.tail(of: answer.text + answer.errorText)
  }

  private static func tail(of bytes: [UInt8]) -> [String] {
    bytes.split(separator: 10).suffix(5).map {
      "│ " + Printable.head(of: Printable.line($0), width: 200)
    }
  }
}
