import RunbookCore

/// What `--rerun` and `--accept` mean for tasks that have ended, where they settle no doubt and no edit.
struct EndedTaskWishes {
  /// Finished tasks to run again.
  private(set) var rerun: [TaskID] = []
  /// Unfinished tasks whose action or rollback starts again, whatever has become of it.
  private(set) var restarted: [TaskID] = []
  /// What uses their outputs, and so is done again too. Nil if the review of an edit has seen to that.
  private(set) var keeping: Keeping?
  /// Failed tasks that an operator has finished by hand. Only their checks run.
  private(set) var accepted: [TaskID] = []

  init(
    rerun again: [TaskName], accepted done: [TaskName], _ options: ResumeOptions, in state: RunState
  ) throws(ResumeProblem) {
    if again.isEmpty, done.isEmpty { return }
    let ended = state.tasks {
      $0.outcome != nil && !state.isUndone($0.id) && state.index.step($0.id.step) != nil
        && !Participation(of: $0.id, in: state).isGone
    }.map(\.id)
    let unfinished = state.tasks {
      $0.isUndoneBadly
        || !$0.hasSucceeded && $0.isAtRest && state.standingAction(of: $0.id) != nil
          && !Participation(of: $0.id, in: state).isGone
    }.map(\.id)
    for name in again {
      for id in try Self.tasks(name, among: (ended + unfinished).withoutRepeats, state) {
        if unfinished.contains(id) {
          restarted.append(id)
        } else if state.tasks[id]?.hasSucceeded == true {
          rerun.append(id)
        }
      }
    }
    // A command that has kept a step may be typed again. It does not vouch for that step's failed tasks.
    let kept =
      options.correction == nil
      ? []
      : ended.filter {
        state.tasks[$0]?.hasSucceeded == true && state.corrections.outdatedTasks.contains($0)
      }
    for name in done {
      if name.fitting(kept).isEmpty {
        accepted += try Self.tasks(name, among: ByHand.tasks(in: state), state)
      } else if options.correction?.isEmpty == false, !name.fitting(ByHand.tasks(in: state)).isEmpty
      {
        throw .noSuchDoubt(name, doubts: state.unsettled)
      }
    }
    // The command that has settled a doubt may simply have been typed again.
    let changes = rerun.filter { state.index.step($0.step)?.changesHost == true }
    let mark = Mark.of(changes.map { "\($0) \(state.tasks[$0]?.attempts.count ?? 0)" })
    let isAgreed =
      options.mayRepeatChanges || options.seen == mark || options.correction?.isEmpty == false
    if !changes.isEmpty, !isAgreed { throw .repeatsChanges(changes, mark: mark) }
    if rerun.isEmpty || options.review?.keeping != nil { return }
    keeping = Keeping(rerun: rerun, in: state)
    if keeping?.outdatedLoops.isEmpty == false { throw .outdatesLoop(rerun: rerun[0].step) }
    if !options.overrides.contains(.skippedGuard), let place = keeping?.bypassed.first?.path {
      throw .bypassesGuard(place, rerun: rerun[0].step)
    }
  }

  private static func tasks(_ name: TaskName, among ids: [TaskID], _ state: RunState)
    throws(ResumeProblem) -> [TaskID]
  {
    let named = name.fitting(ids)
    let steps = Set(named.map(\.step))
    if steps.count > 1 { throw .ambiguous(name, steps: steps.sorted()) }
    if steps.isEmpty { throw .noSuchDoubt(name, doubts: state.unsettled) }
    return named
  }
}
