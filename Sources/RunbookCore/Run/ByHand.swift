/// The failed tasks that an operator may finish by hand, and then `--accept`.
package enum ByHand {
  /// The action has run, so no requirement is passed over. An output that it was to print must exist. A file action is
  /// never among them: it is safe to repeat, and only it knows whether its `apply` is due.
  package static func tasks(in state: RunState) -> [TaskID] {
    let reinstated = state.reinstated.filter { state.tasks[$0]?.hasFailed == true }
    return (state.reopenable + reinstated.sorted { $0.description < $1.description }).filter { id in
      guard let step = state.index.step(id.step), step.changesHost, !step.changesFiles,
        state.tasks[id]?.isTouched == true, state.tasks[id]?.isUndoneWell == false,
        !state.awaitsOperator(id), !Participation(of: id, in: state).isGone
      else { return false }
      return hasActed(id, in: state) || step.outputs.allSatisfy { $0.source != nil }
    }
  }

  /// Whether the task's action is done, whatever became of its checks.
  package static func hasActed(_ id: TaskID, in state: RunState) -> Bool {
    ActionStanding(of: id, in: state) == .done && state.index.step(id.step)?.changesFiles == false
  }
}
