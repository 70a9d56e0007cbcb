/// The tasks of a run that have changed something or may have, and those that a rollback would act for.
struct StandingChanges: Sendable {
  private let index: PlanIndex
  private let ids: Set<TaskID>
  /// Their steps, and all blocks around those.
  private var places: Set<Instance> = []
  /// Those of their steps that no other follows.
  private var latest: [Instance] = []
  /// The blocks at whose end a temporary change was taken back. That is a change after all of their steps.
  private var ended: Set<Instance> = []

  init(in state: RunState) {
    index = state.index
    let all: [TaskID] = state.tasks { task in
      guard let step = state.index.step(task.id.step) else { return false }
      return step.changesHost
        ? task.isTouched || state.mayBeActing(task) || task.attemptsBeforeRerun > 0
        : (step.canBeUndone || step.isChange) && task.needsRollback(of: step)
    }.map(\.id)
    ids = Set(all)
    for place in all.reversed().map(\.instance) where !places.contains(place) {
      places.formUnion(index.ancestry(of: place))
      if !latest.contains(where: { state.index.follows($0, place) }) { latest.append(place) }
    }
    for place in Set(
      all.filter { state.tasks[$0]?.undo != TaskState.RollbackProgress.none }.map(\.instance))
    {
      let block: Instance? = index.ancestry(of: place).last { block in
        state.index.node(named: block.path).map { state.index[$0].undoneAtEnd.contains(place.path) }
          == true
      }
      if let block { ended.insert(block) }
    }
  }

  func contains(_ id: TaskID) -> Bool { ids.contains(id) }
  func areInside(_ place: Instance) -> Bool { places.contains(place) }

  /// Whether a change was made in the place or after it.
  func bind(_ place: Instance) -> Bool {
    areInside(place) || latest.contains { index.follows($0, place) } || hasEndedAround(place)
  }

  /// Whether the place stood under a temporary change that has been taken back since.
  func hasEndedAround(_ place: Instance) -> Bool {
    !ended.isEmpty && !ended.isDisjoint(with: index.ancestry(of: place))
  }
}
