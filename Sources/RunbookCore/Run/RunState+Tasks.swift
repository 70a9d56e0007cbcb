/// Queries about the work that a run's tasks have left.
extension RunState {
  package func tasks(where isWanted: (TaskState) -> Bool) -> [TaskState] {
    tasks.values.filter(isWanted)
  }

  /// Tasks whose `rollback at end` is still pending, because the block has not ended, the
  /// host failed in it, or its rollback has stopped.
  package var owedAtEnd: [TaskID] {
    if index.nodes.allSatisfy(\.undoneAtEnd.isEmpty) { return [] }
    return tasks.values.filter { task in
      guard let step = index.step(task.id.step), step.isUndoneAtEnd ?? false else { return false }
      return task.undo == .none && !isLeftBehind(task.id)
        && task.needsRollback(of: step)
    }.map(\.id).sorted { $0.description < $1.description }
  }

  /// A change that would stay half done if this phase, which `Keeping` has decided again, were skipped now.
  func keptChange(inRedecided phase: Instance) -> TaskID? {
    guard corrections.outdatedDecisions.contains(phase), let node = index.node(named: phase.path)
    else { return nil }
    return tasks(in: node, phase).first { tasks[$0].map(mayHaveChangedHost) == true }
  }

  /// Tasks whose `apply` (of a phase or a step) has not succeeded since a file action ran. Only the hosts
  /// know whether the files really changed.
  package var unapplied: [TaskID] {
    let writers = Set(index.steps.filter { $0.apply != nil }.map(\.path)).union(index.applies.keys)
    if writers.isEmpty { return [] }
    var ids: Set<TaskID> = []
    for task in tasks.values
    where writers.contains(task.id.step) && task.isTouched && task.undo == .none
      && !isUndone(task.id)
    {
      for id in index.applies(after: task.id) where !(tasks[id]?.outcome?.isGood ?? false) {
        ids.insert(id)
      }
      guard index.step(task.id.step)?.apply != nil else { continue }
      switch task.outcome {
      case nil, .failed(.action)?, .failed(.cancelled)?, .accepted?: ids.insert(task.id)
      // A failed check means that `apply` succeeded: it runs before the checks.
      case .failed?, .done?, .doneByCheck?, .satisfied?, .abandoned?, .partlyUndone?:
        break
      }
    }
    return ids.sorted { $0.description < $1.description }
  }

  /// Tasks that succeeded, have not been undone, and have a lasting check.
  func lastingTasks() -> Set<TaskID> {
    let lasting = index.steps.filter { $0.checks.contains { $0.isLasting && $0.isAskedOnHost } }
    if lasting.isEmpty { return [] }
    let paths = Set(lasting.map(\.path))
    return Set(
      tasks.values.filter { task in
        paths.contains(task.id.step) && task.hasSucceeded && task.undo == .none
          && !isUndone(task.id) && StandIn(for: task.id, in: self).isPossible
      }.map(\.id))
  }

  /// The `lastingTasks` that this owner can ask.
  var checksToRepeat: Set<TaskID> {
    lastingTasks().filter { id in
      [id, StandIn(for: id, in: self).task].allSatisfy {
        Participation(of: $0, for: .followUp, in: self) != .deferred
      }
    }
  }

  /// The task's last forward attempt in which the action has or may have started.
  func lastAction(of id: TaskID) -> AttemptState? {
    tasks[id]?.attempts.compactMap { attempts[$0] }.last(where: \.mayHaveActed)
  }

  /// The attempt that a decision is about. A later one may have been stopped by `unless` before its action.
  package func attemptInDoubt(of task: TaskState) -> AttemptState? {
    (task.undo == .none ? lastAction(of: task.id) : nil)
      ?? task.attempts.last.flatMap { attempts[$0] }
  }

  /// The outputs that an action in doubt was to print.
  package func unreadOutputs(of task: TaskState) -> [String] {
    let outputs: [OutputDeclaration] =
      task.undo == .none ? index.step(task.id.step)?.outputs ?? [] : []
    return outputs.filter { $0.source == nil && !task.outputsSet.contains($0.name) }.map(\.name)
  }

  package func lastForwardAttempt(of task: TaskState) -> AttemptState? {
    for key in task.attempts.reversed() {
      if let attempt = attempts[key], attempt.attempt.purpose == .forward { return attempt }
    }
    return nil
  }

  /// The processes of the task's last attempt that a timeout or a cancel could not end.
  package func survivors(of id: TaskID) -> [String] {
    for key in (tasks[id]?.attempts ?? []).reversed() {
      let end = attempts[key]?.end
      // The host refuses further attempts while they live.
      if case .notStarted? = end?.verdict { continue }
      return end?.survivors ?? []
    }
    return []
  }

  /// Whether a failure in the scope keeps its `on failure rollback` from starting.
  func holdsRollback(of node: Int, _ scope: Instance) -> Bool {
    tasks(in: node, scope).contains(where: awaitsOperator)
      || corrections.outdatedDecisions.contains {
        steps[$0]?.failure != nil && index.encloses(scope, $0)
      }
  }

  /// The tasks that have left processes running, with those processes.
  package var survivors: [(task: TaskID, processes: [String])] {
    tasks { $0.hasFailed || $0.isUndoneBadly }.prefix(1000).map { ($0.id, survivors(of: $0.id)) }
      .filter { !$0.1.isEmpty }
  }

  /// Whether the task's last attempt has no known end, and an owner has already given up waiting for it.
  package func isOverdue(_ task: TaskState) -> Bool {
    task.attempts.last.flatMap { attempts[$0] }.map { $0.isOverdue && $0.isInFlight } ?? false
  }

  /// Tasks in doubt, including those whose checks or host are being asked again to settle the doubt.
  package var unsettled: [TaskID] {
    tasks.values.filter { task in
      switch task.undo {
      case .inDoubt, .settling: return true
      case .inFlight: return isOverdue(task)
      case .none, .polling, .ended: break
      }
      switch task.phase {
      case .inDoubt, .polling(_, .settling): return true
      case .inFlight: return isOverdue(task)
      case .toCome, .polling, .pausing, .ended: return false
      }
    }.map(\.id).sorted { $0.description < $1.description }
  }

  /// Whether a rollback has started for a scope around the task. A scope around a `rolling`
  /// covers all batches. A rollback that has halted at a point of no return does not count; a rewind does.
  package func isUndone(_ id: TaskID) -> Bool {
    if corrections.stretch(in: index)?.contains(id.instance) == true { return true }
    guard !rollbacks.isEmpty else { return false }
    var node = index.node(of: id.step)
    while let scope = node {
      for depth in 0...id.batch.count {
        let instance = Instance(index[scope].name, batch: Array(id.batch.prefix(depth)))
        if let rollback = rollbacks[instance], rollback != .halted { return true }
      }
      node = index[scope].parent
    }
    return false
  }

  /// The run failed and a resume has nothing to retry: the failed part was rolled back, and nothing after it
  /// may start. The operator can still roll back the rest.
  package var isDeadEnd: Bool {
    outcome == .failed && reopenable.isEmpty && steps.values.allSatisfy { $0.failure == nil }
      && !rollbacks.values.contains(.failed) && scopesToReopen.isEmpty
      && !tasks.values.contains(where: \.isUndoneBadly)
  }

  /// The failed tasks that a resume retries. Never those that are being undone; inside `on failure rollback`
  /// or `first of`, only those that were cancelled, or that have held the rollback back.
  package var reopenable: [TaskID] {
    tasks.values.filter { task in
      guard task.hasFailed, task.undo == .none || task.isUndoneWell && lifted.contains(task.id),
        !isUndone(task.id),
        !reinstated.contains(task.id),
        index.step(task.id.step) != nil
      else { return false }
      if task.wasCancelled || awaitsOperator(task.id) { return true }
      var node = index.node(of: task.id.step)
      while let id = node {
        if case .sequence(.rollback, _, _) = index[id].kind { return false }
        if case .firstOf = index[id].kind { return false }
        node = index[id].parent
      }
      return true
    }.map(\.id).sorted { $0.description < $1.description }
  }

  /// Whether the task has an action, and every attempt of it has left the host as it was.
  func hasOnlyLooked(_ task: TaskState) -> Bool {
    task.isTouched
      && !task.attempts.contains {
        attempts[$0].map { $0.mayHaveActed && $0.end?.isUnchanged != true } == true
      }
  }

  /// The tasks whose rollback an operator has skipped. A temporary change that could not be made again has left nothing.
  package var skippedRollbacks: [TaskID] {
    tasks { task in
      task.rollbackSkippedBy != nil
        && (task.isTouched || !task.hasFailed || index.step(task.id.step)?.isUndoneAtEnd != true)
    }.map(\.id).sorted { $0.description < $1.description }
  }

  /// The `no rollback` steps whose action may have run in a scope where a rollback has started. In reading
  /// order, each with the runbook's reason. For the whole run, also those that an adoption has removed.
  package var notUndone: [(step: StepPath, reason: String)] {
    if rollbacks.isEmpty { return [] }
    func hasChanged(_ task: TaskState) -> Bool { task.isTouched && !hasOnlyLooked(task) }
    let touched = Set(tasks.values.filter { hasChanged($0) && isUndone($0.id) }.map(\.id.step))
    let orphaned = Set(ChangeRecord.orphaned(in: self).filter(isUndone).map(\.step))
    return index.steps.compactMap { step in
      if orphaned.contains(step.path) { return (step.path, ChangeRecord.reasonForOrphans) }
      if step.undoneBy != nil, touched.contains(step.path) {
        let undone = tasks.values.filter {
          $0.id.step == step.path && $0.isUndoneWell && $0.rollbackSkippedBy == nil
        }
        return undone.compactMap { reasonThatBlockLeaves($0.id) }.min().map { (step.path, $0) }
      }
      guard touched.contains(step.path), let reason = step.reasonForNoRollback else {
        return nil
      }
      return (step.path, reason)
    }
      + removedSteps.filter { step in
        rollbacks[Instance("")] != nil && step.changesHost
          && tasks.values.contains { $0.id.step == step.path && $0.isTouched && !$0.isUndoneWell }
      }.map { ($0.path, "the adopted runbook no longer has this step") }
  }
}
