import RunbookCore
import RunbookSystem

/// What a runbook's checks say at one moment. They reach state outside files, such as a server's settings.
struct CheckAnswers: Sendable {
  struct Question: Hashable, Sendable {
    let task: TaskID
    let check: Check
  }

  /// A check whose values are missing is not asked.
  private(set) var holds: [Question: Bool] = [:]

  init() {}

  /// - Parameter run: a run of `Plan.askingChecks`.
  init(_ run: RunState) {
    for task in run.tasks.values {
      guard let check = run.index.step(task.id.step)?.checks.first else { continue }
      var id = task.id
      id.step = Path.directory(of: id.step)
      let question = Question(task: id, check: check.withoutWaiting)
      if task.outcome == .done { holds[question] = true }
      if case .failed(.check)? = task.outcome { holds[question] = false }
    }
  }

  /// The checks that now give the other answer.
  func changes(since earlier: CheckAnswers) -> [Question: Bool] {
    holds.filter { earlier.holds[$0.key] == !$0.value }
  }
}

extension Check {
  /// The check as a single question.
  var withoutWaiting: Check {
    var check = self
    (check.within, check.length, check.isLasting) = (nil, nil, false)
    return check
  }
}
