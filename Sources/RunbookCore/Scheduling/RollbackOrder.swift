extension RunState {
  /// The tasks to undo, grouped by step, most recently ended first. An `apply` comes after its
  /// files have been restored. A task that has run again is in the place of its next change to undo.
  ///
  /// - Parameter isForecast: include actions that are still running, for which a rollback would wait.
  package func undoOrder(
    _ node: Int, _ scope: Instance, isForecast: Bool = false,
    where isWanted: (TaskID) -> Bool = { _ in true }
  ) -> [[TaskID]] {
    var ends: [Instance: Int] = [:]
    var groups: [Instance: [TaskID]] = [:]
    var applies: [TaskID: Int] = [:]
    var earlier: [(place: Double, tasks: [TaskID])] = []
    for id in tasks(in: node, scope) where isWanted(id) {
      guard let task = tasks[id], let step = index.step(id.step),
        !(step.isApply ?? false)
      else { continue }
      let onlyUndoes = step.action == nil && task.hasSucceeded
      guard task.isTouched || onlyUndoes || isForecast && mayBeActing(task) else { continue }
      switch step.rollback {
      case .notNeeded, .refused, .noReturn: continue
      case .code, .byAction: break
      }
      var end = task.endOrder ?? .max
      ends[id.instance] = max(ends[id.instance] ?? 0, end)
      if let earlierEnd = UndoPlan.earlierEnd(of: id, in: self) {
        end = earlierEnd
        earlier.append((Double(end), [id]))
      } else {
        groups[id.instance, default: []].append(id)
      }
      for apply in index.applies(after: id) {
        guard let own = index.node(of: apply.step), index.contains(node, own) else {
          continue
        }
        applies[apply] = min(applies[apply] ?? .max, end)
      }
    }
    // The 0.5 sorts an `apply` right after the last of its files to be restored, before any older step.
    var places = ends.mapValues { Double($0) }
    for (apply, end) in applies {
      groups[apply.instance, default: []].append(apply)
      places[apply.instance] = min(places[apply.instance] ?? .infinity, Double(end) - 0.5)
    }
    let placed = (groups.map { (place: places[$0.key] ?? 0, tasks: $0.value) } + earlier).sorted {
      a, b in
      a.place == b.place ? a.tasks[0].step > b.tasks[0].step : a.place > b.place
    }
    var order: [[TaskID]] = []
    for (_, tasks) in placed {
      if order.last?.first?.instance == tasks[0].instance {
        order[order.count - 1] += tasks
      } else {
        order.append(tasks)
      }
    }
    return order.map { $0.sorted { $0.target < $1.target } }
  }

  /// Whether the task's action may be running now.
  package func mayBeActing(_ task: TaskState) -> Bool {
    task.phase == .inFlight && index.step(task.id.step)?.changesHost ?? false
  }

  /// The rollbacks that an operator may skip: those that failed, are in doubt, or need an unreachable host.
  package var skippableRollbacks: [TaskID] {
    let barrier = barrier()
    let order = undoOrder(index.root, Instance("")) {
      isBeyond(barrier, $0.instance) || tasks[$0]?.undo != TaskState.RollbackProgress.none
        || index.step($0.step)?.isUndoneAtEnd == true
    }
    return order.joined().filter { id in
      switch tasks[id]?.undo ?? .none {
      case .ended(let outcome): !outcome.isGood
      case .inDoubt, .settling: true
      case .inFlight, .polling: Participation(of: id.target, in: self).isGivenUp
      case .none:
        Participation(of: id.target, in: self).isGivenUp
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
