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
    var earlier: [EarlierChange] = []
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
      let lastEnd = task.endOrder ?? .max
      let beforeIdleAttempt = endBeforeIdleAttempt(of: task, step)
      var end = beforeIdleAttempt ?? lastEnd
      if beforeIdleAttempt == nil { ends[id.instance] = max(ends[id.instance] ?? 0, end) }
      if let earlierEnd = beforeIdleAttempt ?? UndoPlan.earlierEnd(of: id, in: self) {
        end = earlierEnd
        earlier.append(EarlierChange(task: id, end: end, lastEnd: lastEnd))
      } else {
        groups[id.instance, default: []].append(id)
      }
      if isForecast, task.changeLog.hasRecords {
        for later in UndoPlan(of: id, in: self).passes.dropFirst().compactMap(\.record?.endOrder) {
          end = min(end, later)
          earlier.append(EarlierChange(task: id, end: later, lastEnd: lastEnd))
        }
      }
      for apply in index.applies(after: id) {
        guard let own = index.node(of: apply.step), index.contains(node, own) else {
          continue
        }
        applies[apply] = min(applies[apply] ?? .max, end)
      }
    }
    var places = ends.mapValues { UndoPlace(end: $0) }
    for (apply, end) in applies {
      groups[apply.instance, default: []].append(apply)
      let place = UndoPlace(end: end, side: .behind)
      places[apply.instance] = min(places[apply.instance] ?? place, place)
    }
    let placed = groups.map { (place: places[$0.key] ?? UndoPlace(end: 0), tasks: $0.value) }
    return Self.sorted(placed + self.placed(earlier, among: placed, ends))
  }

  /// A change that was not made by its task's last attempt.
  private struct EarlierChange {
    var task: TaskID
    var end: Int
    var lastEnd: Int
  }

  /// If the task's last attempt has not acted, for example because of `unless`: its `endOrder` after its next change to undo.
  private func endBeforeIdleAttempt(of task: TaskState, _ step: Step) -> Int? {
    guard !task.changeLog.earlier.isEmpty, step.changesHost,
      lastForwardAttempt(of: task)?.mayHaveActed == false
    else { return nil }
    return UndoPlan(of: task.id, in: self).passes.first?.record?.endOrder
  }

  /// An earlier change is undone after the tasks that have ended since, but before those that had acted before it and
  /// have merely run again: it may rest on them.
  private func placed(
    _ earlier: [EarlierChange], among others: [(place: UndoPlace, tasks: [TaskID])],
    _ ends: [Instance: Int]
  ) -> [(place: UndoPlace, tasks: [TaskID])] {
    if earlier.isEmpty { return [] }
    let repeated = others.compactMap { group -> (first: Int, last: Int)? in
      let firsts = group.tasks.filter {
        tasks[$0]?.changeLog.hasRecords == true && index.step($0.step)?.isApply != true
      }
      .compactMap { UndoPlan(of: $0, in: self).passes.first?.record?.endOrder }
      return firsts.min().map { ($0, group.place.end) }
    }
    return earlier.map { change in
      let own = max(ends[change.task.instance] ?? 0, change.lastEnd)
      let bases = repeated.filter { $0.first < change.end && $0.last < own }
        .map { UndoPlace(end: $0.last, side: .ahead(change.end)) }
      return (bases.reduce(UndoPlace(end: change.end), max), [change.task])
    }
  }

  /// Latest first. Neighbours of one step become one group.
  private static func sorted(_ groups: [(place: UndoPlace, tasks: [TaskID])]) -> [[TaskID]] {
    var order: [[TaskID]] = []
    for (_, tasks) in groups.sorted(by: {
      $0.place == $1.place ? $0.tasks[0].step > $1.tasks[0].step : $0.place > $1.place
    }) {
      if order.last?.first?.instance == tasks[0].instance {
        order[order.count - 1] += tasks
      } else {
        order.append(tasks)
      }
    }
    return order.map { Set($0).sorted { $0.target < $1.target } }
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

/// A position in the order of a rollback: the greatest is undone first.
private struct UndoPlace: Comparable {
  enum Side: Comparable {
    /// An `apply` follows the last of its files to be restored, before any older step.
    case behind
    case at
    /// Those ahead of one task are in the order of their own ends.
    case ahead(Int)
  }

  /// The `endOrder` of a task.
  var end: Int
  var side: Side = .at

  static func < (left: Self, right: Self) -> Bool {
    (left.end, left.side) < (right.end, right.side)
  }
}
