/// What a run drops at the end of a rewind. Afterwards its state is that of a run that has never come further, so the
/// scheduler needs to know nothing about it. The events stay, and with them the history and the logs.
struct Forgetting {
  /// The tasks to drop, each with the number of its attempts.
  private(set) var attempts: [TaskID: Int] = [:]
  private(set) var sites: [AttemptKey: Target] = [:]
  private(set) var kept: Set<TaskID> = []
  /// Those of them that had failed.
  private(set) var unproven: Set<TaskID> = []
  /// The steps and blocks whose conditions, hosts, iterations and rollbacks are decided again.
  private(set) var places: Set<Instance> = []
  private(set) var remainders: [Remainder] = []
  private(set) var slots: Set<OutputSlot> = []
  /// The tasks that stay and that share a step with a dropped one, in the order in which they ended.
  private(set) var earlierWriters: [TaskID] = []
  /// The temporary changes around the rewind that it could not make again, and that an operator has skipped.
  private(set) var missedChanges: [TaskID] = []

  init(_ rewind: Rewind, in state: RunState) {
    let stretch = Stretch(from: rewind.places, in: state.index)
    let named = rewind.kept.compactMap { state.tasks[$0] }
    unproven = Set(
      named.filter { $0.hasFailed && $0.isTouched || state.corrections.unproven.contains($0.id) }
        .map(\.id))
    kept = unproven.union(named.filter(\.hasSucceeded).map(\.id))
    for task in stretch.tasks(in: state) where !kept.contains(task.id) {
      attempts[task.id] = task.attempts.count
      for key in task.attempts { sites[key] = state.site(of: task.id) }
      remainders += Self.causes(leftBy: task, in: state).map { Remainder(task: task.id, cause: $0) }
      slots.formUnion(Self.slots(of: task.id, in: state))
    }
    missedChanges = state.tasks { task in
      task.rollbackSkippedBy != nil && !task.hasSucceeded && !state.isUndone(task.id)
        && stretch.starts.contains { state.index.isMade($0, inside: task.id.instance) }
    }.map(\.id)
    let writers = Set(slots.map(\.step))
    earlierWriters = state.tasks { writers.contains($0.id.step) && attempts[$0.id] == nil }
      .sorted { $0.endOrder ?? .max < $1.endOrder ?? .max }.map(\.id)
    // A kept task is known by the number of its item or batch.
    let loops = Set(kept.flatMap { state.index.ancestry(of: $0.instance) })
      .intersection(state.iterations.keys)
    places = Stretch.reached(in: state).union(state.rollbacks.keys).filter(stretch.contains)
      .subtracting(loops)
    // A renamed phase may get its old name back.
    places.formUnion(state.enteredScopes.filter { state.index.node(named: $0.path) == nil })
  }

  static func slots(of id: TaskID, in state: RunState) -> [OutputSlot] {
    (state.index.step(id.step)?.outputs ?? []).map { state.slot(of: $0.name, by: id) }
  }

  private static func causes(leftBy task: TaskState, in state: RunState) -> [Remainder.Cause] {
    let reason: String? =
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
    return task.changeLog.remainders + (reason.map { [.beforeRewind($0)] } ?? [])
  }
}
