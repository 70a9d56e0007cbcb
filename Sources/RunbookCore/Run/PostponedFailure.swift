/// How a task had failed, from its reopening until it is tried again.
struct EarlierFailure: Codable, Hashable, Sendable {
  let cause: Failure
  let answers: [ProbeAnswer]
}

/// A resume reopens every failed task, also one that its `--limit` leaves out. To a reader, that one has still failed.
extension RunState {
  /// The task as it had failed, if the limit keeps it from being tried again. Otherwise the task itself.
  package func withPostponedFailure(_ task: TaskState) -> TaskState {
    guard let earlier = task.earlierFailure, task.phase == .toCome,
      Participation(of: task.id, for: .followUp, in: self) == .deferred
    else { return task }
    var failed: TaskState = task
    (failed.phase, failed.lastAnswers) = (.ended(.failed(earlier.cause)), earlier.answers)
    return failed
  }

  /// The tasks whose action, checks or rollback have failed, and that have not been tried again.
  package var troubledTasks: [TaskState] {
    tasks { $0.hasFailed || $0.isUndoneBadly || $0.earlierFailure != nil }
      .map(withPostponedFailure).filter { $0.hasFailed || $0.isUndoneBadly }
  }
}
