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
    guard task.isTouched, task.undo == .none else { return false }
    switch task.outcome {
    case .done?, .doneByCheck?, .accepted?, .partlyUndone?: return false
    case .failed?: if state.index.step(task.id.step) != nil { return false }
    case .satisfied?:
      // Without checks, `unless` is all that says whether the work is done.
      let isFoundDone = state.lastForwardAttempt(of: task)?.end?.verdict == .satisfied
      if isFoundDone, state.index.step(task.id.step)?.checks.isEmpty == true { return false }
    case nil, .abandoned?: break
    }
    // A host that was left behind is named as such.
    return task.attempts.dropFirst(task.attemptsBeforeRerun).contains {
      state.attempts[$0]?.mayHaveActed == true
    }
      && !state.isUndone(task.id) && !state.namesLeftBehind.contains(task.id.host ?? "")
  }
}
