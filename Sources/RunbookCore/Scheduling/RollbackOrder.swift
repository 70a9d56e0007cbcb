extension RunState {
  /// The tasks to undo, grouped by step, in their `UndoOrder`. A task is in the place of each change that is left.
  ///
  /// - Parameter isForecast: include actions that are still running, for which a rollback would wait.
  package func undoOrder(
    _ node: Int, _ scope: Instance, isForecast: Bool = false,
    where isWanted: (TaskID) -> Bool = { _ in true }
  ) -> [[TaskID]] {
    undoTurns(node, scope, isForecast: isForecast, where: isWanted).map { $0.map(\.task) }
  }

  func undoTurns(
    _ node: Int, _ scope: Instance, isForecast: Bool = false, where isWanted: (TaskID) -> Bool
  ) -> [[UndoTurn]] {
    var order = UndoOrder()
    for id in tasks(in: node, scope) where isWanted(id) {
      guard let task = tasks[id], let step = index.step(id.step),
        !(step.isApply ?? false)
      else { continue }
      if task.hasFailed { order.addStop(at: id.instance, end: task.endOrder ?? .max) }
      guard task.needsRollback(of: step) || isForecast && mayBeActing(task), step.canBeUndone else {
        continue
      }
      let applies = applies(after: id).filter {
        index.node(of: $0.step).map { index.contains(node, $0) } ?? false
      }
      order.add(applies: applies, after: id)
      order.add(id, on: site(of: id), history(of: task))
    }
    return index.respectingTemporaryChanges(
      index.orderingRollbackBlocks(in: order.groups(in: index)))
  }

  private func history(of task: TaskState) -> UndoOrder.History {
    let next = UndoPlan.earlierEnd(of: task.id, in: self)
    let passes =
      task.changeLog.hasRecords ? UndoPlan(of: task.id, in: self, isWhole: true).passes : []
    let end = task.endOrder ?? .max
    return UndoOrder.History(
      standsSince: passes.first?.record?.firstSuccess ?? task.changeLog.lastSuccess ?? end,
      end: end,
      earlierEnds: Set((passes.dropFirst().map(\.record?.endOrder) + [next]).compactMap(\.self)),
      next: next ?? .max, isDue: task.phase == .toCome && task.isTouched)
  }

  /// Whether the task's action may be running now.
  package func mayBeActing(_ task: TaskState) -> Bool {
    task.phase == .inFlight && index.step(task.id.step)?.changesHost ?? false
  }

  /// The rollbacks that an operator may skip: those that failed, are in doubt, or need an unreachable host. Also
  /// the temporary changes that a rollback has failed to make again.
  package var skippableRollbacks: [TaskID] {
    let barrier = barrier()
    let order = undoOrder(index.root, Instance("")) {
      mayUndo($0, despite: barrier) || tasks[$0]?.undo != TaskState.RollbackProgress.none
        || index.step($0.step)?.isUndoneAtEnd == true
    }
    let unmade = reinstated.filter { tasks[$0]?.hasFailed == true }.sorted {
      $0.description < $1.description
    }
    return (unmade + order.joined()).withoutRepeats.filter { id in
      if unmade.contains(id) { return true }
      return switch tasks[id]?.undo ?? .none {
      case .ended(let outcome): !outcome.isGood
      case .inDoubt, .settling: true
      case .inFlight, .polling: Participation(of: site(of: id), in: self).isGivenUp
      case .none:
        Participation(of: site(of: id), in: self).isGivenUp
          && (isUndone(id)
            || index.step(id.step)?.isUndoneAtEnd ?? false && tasks[id]?.outcome != nil)
      }
    }
  }

  func tasks(in node: Int, _ scope: Instance) -> [TaskID] {
    tasks(inBatch: scope.batch).filter { id in
      guard let step = index.node(of: id.step) else { return false }
      return index.contains(node, step)
    }
  }
}
