import RunbookCore

/// What the actions' output adds to a `RunState`.
package struct RunEvidence: Sendable {
  /// The last lines of failed actions.
  package var tails: [TaskID: [String]] = [:]
  /// Like `tails`, for rollback actions.
  package var undoTails: [TaskID: [String]] = [:]
  /// The last lines of the rollbacks that have reported something left behind.
  package var admissions: [AttemptKey: [String]] = [:]
  /// The last lines of attempts that have failed, whatever has happened since. Only a report reads these.
  package var failedAttempts: [AttemptKey: [String]] = [:]
  /// How many lines the actions in doubt have printed.
  package var lineCounts: [TaskID: Int] = [:]
  /// How far the failed file actions with an `apply` got, where that is known.
  package var files: [TaskID: FileProgress] = [:]

  package init() {}
}

extension RunEvidence {
  /// Whether every action that this `apply` would follow has refused to change its file.
  func hasRefusedFiles(of apply: TaskID, in state: RunState) -> Bool {
    guard files.values.contains(.unchanged) else { return false }
    return state.tasks.values
      .filter {
        $0.isTouched && ($0.id == apply || state.index.applies(after: $0.id).contains(apply))
      }
      .allSatisfy { files[$0.id] == .unchanged }
  }
}
