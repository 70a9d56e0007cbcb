/// Every task of the run, and the order in which they ended.
struct TaskLedger: Sendable {
  private(set) var tasks: [TaskID: TaskState] = [:]
  /// The `excludedTasks` tasks, collected each time the run was resumed after it had ended.
  private(set) var previouslyExcluded: Set<TaskID> = []
  /// A superset of the tasks in doubt, which saves scanning all tasks.
  private var perhapsInDoubt: Set<TaskID> = []
  private var ends: Int = 0
  /// The tasks without an outcome.
  private(set) var unfinished: Set<TaskID> = []
  /// The tasks under each prefix of their batch, so that one iteration is found without scanning all.
  private var byBatch: [[Int]: [TaskID]] = [:]

  func tasks(inBatch batch: [Int]) -> [TaskID] {
    batch.isEmpty ? Array(tasks.keys) : byBatch[batch] ?? []
  }

  /// Tasks whose outcome waits for a person.
  var doubts: [(task: TaskID, doubt: Doubt)] {
    perhapsInDoubt.compactMap { id in
      tasks[id]?.doubt.map { (id, $0) }
    }
  }

  mutating func add(_ step: Instance, hosts: [String?]) {
    for host in hosts {
      let id = TaskID(step.path, host: host, batch: step.batch)
      update(id) { _ in }
    }
  }

  mutating func update(_ id: TaskID, _ change: (inout TaskState) -> Void) {
    if !id.batch.isEmpty, tasks[id] == nil {
      for depth in id.batch.indices { byBatch[Array(id.batch[...depth]), default: []].append(id) }
    }
    var hasEnded = false
    defer { if hasEnded { unfinished.remove(id) } else { unfinished.insert(id) } }
    func isInDoubt(_ task: inout TaskState) -> Bool {
      change(&task)
      hasEnded = task.outcome != nil
      return task.doubt != nil
    }
    if isInDoubt(&tasks[id, default: TaskState(id)]) {
      perhapsInDoubt.insert(id)
    } else if !perhapsInDoubt.isEmpty {
      perhapsInDoubt.remove(id)
    }
  }

  mutating func end(_ id: TaskID, _ outcome: TaskOutcome, isCancelled: Bool, at time: Timestamp) {
    ends += 1
    let order = ends
    let wasCancelled = isCancelled && !outcome.isGood
    update(id) {
      $0.phase = .ended(outcome)
      $0.endOrder = order
      $0.endedAt = time
      $0.wasCancelled = wasCancelled
    }
  }

  mutating func endRollback(
    _ id: TaskID, _ outcome: TaskOutcome, in index: PlanIndex, at time: Timestamp
  ) {
    update(id) {
      $0.undo = .ended(outcome)
      $0.undoneAt = time
    }
    // This file was restored after `apply` had run for the other restored files: run `apply` again.
    for apply in index.applies(after: id) {
      if case .ended? = tasks[apply]?.undo { update(apply) { $0.undo = .none } }
    }
  }

  /// Resets a task so that it runs again, along with the `apply` tasks that it triggers.
  mutating func reopen(_ id: TaskID, in index: PlanIndex) {
    for apply in index.applies(after: id) where tasks[apply]?.outcome != nil {
      reopen(apply, in: index)
    }
    update(id) { $0.reopen() }
  }

  mutating func remove(_ ids: Set<TaskID>) {
    for id in ids { tasks[id] = nil }
    unfinished.subtract(ids)
    byBatch = byBatch.mapValues { $0.filter { !ids.contains($0) } }
  }

  /// For a resume after the run has ended: failed rollbacks start again, and excluded tasks may start.
  mutating func reopenFailures(excluded: [TaskID]) {
    previouslyExcluded.formUnion(excluded)
    for (id, task) in tasks where task.isUndoneBadly { tasks[id]?.undo = .none }
  }

  /// For a rollback of the whole run: retries task rollbacks that failed under earlier owners, not this one.
  mutating func reopenRollbacks(before epoch: Int) {
    for (id, task) in tasks {
      guard task.isUndoneBadly,
        !(task.attempts.last?.hasSuffix(".\(epoch)") ?? false)
      else { continue }
      update(id) { $0.undo = .none }
    }
  }

  /// Prepares all tasks for a new owner. Returns the abandoned attempts that may still be running.
  mutating func takeOver(in index: PlanIndex, at now: Timestamp) -> [AttemptKey] {
    var running: [AttemptKey] = []
    for (id, task) in tasks {
      if task.mayBeRunning, let key = task.attempts.last { running.append(key) }
      update(id) { $0.takeOver(of: index.step(id.step), at: now) }
    }
    return running
  }

  mutating func rename(_ new: StepRenaming) {
    var renamed: [TaskID: TaskState] = [:]
    for var task in tasks.values {
      task.id = new(task.id)
      task.earlierOutputs = Dictionary(task.earlierOutputs.map { (new($0), $1) }) { $1 }
      renamed[task.id] = task
    }
    tasks = renamed
    unfinished = Set(unfinished.map { new($0) })
    byBatch = byBatch.mapValues { $0.map { new($0) } }
    perhapsInDoubt = Set(perhapsInDoubt.map { new($0) })
    previouslyExcluded = Set(previouslyExcluded.map { new($0) })
  }
}

extension PlanIndex {
  /// The `apply` tasks that a task's file changes trigger on its host.
  func applies(after id: TaskID) -> [TaskID] {
    (applies[id.step] ?? []).map { path in
      let depth = node(of: path).map(batchDepth) ?? 0
      return TaskID(path, host: id.host, batch: Array(id.batch.prefix(depth)))
    }
  }
}
