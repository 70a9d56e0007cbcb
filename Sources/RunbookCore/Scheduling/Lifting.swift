/// Undoes a change with `rollback at end or failure` before the work in its block is done, and makes it again when that
/// work goes on. If `migrate` fails here, the run revokes the grant before it ends, and a resume begins by granting again:
///
///     step allow on db { run `grant` rollback at end or failure `revoke` }
///     step migrate on db { run `migrate` rollback `unmigrate` }
///
/// A rollback that needs a lifted change gets it from `Reinstatement`.
enum Lifting {
  /// Journals how the run is about to end or stop, if it has to undo a change first.
  static func begins(_ ending: RunEnding, _ pass: inout SchedulingPass) -> Bool {
    guard pass.waits, !pass.state.index.undoneOnFailure.isEmpty, pass.state.ending == nil else {
      return false
    }
    let atWork: Set<Instance> = pass.state.placesAtWork
    guard
      pass.state.standingFailSafeChanges.contains(where: {
        mayLift($0, besides: atWork, pass.state)
      })
    else {
      return false
    }
    pass.record(.endingBegan(ending))
    return true
  }

  /// Undoes the changes, the last one first. One that is stuck does not keep the others in place. Returns true once
  /// nothing more can be done.
  static func finishes(_ pass: inout SchedulingPass) -> Bool {
    undo(pass.state.standingFailSafeChanges, mayStart: true, &pass)
  }

  /// Undoes the changes of a block that has stopped at a failure, if the run goes on elsewhere. Otherwise they would
  /// last for the rest of a rollout. Returns true once nothing more can be done.
  static func leaves(
    failed node: PlanIndex.Node, _ scope: Instance, mayStart: Bool, _ pass: inout SchedulingPass
  ) -> Bool {
    guard pass.waits, node.undoneAtEnd.contains(where: pass.state.index.undoneOnFailure.contains),
      pass.state.index.goesOn(afterFailureOf: node.id),
      pass.state.hasFailedTask(in: node.id, scope)
    else { return true }
    let own: [TaskID] = pass.state.standingFailSafeChanges.filter {
      node.undoneAtEnd.contains($0.step) && $0.batch.starts(with: scope.batch)
    }
    return undo(own, mayStart: mayStart && !pass.gate.isHeld, &pass)
  }

  private static func undo(_ changes: [TaskID], mayStart: Bool, _ pass: inout SchedulingPass)
    -> Bool
  {
    for group in Reinstatement.inOrder(Set(changes), pass.state.index).reversed() {
      let atWork: Set<Instance> = pass.state.placesAtWork
      var isBusy: Bool = false
      for id in group
      where pass.state.tasks[id]?.isBeingUndone == true
        || mayStart && mayLift(id, besides: atWork, pass.state)
      {
        if lift(id, &pass) { isBusy = true }
      }
      if isBusy { return false }
    }
    return true
  }

  /// Whether the change's rollback may start without a person.
  static func mayLift(_ id: TaskID, besides atWork: Set<Instance>, _ state: RunState) -> Bool {
    guard state.index.undoneOnFailure.contains(id.step), let task = state.tasks[id],
      task.undo == .none,
      state.owner.refusedLocks.isEmpty,
      Participation(of: id, for: .followUp, in: state) == .takesPart
    else { return false }
    // Unless the run is cancelled, it stops to ask about a doubt.
    let isSettled: Bool =
      task.phase != .inFlight
      && (task.openDoubt == nil || state.cancelledBy != nil && !task.mayBeRunning)
    return isSettled && state.survivors(of: id).isEmpty && !state.rollbackLacksReason(id)
      && !state.isNeeded(id, by: atWork)
  }

  /// Returns true while the task's rollback makes progress.
  private static func lift(_ id: TaskID, _ pass: inout SchedulingPass) -> Bool {
    let site: Target = pass.state.site(of: id)
    if pass.state.tasks[id]?.undo == TaskState.RollbackProgress.none {
      guard pass.isUp(site) else { return true }
      if pass.state.tasks[id].map({ $0.outcome == nil && $0.phase != .toCome }) == true {
        pass.record(.taskEnded(id, .failed(.cancelled)))
      }
      if !pass.state.lifted.contains(id) { pass.record(.taskLifted(id)) }
    }
    let isOver: Bool =
      RollbackScheduler.compare([id], &pass) == .ended
      && [.ended, .failed].contains(TaskRollback.advance(id, &pass))
    return !isOver && pass.state.tasks[id]?.doubt == nil
      && Participation(of: id, for: .followUp, in: pass.state) == .takesPart
  }

  /// Reopens a lifted change when the run passes it on its way forward. Returns nil if the task needs nothing of this.
  static func makeAgain(_ id: TaskID, mayStart: Bool, _ pass: inout SchedulingPass) -> Advancement?
  {
    guard isComing(id, &pass.state), let task = pass.state.tasks[id], !task.hasFailed,
      !pass.state.reinstated.contains(id),
      !pass.state.isUndone(id)
    else { return nil }
    let wasLastUndone: Bool =
      task.attempts.last.flatMap { pass.state.attempts[$0] }?.attempt.purpose == .rollback
    if task.outcome == nil, task.undo == .none, !(task.isTouched && wasLastUndone) { return nil }
    let mayGoOn: Bool = mayStart && !pass.gate.isHeld
    guard mayGoOn || task.undo != .none && !task.isUndoneWell else { return .idle }
    // A change that is half undone protects nothing, and can't be made on top of itself.
    let progress: Advancement = TaskRollback.advance(id, &pass)
    guard progress == .ended else { return progress }
    guard mayGoOn else { return .idle }
    pass.reopen(id)
    return .active
  }

  /// Whether this owner is to make the lifted change again.
  static func isComing(_ id: TaskID, _ state: inout RunState) -> Bool {
    state.lifted.contains(id) && state.tasks[id]?.rollbackSkippedBy == nil
      && !Participation(of: id, in: state).isLeftOut
      && !state.awaitsRetry(under: id) && !state.isLiftedForStandingFailure(id)
  }
}
