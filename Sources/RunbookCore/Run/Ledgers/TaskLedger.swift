/// Every task of the run, and the order in which they ended.
struct TaskLedger: Codable, Sendable {
  private(set) var tasks: StateTable<TaskState> = .init()
  /// The `excludedTasks` tasks, collected each time the run was resumed after it had ended.
  private(set) var previouslyExcluded: Set<TaskID> = []
  /// The temporary changes that a rollback has made again, and not taken back yet.
  private(set) var reinstated: Set<TaskID> = []
  /// The temporary changes that were undone before their block's work was done, and have not been made again.
  private(set) var lifted: Set<TaskID> = []
  /// The tasks in doubt, which saves scanning all tasks.
  private var inDoubt: Set<TaskID> = []
  private var ends: Int = 0
  /// The tasks without an outcome.
  private(set) var unfinished: Set<TaskID> = []
  /// The tasks under each prefix of their batch, so that one iteration is found without scanning all.
  private var byBatch: [[Int]: [TaskID]] = [:]

  /// How many tasks each kind of open work has. Unlike `unfinished`, it does not grow with the items of a loop.
  private(set) var openWork: [OpenWork: Int] = [:]

  func tasks(inBatch batch: [Int]) -> [TaskID] {
    batch.isEmpty ? tasks.keys : byBatch[batch] ?? []
  }

  /// Tasks whose outcome waits for a person.
  var doubts: [(task: TaskID, doubt: Doubt)] {
    inDoubt.compactMap { id in
      tasks[id]?.doubt.map { (id, $0) }
    }
  }

  mutating func add(_ step: Instance, hosts: [Target]) {
    for host in hosts {
      let id = TaskID(step.path, on: host, batch: step.batch)
      if !tasks.contains(id) { add(id) }
    }
  }

  private mutating func add(_ id: TaskID) {
    tasks.insert(TaskState(id))
    unfinished.insert(id)
    fileByBatch(id)
    count(OpenWork(TaskState(id)), 1)
  }

  private mutating func count(_ work: OpenWork?, _ change: Int) {
    guard let work else { return }
    let count = openWork[work, default: 0] + change
    openWork[work] = count == 0 ? nil : count
  }

  private mutating func recountOpenWork() {
    openWork = [:]
    for task in tasks.values { count(OpenWork(task), 1) }
  }

  private mutating func fileByBatch(_ id: TaskID) {
    for depth in id.batch.indices { byBatch[Array(id.batch[...depth]), default: []].append(id) }
  }

  mutating func update(_ id: TaskID, _ change: (inout TaskState) -> Void) {
    var before = (hasEnded: false, isInDoubt: false, work: OpenWork?.none)
    var after = before
    let isKnown = tasks.update(id) { task in
      before = (task.outcome != nil, task.doubt != nil, OpenWork(task))
      change(&task)
      after = (task.outcome != nil, task.doubt != nil, OpenWork(task))
    }
    guard isKnown else {
      add(id)
      return update(id, change)
    }
    if after.hasEnded != before.hasEnded {
      if after.hasEnded { unfinished.remove(id) } else { unfinished.insert(id) }
    }
    if after.work?.isRollback != before.work?.isRollback {
      count(before.work, -1)
      count(after.work, 1)
    }
    if after.isInDoubt != before.isInDoubt {
      if after.isInDoubt { inDoubt.insert(id) } else { inDoubt.remove(id) }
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
      $0.earlierFailure = nil
    }
    // A rollback that has made it again will take it back again.
    if !lifted.isEmpty, outcome.isGood, !reinstated.contains(id) { lifted.remove(id) }
  }

  mutating func endRollback(
    _ id: TaskID, _ outcome: TaskOutcome, in index: PlanIndex, at time: Timestamp
  ) {
    update(id) {
      $0.undo = .ended(outcome)
      $0.undoneAt = time
      if case .failed(.check) = outcome {
        $0.uncheckedRollback = index.step(id.step)?.rollbackText?.first
      }
    }
    if outcome.isGood { reinstated.remove(id) }
    // This file was restored after `apply` had run for the other restored files: run `apply` again.
    for apply in applies(after: id, in: index) {
      if case .ended? = tasks[apply]?.undo { update(apply) { $0.undo = .none } }
    }
  }

  mutating func skipRollback(_ id: TaskID, by person: String) {
    update(id) { $0.skipRollback(by: person) }
    reinstated.remove(id)
  }

  mutating func reinstate(_ id: TaskID) {
    update(id) { task in
      let record = task.changeLog.pinned
      task.reopen()
      task.changeLog.pinned = record
    }
    reinstated.insert(id)
  }

  /// The run goes forward inside them, and their blocks take them back.
  mutating func endReinstatement() {
    lifted.subtract(reinstated.filter { tasks[$0]?.hasSucceeded == true })
    reinstated = []
  }

  mutating func lift(_ id: TaskID) { lifted.insert(id) }

  /// For a resume after the run has stopped: the rollbacks that failed then start again.
  mutating func reopenLifts() {
    for id in lifted where tasks[id]?.isUndoneBadly == true { update(id) { $0.undo = .none } }
  }

  /// Unlike the plan alone, this knows of the files that a task wrote before an adoption replaced its action.
  func applies(after id: TaskID, in index: PlanIndex) -> [TaskID] {
    guard tasks[id]?.changeLog.hasFileRecords == true else { return index.applies(after: id) }
    return index.tasks(of: index.applies(around: id.step), after: id)
  }

  /// Resets a task so that it runs again, along with the `apply` tasks that it triggers.
  mutating func reopen(_ id: TaskID, in index: PlanIndex) {
    for apply in index.applies(after: id) where tasks[apply]?.outcome != nil {
      reopen(apply, in: index)
    }
    update(id) { $0.reopen() }
  }

  mutating func remove(_ ids: Set<TaskID>) {
    tasks = StateTable(tasks.values.filter { !ids.contains($0.id) })
    inDoubt.subtract(ids)
    unfinished.subtract(ids)
    previouslyExcluded.subtract(ids)
    lifted.subtract(ids)
    byBatch = byBatch.mapValues { $0.filter { !ids.contains($0) } }
    recountOpenWork()
  }

  /// For a resume after the run has ended: failed rollbacks start again, and excluded tasks may start.
  mutating func reopenFailures(excluded: [TaskID]) {
    previouslyExcluded.formUnion(excluded)
    for id in reinstated where tasks[id]?.hasFailed == true && tasks[id]?.isUndoneBadly == false {
      reinstate(id)
    }
    for (id, task) in tasks where task.isUndoneBadly { update(id) { $0.undo = .none } }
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
  mutating func takeOver(
    in index: PlanIndex, _ attempts: StateTable<AttemptState>, at now: Timestamp
  ) -> [AttemptKey] {
    var running: [AttemptKey] = []
    // Tasks that are simply over stay untouched, so that copies of the state keep sharing them.
    for (id, task) in tasks where task.outcome == nil || task.undo != .none || task.isCompared {
      if task.mayBeRunning, let key = task.attempts.last { running.append(key) }
      let last = task.attempts.last.flatMap { attempts[$0] }?.attempt.purpose
      update(id) { $0.takeOver(of: index.step(id.step), hasBegunUndo: last == .rollback, at: now) }
    }
    return running
  }

  mutating func rename(_ new: StepRenaming) {
    var renamed = StateTable<TaskState>()
    for var task in tasks.values {
      task.id = new(task.id)
      task.earlierOutputs = Dictionary(task.earlierOutputs.map { (new($0), $1) }) { $1 }
      renamed.insert(task)
    }
    tasks = renamed
    unfinished = Set(unfinished.map { new($0) })
    byBatch = byBatch.mapValues { $0.map { new($0) } }
    inDoubt = Set(inDoubt.map { new($0) })
    reinstated = Set(reinstated.map { new($0) })
    lifted = Set(lifted.map { new($0) })
    previouslyExcluded = Set(previouslyExcluded.map { new($0) })
    recountOpenWork()
  }
}

extension TaskLedger: Packable {
  mutating func move(with packer: inout Packer) {
    tasks.move(with: &packer)
    unfinished.move(with: &packer)
    byBatch = [:]
    for task in tasks.values { fileByBatch(task.id) }
    recountOpenWork()
  }
}

/// A step that has work left on a target: a task that has not ended, or a rollback that has begun.
struct OpenWork: Codable, Hashable, Sendable {
  let step: StepPath
  let target: Target
  let isRollback: Bool

  init?(_ task: TaskState) {
    guard task.isBeingUndone || task.undo == .none && task.outcome == nil else { return nil }
    (step, target, isRollback) = (task.id.step, task.id.target, task.isBeingUndone)
  }
}

extension PlanIndex {
  /// The `apply` tasks that a task's file changes trigger on its host.
  package func applies(after id: TaskID) -> [TaskID] {
    tasks(of: applies[id.step] ?? [], after: id)
  }

  /// The `apply` steps of the phases around a step, whatever its action.
  func applies(around path: StepPath) -> [StepPath] {
    guard let own = node(of: path) else { return [] }
    return sequence(first: own) { self[$0].parent }.compactMap { block in
      guard let last = self[block].children.last, last != own,
        case .step(let step) = self[last].kind, step.isApply == true
      else { return nil }
      return step.path
    }
  }

  fileprivate func tasks(of applies: [StepPath], after id: TaskID) -> [TaskID] {
    applies.map { path in
      let depth = node(of: path).map(batchDepth) ?? 0
      return TaskID(path, on: id.target, batch: Array(id.batch.prefix(depth)))
    }
  }
}
