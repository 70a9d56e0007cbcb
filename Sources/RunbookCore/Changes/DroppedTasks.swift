/// Finds the tasks whose action had run without success when they were skipped or removed. After a failure of `tune`,
/// `resume --adopt --input wanted=false` lets this run succeed, although the file is written and not loaded:
///
///     step tune when wanted { write "/etc/app" { content "new" } apply `reload` }
package enum DroppedTasks {
  package static func all(in state: RunState) -> [TaskID] {
    guard state.outcome == .succeeded else { return [] }
    return state.tasks { isDropped($0, state) }.map(\.id).sorted { $0.description < $1.description }
  }

  private static func isDropped(_ task: TaskState, _ state: RunState) -> Bool {
    // A failure that a successful run still has is that of a removed or skipped step, or of a replaced alternative.
    let isPassedOver =
      state.index.step(task.id.step) == nil || state.steps[task.id.instance]?.isLeftOut != false
    guard task.isTouched, task.undo == .none, !task.isProven,
      !task.hasFailed || isPassedOver
    else { return false }
    // A host that was left behind is named as such.
    return task.attempts.dropFirst(task.changeLog.provenAttempts).contains {
      state.attempts[$0]?.mayHaveActed == true
    }
      && !state.isUndone(task.id) && !state.namesLeftBehind.contains(task.id.host ?? "")
  }
}
