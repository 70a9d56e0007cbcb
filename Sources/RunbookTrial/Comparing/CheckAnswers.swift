import RunbookCore

/// What a runbook's checks say at one moment. They reach state outside files, such as a server's settings.
struct CheckAnswers: Sendable {
  struct Question: Hashable, Sendable {
    let task: TaskID
    let check: Check
  }

  /// A check after the first that fails in its step is not asked, and so is missing.
  private(set) var holds: [Question: Bool] = [:]

  init() {}

  /// - Parameter run: a run of `Plan.askingChecks`.
  init(_ run: RunState) {
    for task in run.tasks.values {
      let checks = run.index.step(task.id.step)?.checks ?? []
      let failed: Int
      switch task.outcome {
      case .done?: failed = checks.count
      case .failed(.check(let position))?: failed = position
      default: continue
      }
      for (position, check) in checks.enumerated().prefix(failed + 1) {
        holds[Question(task: task.id, check: check.withoutWaiting)] = position < failed
      }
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
