/// Decides what a run drops at the end of a rewind. Afterwards its state is that of a run that has never come further,
/// so the scheduler needs to know nothing about it. The events stay, and with them the history and the logs.
struct Forgetting {
  let adjustments: [Adjustment]

  init(_ rewind: Rewind, in state: RunState) {
    let stretch: Stretch = Stretch(from: rewind.places, in: state.index)
    let named: [TaskState] = state.spared(with: rewind.kept).compactMap { state.tasks[$0] }
    let unproven: [TaskID] = named.filter {
      $0.hasFailed && $0.isTouched || state.corrections.unproven.contains($0.id)
    }.map(\.id)
    let kept: [TaskID] = (unproven + named.filter(\.hasSucceeded).map(\.id)).withoutRepeats
    let staying: Set<TaskID> = Set(kept)
    let dropped: [TaskState] = stretch.tasks(in: state).filter { !staying.contains($0.id) }
    let skippedDrains: [TaskState] = state.tasks { task in
      task.rollbackSkippedBy != nil && !task.hasSucceeded && !state.isUndone(task.id)
        && stretch.starts.contains { state.index.isMade($0, inside: task.id.instance) }
    }
    // A kept task is known by the number of its item or batch.
    let loops: Set<Instance> = Set(kept.flatMap { state.index.ancestry(of: $0.instance) })
      .intersection(state.iterations.keys)
    // A renamed phase may get its old name back.
    let renamed: Set<Instance> = state.enteredScopes.filter {
      state.index.node(named: $0.path) == nil
    }
    // A phase that has stopped at its new `when` is neither entered nor skipped, but it is a kept decision.
    let places: [Instance] = Stretch.reached(in: state).union(state.rollbacks.keys)
      .union(state.corrections.outdatedDecisions)
      .filter(stretch.contains).subtracting(loops).union(renamed).inFixedOrder
    let remainders: [Adjustment] = dropped.compactMap { task in
      Self.reasonThatStays(task, in: state).map { .remainder([task.id], reason: $0) }
    }
    adjustments =
      [
        .tasks(.reopen, unproven), .places(.forget, places),
        .places(.forgetRollback, places.filter { state.rollbacks[$0] != nil }),
        .tasks(.drop, dropped.map(\.id)), .tasks(.remake, skippedDrains.map(\.id)),
        .tasks(.recheck, unproven), .tasks(.keep, kept),
      ] + remainders
  }

  private static func reasonThatStays(_ task: TaskState, in state: RunState) -> String? {
    if let person = task.rollbackSkippedBy, state.skippedRollbacks.contains(task.id) {
      "\(person) skipped its rollback"
    } else if ChangeRecord.isOrphaned(task, in: state) {
      ChangeRecord.reasonForOrphans
    } else if state.corrections.rewritten.contains(task.id) {
      "it was undone with the rollback of a later version"
    } else if task.isTouched, !state.hasOnlyLooked(task) {
      state.index.step(task.id.step)?.reasonForNoRollback ?? state.reasonThatBlockLeaves(task.id)
    } else {
      nil
    }
  }
}
