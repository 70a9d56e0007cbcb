import RunbookCore
import RunbookSystem

/// What a runbook's checks say at one moment. They reach state outside files, such as a server's settings.
struct CheckAnswers: Sendable {
  struct Question: Hashable, Sendable {
    let task: TaskID
    let check: Check

    /// As `--ignore` takes it.
    var name: String { "check:" + task.step }
  }

  /// Without the checks whose values are missing, and those that read a log.
  private(set) var holds: [Question: Bool] = [:]

  init() {}

  /// - Parameter run: a run of `Plan.askingChecks`.
  init(_ run: RunState) {
    for task in run.tasks.values {
      guard let check = run.index.step(task.id.step)?.checks.first, !check.readsLog else {
        continue
      }
      var id = task.id
      id.step = Path.directory(of: id.step)
      let question = Question(task: id, check: check.withoutWaiting)
      if task.outcome == .done { holds[question] = true }
      if case .failed(.check)? = task.outcome { holds[question] = false }
    }
  }

  mutating func take(_ questions: [Question], from other: CheckAnswers) {
    for question in questions { holds[question] = other.holds[question] }
  }

  /// The checks that now give the other answer.
  func changes(since earlier: CheckAnswers) -> [Question: Bool] {
    holds.filter { earlier.holds[$0.key] == !$0.value }
  }
}

extension Check {
  /// No rollback takes back a line of a log.
  fileprivate var readsLog: Bool {
    guard case .code(let code, _) = subject else { return false }
    return code.text.contains("/var/log/") || code.text.contains("journalctl")
  }

  /// The check as a single question.
  var withoutWaiting: Check {
    var check = self
    (check.within, check.length, check.isLasting) = (nil, nil, false)
    return check
  }
}
