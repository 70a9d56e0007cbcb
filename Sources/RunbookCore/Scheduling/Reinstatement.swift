/// Undoes a change inside the temporary changes that it was made in. To roll back a finished batch here, the host is
/// drained again, switched back, and only then returned to service:
///
///     step drain on web { run `drain` rollback at end `undrain` }
///     step switch on web { run `link new` rollback `link old` }
struct Reinstatement {
  let undoing: RollbackScheduler.Undoing

  /// Takes back the temporary changes that no turn needs any more, and makes those that the first group needs.
  ///
  /// - Parameter queue: the groups that are left; empty at the end of the rollback.
  func prepare(for queue: ArraySlice<[UndoTurn]>, _ pass: inout SchedulingPass) -> Advancement {
    let waiting = (queue.first ?? []).map(\.task).filter { isWaiting($0, pass.state) }
    guard queue.isEmpty || !waiting.isEmpty else { return .ended }
    let released = release(before: queue, &pass)
    guard released == .ended else { return released }
    let needed = Set(waiting.flatMap { pass.state.temporaryChanges(around: $0, isUndoing: true) })
    for group in Self.inOrder(needed, pass.state.index) {
      let closed = Self.finishTakingBack(group, &pass)
      guard closed == .ended else { return closed }
      for id in group where isDue(id, pass.state) {
        guard pass.state.cancelledBy == nil else { return .idle }
        pass.record(.taskReinstated(id))
      }
      let progress = Self.make(group.filter(pass.state.reinstated.contains), &pass)
      guard progress == .ended || progress == .failed && lacksOnlyFiles(group, pass.state) else {
        return progress
      }
    }
    return .ended
  }

  /// An old run's local files may be long gone. A rollback that needs such an upload fails by itself.
  private func lacksOnlyFiles(_ group: [TaskID], _ state: RunState) -> Bool {
    group.compactMap { state.tasks[$0] }.filter(\.hasFailed).allSatisfy { task in
      guard case .failed(.notStarted)? = task.outcome else { return false }
      return state.index.step(task.id.step)?.action?.transfer != nil
        && undoing.covers(task.id, in: state)
    }
  }

  /// A temporary change whose rollback is underway or has failed protects nothing, and can't be made on top of itself.
  /// That rollback has to succeed first.
  static func finishTakingBack(_ changes: [TaskID], _ pass: inout SchedulingPass) -> Advancement {
    let halfway = changes.filter { id in
      guard let task = pass.state.tasks[id], !isTakenBack(id, pass.state) else { return false }
      return task.isBeingUndone || lastRollback(of: task, pass.state) != nil
    }
    return Advancement(halfway.map { TaskRollback.advance($0, &pass) })
  }

  /// Whether the task's rollback is yet to start, and has something to do.
  private func isWaiting(_ id: TaskID, _ state: RunState) -> Bool {
    guard let task = state.tasks[id] else { return true }
    return task.undo == .none && !state.isLeftBehind(id) && !state.hasOnlyLooked(task)
  }

  private func isDue(_ id: TaskID, _ state: RunState) -> Bool {
    Self.isMissing(id, state) && (undoing == .rewind || undoing.covers(id, in: state))
  }

  /// Whether a temporary change was taken back, and has not been made again with success.
  fileprivate static func isMissing(_ id: TaskID, _ state: RunState) -> Bool {
    guard let task = state.tasks[id], task.rollbackSkippedBy == nil else { return false }
    return isTakenBack(id, state)
      || task.attemptsBeforeRerun > 0 && (task.hasFailed || task.phase == .toCome)
        && task.undo == .none && !state.reinstated.contains(id)
  }

  /// Its rollback's command has succeeded. The checks need not hold: they may fail for the very reason to roll back.
  static func isTakenBack(_ id: TaskID, _ state: RunState) -> Bool {
    guard let task = state.tasks[id], !task.isBeingUndone else { return false }
    return task.isUndoneWell || lastRollback(of: task, state)?.end?.status == 0
  }

  private static func lastRollback(of task: TaskState, _ state: RunState) -> AttemptState? {
    let last = task.attempts.dropFirst(task.attemptsBeforeRerun).last.flatMap { state.attempts[$0] }
    return task.hasSucceeded && last?.attempt.purpose == .rollback ? last : nil
  }

  /// A rewind that ends inside a block leaves its temporary changes in place: the run goes on from there.
  private func release(before queue: ArraySlice<[UndoTurn]>, _ pass: inout SchedulingPass)
    -> Advancement
  {
    let held = pass.state.reinstated.filter { undoing.covers($0, in: pass.state) }
    for group in Self.inOrder(held, pass.state.index).reversed()
    where !Self.isNeeded(group, by: queue, pass.state) {
      let begun = group.filter {
        pass.state.tasks[$0].map { $0.phase != .toCome && $0.undo == .none } == true
      }
      let made = Self.make(begun, &pass)
      if made == .active { return made }
      let progress = Advancement(
        group.map { id in
          pass.state.tasks[id].map { task in
            pass.state.index.step(id.step).map(task.needsRollback) == true
          } == true ? TaskRollback.advance(id, &pass) : pass.endRollback(id, .satisfied)
        })
      guard progress == .ended else { return progress }
      // Its `apply` has become due, and needs a turn.
      if group.contains(where: { !pass.state.applies(after: $0).isEmpty }) { return .active }
    }
    return .ended
  }

  /// Nothing holds these actions back but what holds back a rollback.
  private static func make(_ ids: [TaskID], _ pass: inout SchedulingPass) -> Advancement {
    let gate = pass.gate
    defer { pass.gate = gate }
    if pass.state.cancelledBy == nil, pass.state.owner.refusedLocks.isEmpty,
      pass.state.hostsToLock.isEmpty
    {
      pass.gate = StartGate()
    }
    return Advancement(
      ids.compactMap { id in
        pass.state.index.step(id.step).map { TaskScheduler($0).run(id, mayStart: true, &pass) }
      })
  }

  /// A temporary change is held from the first turn inside it to the last. In between it is lifted only where the
  /// run had done without it, as before a correction added steps to finished batches.
  private static func isNeeded(
    _ group: [TaskID], by queue: ArraySlice<[UndoTurn]>, _ state: RunState
  ) -> Bool {
    let change = group[0].instance
    func isLeft(_ turn: UndoTurn) -> Bool {
      state.index.isMade(turn.task.instance, inside: change)
        && state.tasks[turn.task]?.isUndoneWell != true
    }
    func ordinals(_ ids: [TaskID], _ purpose: Attempt.Purpose) -> [Int] {
      ids.flatMap { state.tasks[$0]?.attempts ?? [] }
        .filter { state.attempts[$0]?.attempt.purpose == purpose }.compactMap(\.ordinal)
    }
    if queue.first?.contains(where: isLeft) == true { return true }
    let left = queue.joined().filter(isLeft).map(\.task)
    if left.isEmpty { return false }
    let undone = state.tasks(inBatch: change.batch).filter {
      state.index.isMade($0.instance, inside: change) && state.tasks[$0]?.isUndoneWell == true
        && state.index.step($0.step)?.isUndoneAtEnd != true
    }
    guard let last = ordinals(left, .forward).max(), let first = ordinals(undone, .forward).min()
    else { return true }
    // If a rewind has undone what came after the last of them, the run never lifted it in this state.
    let rewound = state.corrections.formerSites.keys.filter {
      state.attempts[$0].map { $0.mayHaveActed && $0.task.batch.starts(with: change.batch) } == true
    }.compactMap(\.ordinal).filter { $0 > last }
    let end = min(first, rewound.min() ?? .max)
    let gaps = ordinals(group, .rollback) + ordinals(group, .forward).sorted().prefix(1)
    return !gaps.contains { last < $0 && $0 < end }
  }

  /// The tasks of each step together, in the order of the runbook.
  static func inOrder(_ ids: Set<TaskID>, _ index: PlanIndex) -> [[TaskID]] {
    func rank(_ id: TaskID) -> [Int] { [index.node(of: id.step) ?? 0] + id.batch }
    return Dictionary(grouping: ids, by: \.instance).values.map {
      $0.sorted { $0.target < $1.target }
    }
    .sorted { rank($0[0]).lexicographicallyPrecedes(rank($1[0])) }
  }
}

extension Advancement {
  /// Of tasks that advance together.
  init(_ all: some Collection<Advancement>) {
    self = [.active, .failed, .idle].first(where: all.contains) ?? .ended
  }
}

extension RunState {
  /// The temporary changes that would be made again in order to undo these tasks.
  package func reinstatements(toUndo ids: [TaskID]) -> [TaskID] {
    guard index.hasTemporaryChanges else { return [] }
    return ids.flatMap { temporaryChanges(around: $0, isUndoing: true) }.withoutRepeats.filter {
      Reinstatement.isMissing($0, self)
    }
  }
}
