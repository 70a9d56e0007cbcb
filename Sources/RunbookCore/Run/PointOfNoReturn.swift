/// An operator's decision to roll a run back past its points of no return.
package enum NoReturnOverride: Hashable, Sendable {
  case flag
  case file(String)
}

extension RunState {
  /// Whether the task is a point of no return whose action may have started or, if it has no
  /// action, that has succeeded.
  package func hasCrossed(_ task: TaskState) -> Bool {
    guard let step = index.step(task.id.step), step.pointOfNoReturn != nil else { return false }
    return step.changesHost ? task.isTouched || mayBeActing(task) : task.hasSucceeded
  }

  /// The crossed points of no return, inside the scope or after it, that limit its rollback. They are
  /// in reading order; for a step in a loop, only the last iteration is listed.
  ///
  /// A point protects what it may rest on, so not an earlier scope that a correction has opened afterwards.
  package func barrier(for scope: Instance = Instance("")) -> [Instance] {
    crossedPoints { point in
      if index.encloses(scope, point) { return true }
      guard index.follows(point, scope) else { return false }
      let all = tasks.values.filter {
        $0.id.instance == point || index.encloses(scope, $0.id.instance)
      }
      let (before, own) = (
        all.prefix { $0.id.instance == point }, all.drop { $0.id.instance == point }
      )
      let crossedAt = before.map { $0.endOrder ?? .max }.max() ?? .max
      return crossedAt == .max
        || own.contains { $0.id.instance == point || $0.endOrder ?? .max < crossedAt }
    }
  }

  func crossedPoints(where isRelevant: (Instance) -> Bool) -> [Instance] {
    guard !index.pointsOfNoReturn.isEmpty, !isNoReturnOverridden else { return [] }
    let crossed = Set(tasks.values.filter(hasCrossed).map(\.id.instance)).filter(isRelevant)
    return index.pointsOfNoReturn.compactMap { path in
      crossed.filter { $0.path == path }.max { $0.batch.lexicographicallyPrecedes($1.batch) }
    }
  }

  /// Whether a rollback may undo the place.
  package func isBeyond(_ barrier: [Instance], _ place: Instance) -> Bool {
    barrier.allSatisfy { index.follows(place, $0) }
  }

  /// Like `isUndone`, but false before a point of no return at which the rollback has yet to halt.
  package func isTakenBack(_ place: Instance) -> Bool {
    guard isUndone(TaskID(place.path, batch: place.batch)) else { return false }
    return isBeyond(barrier(), place)
      || index.ancestry(of: place).contains { rollbacks[$0] == .succeeded }
  }

  /// The tasks whose change outlasts a rollback after which the run can go forward again.
  package func outlastingRollback(among tasks: [TaskState]) -> Set<TaskID> {
    if rollbacks.isEmpty || barrier().isEmpty { return [] }
    let staying = tasks.filter { task in
      task.isTouched && isUndone(task.id)
        && (task.rollbackSkippedBy != nil || index.step(task.id.step)?.canBeUndone == false)
        && !index.ancestry(of: task.id.instance).contains(where: isSuperseded)
    }
    return Set(staying.map(\.id))
  }

  /// Like `undoOrder`, but only as far back as points of no return allow.
  package func permittedUndoOrder(_ node: Int, _ scope: Instance, isForecast: Bool = false)
    -> [[TaskID]]
  {
    let barrier = barrier(for: scope)
    return undoOrder(node, scope, isForecast: isForecast) { mayUndo($0, despite: barrier) }
  }

  /// A task's rollback may have failed halfway before the run went on to cross a point. It has to be finished or
  /// skipped, or the change would count as still in place.
  package func mayUndo(_ id: TaskID, despite barrier: [Instance]) -> Bool {
    if isBeyond(barrier, id.instance) { return true }
    let scopes = index.ancestry(of: id.instance).dropFirst().filter {
      rollbacks[$0] == .underway || rollbacks[$0] == .failed
    }
    guard let scope = scopes.last, hasTriedUndo(id) else { return false }
    // A temporary change around a crossed point is undone when its block ends.
    return index.step(id.step)?.isUndoneAtEnd != true
      || !barrier.contains { index.encloses(scope, $0) }
  }

  /// Whether the task's rollback, or any step of its `rollback` block, has started since it last went forward.
  private func hasTriedUndo(_ id: TaskID) -> Bool {
    let members = index.rollbackBlock(of: id).flatMap { block in
      index.node(named: block.path).map { tasks(in: $0, block) }
    }
    return (members ?? [id]).compactMap { tasks[$0] }.contains { task in
      task.attempts.dropFirst(task.attemptsBeforeRerun).last.flatMap { attempts[$0] }?.attempt
        .purpose == .rollback
    }
  }

  /// The rollback of the whole run has stopped at a point of no return.
  package var isRollbackHalted: Bool { rollbacks[Instance("")] == .halted }

  /// The files that must all exist to override the run's barrier. Empty if only the flag can.
  package var overrideFiles: [String] {
    var files: [String] = []
    for place in barrier() {
      guard let step = index.step(place.path), let file = step.pointOfNoReturn?.overrideFile else {
        return []
      }
      let id = TaskID(place.path, batch: place.batch)
      files.append(text(file, for: id, environment: step.environment))
    }
    return files
  }

  /// The next point of no return that the run may reach after the task.
  package func pointOfNoReturn(after id: TaskID) -> Step? {
    let ahead = index.pointsOfNoReturn.filter { path in
      let place = Instance(path, batch: id.batch)
      return steps[place] == nil && !index.follows(id.instance, place)
        && leftOutScopes.isDisjoint(with: index.ancestry(of: place))
    }
    let repeated = index.pointsOfNoReturn.filter { path in
      loops(around: id.instance).enumerated().contains { depth, loop in
        let count = iterations[Instance(loop.name, batch: Array(id.batch.prefix(depth)))]?.count
        return id.batch[depth] < count ?? 0 && index.encloses(Instance(loop.name), Instance(path))
      }
    }
    return (repeated + ahead).first.flatMap(index.step)
  }
}
