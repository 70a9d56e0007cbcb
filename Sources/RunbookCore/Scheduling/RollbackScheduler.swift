/// Undoes a scope step by step, in reverse of the order in which its tasks really ended.
enum RollbackScheduler {
  /// What is being undone.
  enum Undoing: Hashable {
    case scope(Instance)
    case rewind

    func covers(_ id: TaskID, in state: RunState) -> Bool {
      switch self {
      case .scope(let scope): state.index.encloses(scope, id.instance)
      case .rewind: state.corrections.stretch(in: state.index)?.contains(id.instance) == true
      }
    }
  }

  /// Advances the rewind. Returns `.failed` if one of its rollbacks has failed.
  static func rewind(_ stretch: Stretch, _ pass: inout SchedulingPass) -> Advancement {
    if continues(.rewind, &pass) { return .active }
    let ids = stretch.tasks(in: pass.state).map(\.id)
    if let progress = prepare(ids, barrier: [], &pass) { return progress }
    let wanted = Set(ids).subtracting(pass.state.reinstated).subtracting(pass.state.sparedByRewind)
    let order = pass.state.undoTurns(pass.state.index.root, Instance(""), where: wanted.contains)
    // The batch in which the rewind ends stays out of service, so all others come first.
    let held = stretch.surroundingChanges(in: pass.state).filter { !$0.batch.isEmpty }
    let isLast = order.map { group in
      held.contains { pass.state.index.isMade(group[0].task.instance, inside: $0) }
    }
    let turns =
      zip(order, isLast).filter { !$1 }.map(\.0) + zip(order, isLast).filter { $1 }.map(\.0)
    let progress = undo(turns, of: .rewind, &pass)
    guard progress == .ended else { return progress }
    pass.record(.rewindEnded)
    return .active
  }

  /// Advances the rollback of a scope. Returns `.failed` when it is over, so that the enclosing
  /// scope sees the failure.
  static func undo(_ node: Int, _ scope: Instance, _ pass: inout SchedulingPass) -> Advancement {
    if continues(.scope(scope), &pass) { return .active }
    let ids = pass.state.tasks(in: node, scope)
    if let progress = prepare(ids, barrier: pass.state.barrier(for: scope), &pass) {
      return progress
    }
    let barrier = pass.state.barrier(for: scope)
    let order = pass.state.undoTurns(node, scope) {
      pass.state.mayUndo($0, despite: barrier) && !pass.state.reinstated.contains($0)
    }
    let progress = undo(order, of: .scope(scope), &pass)
    if progress == .ended, let point = barrier.last {
      pass.record(.rollbackHalted(scope, at: point.path))
      return .failed
    }
    switch progress {
    case .active, .idle: return progress
    case .ended, .failed: pass.record(.rollbackEnded(scope, succeeded: progress == .ended))
    }
    return .failed
  }

  /// Runs the `rollback at end` steps of a block that has ended. Skips hosts that failed in the block,
  /// because a resume may continue there, unless that rollback has already started on them or says `or failure`.
  static func leave(
    _ node: PlanIndex.Node, _ instance: Instance, mayStart: Bool, _ pass: inout SchedulingPass
  ) -> Advancement {
    let atWork: Set<Instance> =
      node.undoneAtEnd.contains(where: pass.state.index.undoneOnFailure.contains)
      ? pass.state.placesAtWork : []
    let order = pass.state.undoTurns(node.id, instance) { node.undoneAtEnd.contains($0.step) }
      .map { group in
        group.filter { turn in
          pass.state.tasks[turn.task].map { $0.undo != .none } ?? false
            || !pass.state.isUnfinished(instance, on: turn.task.host)
            || pass.waits && Lifting.mayLift(turn.task, besides: atWork, pass.state)
        }
      }
    let ids = order.joined().map(\.task)
    let isOver = ids.allSatisfy { id in
      if case .ended? = pass.state.tasks[id]?.undo { true } else { false }
    }
    // Keep following rollbacks that have started, even if nothing new may start.
    let hasBegun = ids.contains { pass.state.tasks[$0]?.isBeingUndone ?? false }
    guard isOver || hasBegun || mayStart && !pass.gate.isHeld else { return .idle }
    for id in ids
    where pass.state.index.undoneOnFailure.contains(id.step)
      && pass.state.tasks[id]?.undo == TaskState.RollbackProgress.none
      && !pass.state.lifted.contains(id) && pass.state.awaitsRetry(under: id)
    {
      pass.record(.taskLifted(id))
    }
    // A failed rollback on one host does not block the rollback on the others.
    func hasDroppedOut(_ id: TaskID) -> Bool {
      pass.state.tasks[id]?.isUndoneBadly ?? false && pass.state.isUnfinished(instance, on: id.host)
    }
    let others = order.map { $0.filter { !hasDroppedOut($0.task) } }
    let progress = undo(others, &pass)
    if progress == .failed, others.joined().map(\.task).contains(where: hasDroppedOut) {
      return leave(node, instance, mayStart: mayStart, &pass)
    }
    return progress == .ended && ids.contains(where: hasDroppedOut) ? .failed : progress
  }

  /// The queue saves sorting all tasks on every turn. Only a full scan ends a rollback.
  private static func continues(_ undoing: Undoing, _ pass: inout SchedulingPass) -> Bool {
    guard let queue = pass.state.cache.undoQueues.removeValue(forKey: undoing) else { return false }
    return advance(queue, of: undoing, &pass) == .active
  }

  /// Returns nil once the tasks are ready to be undone.
  private static func prepare(_ ids: [TaskID], barrier: [Instance], _ pass: inout SchedulingPass)
    -> Advancement?
  {
    if waitsForLimit(ids.filter { pass.state.tasks[$0]?.phase != .toCome }, pass.state) {
      return .idle
    }
    return settle(ids, barrier: barrier, &pass) == .active ? .active : nil
  }

  /// Whether `resume --limit` defers any task that is still to be undone. If so, the whole rollback waits.
  private static func waitsForLimit(_ ids: some Sequence<TaskID>, _ state: RunState) -> Bool {
    guard state.owner.only != nil else { return false }
    return ids.contains { id in
      if case .ended? = state.tasks[id]?.undo { return false }
      return Participation(of: id, for: .followUp, in: state) == .deferred
    }
  }

  /// Undoes groups of tasks one after the other; stops at the first that fails.
  private static func undo(
    _ order: [[UndoTurn]], of undoing: Undoing? = nil, _ pass: inout SchedulingPass
  ) -> Advancement {
    let ids = order.joined().map(\.task).withoutRepeats
    if waitsForLimit(ids, pass.state) { return .idle }
    let compared = compare(ids, &pass)
    guard compared == .ended else {
      // Keep following rollbacks that an earlier owner started.
      for id in ids where pass.state.tasks[id]?.isBeingUndone ?? false {
        _ = TaskRollback.advance(id, &pass)
      }
      return compared
    }
    return advance(order[...], of: undoing, &pass)
  }

  /// - Parameter undoing: nil at the end of a block, whose temporary changes are still in place.
  private static func advance(
    _ queue: ArraySlice<[UndoTurn]>, of undoing: Undoing?, _ pass: inout SchedulingPass
  ) -> Advancement {
    let reinstatement = pass.state.index.hasTemporaryChanges ? undoing.map(Reinstatement.init) : nil
    for (position, group) in zip(queue.indices, queue) {
      var progress = reinstatement?.prepare(for: queue[position...], &pass) ?? .ended
      if progress == .ended {
        var results: Set<Advancement> = []
        for turn in group
        where UndoPlan.earlierEnd(of: turn.task, in: pass.state) ?? .max >= turn.end {
          results.insert(TaskRollback.advance(turn.task, &pass))
        }
        progress = Advancement(results)
      }
      // The full scan compares the files of a change that has become a task's next.
      if let undoing, progress == .active,
        !group.contains(where: { pass.state.tasks[$0.task]?.changeLog.isAmidFiles == true })
      {
        pass.state.cache.undoQueues[undoing] = queue[position...]
      }
      guard progress == .ended else { return progress }
    }
    return reinstatement?.prepare(for: [], &pass) ?? .ended
  }

  /// Waits for running tasks and for doubts that must be resolved before the rollback.
  private static func settle(_ ids: [TaskID], barrier: [Instance], _ pass: inout SchedulingPass)
    -> Advancement
  {
    var isActive = false
    for id in ids where !pass.state.reinstated.contains(id) {
      guard let step = pass.state.index.step(id.step), let task = pass.state.tasks[id] else {
        continue
      }
      if task.isBeingUndone, !pass.state.mayUndo(id, despite: barrier),
        TaskRollback.advance(id, &pass) == .active
      {
        isActive = true
      }
      switch task.phase {
      // A change that stays finishes its checks.
      case .polling
      where !barrier.isEmpty && step.changesHost
        && (step.reasonForNoRollback != nil || !pass.state.isBeyond(barrier, id.instance)):
        if TaskScheduler(step).run(id, mayStart: false, &pass) == .active { isActive = true }
      case .toCome, .ended: continue
      case .inDoubt(let doubt)
      where (step.canBeUndone || step.isSafeToRepeat) && !doubt.mayBeRunning: continue
      case .inFlight, .polling, .pausing, .inDoubt:
        let tasks = TaskScheduler(step, isUndoing: true)
        if tasks.run(id, mayStart: false, &pass) == .active { isActive = true }
      }
    }
    return isActive ? .active : .ended
  }

  /// Before anything is undone, asks about the actions that did not succeed, and checks for all file actions whether
  /// their files have changed or their backups are gone.
  static func compare(_ ids: [TaskID], _ pass: inout SchedulingPass) -> Advancement {
    var progress = Advancement.ended
    for id in ids {
      if TaskRollback.asksForReason(id, &pass) { progress = .active }
      guard let task = pass.state.tasks[id],
        task.undo == .none || task.doubt?.isOfComparison == true,
        task.changeLog.hasRecords
          ? UndoPlan(of: id, in: pass.state).passes.first?.step.rollback == .byAction
          : pass.state.index.part(of: id.step, { $0.rollback == .byAction }) == true
      else {
        continue
      }
      if task.isCompared {
        if task.undo != .none { progress = .active }
        continue
      }
      // Nothing can be undone on this host now. The rollback proceeds on the others, unless it knows of a lost backup.
      if Participation(of: id.target, in: pass.state).isGivenUp {
        guard task.isBackupGone, !pass.state.isLeftBehind(id), pass.state.cancelledBy == nil else {
          continue
        }
        if task.undo == .none { pass.record(.doubtRaised(id, .backupLost)) }
        progress = .active
        continue
      }
      // No new rollback starts in this state, so skip the comparison and let running rollbacks finish.
      let isLifted: Bool = pass.state.ending != nil && pass.state.lifted.contains(id)
      guard pass.state.cancelledBy == nil || isLifted, pass.state.owner.refusedLocks.isEmpty else {
        return .ended
      }
      progress = .active
      if pass.state.hostsToLock.isEmpty || isLifted, pass.isUp(id.target) {
        pass.request(.compare(id))
      }
    }
    return progress
  }
}
