/// The state of a run: a fold over its events and nothing else.
///
/// `apply` takes what happened. `Scheduler.advance` says which events follow from it and what ought to be
/// underway now. The driver journals, applies and acts; it decides nothing.
package struct RunState: Sendable {
  package private(set) var plan: Plan
  package private(set) var binding: Binding
  package private(set) var index: PlanIndex
  /// Steps that an adopted runbook removed. History and reports still show what they did.
  package internal(set) var removedSteps: [Step] = []
  /// The original names of steps that an adopted runbook renamed. Backups on the hosts use these names.
  package internal(set) var originalNames: [StepPath: StepPath] = [:]

  package internal(set) var description: RunDescription?
  package internal(set) var owner = Owner()
  package private(set) var startedAt: Timestamp?
  package private(set) var endedAt: Timestamp?
  package private(set) var lastEventAt: Timestamp?
  /// Milliseconds during which the run had neither an owner nor an attempt in flight.
  package private(set) var idle = 0
  /// The periods in which the run was active, as opposed to stopped or waiting for a person.
  package private(set) var workPeriods: [ClosedRange<Timestamp>] = []
  package private(set) var outcome: RunOutcome?
  /// The run has reached a final outcome before. Only a rollback of the whole run can follow that.
  package private(set) var hadEnded = false
  package private(set) var cancelledBy: String?
  /// Who asked to close the run. Closing also sets `cancelledBy`.
  package private(set) var closedBy: String?

  package private(set) var lockNames: [String] = []
  /// Hosts on which any owner may have taken the run's locks. These are released before the run ends.
  package private(set) var unreleasedHosts: Set<String> = []
  /// Hosts on which the run's locks could not be released, with the reason.
  package private(set) var keptLocks: [String: String] = [:]
  /// An owner took the run over after it had ended, and nothing has failed since. The earlier failures must
  /// be retried, by the next owner if this one dies at once.
  package private(set) var isTriedAgain = false
  package internal(set) var tasks: [TaskID: TaskState] = [:]
  package internal(set) var attempts: [AttemptKey: AttemptState] = [:]
  package internal(set) var hosts: [String?: HostState] = [:]
  package internal(set) var steps: [Instance: StepState] = [:]
  package internal(set) var enteredScopes: Set<Instance> = []
  package internal(set) var leftOutScopes: Set<Instance> = []
  package internal(set) var rollbacks: [Instance: RollbackState] = [:]
  package internal(set) var batches: [Instance: [[String]]] = [:]
  /// The `excludedTasks` tasks, collected each time the run was resumed after it had ended.
  var previouslyExcluded: Set<TaskID> = []
  package internal(set) var foundGroups: [Instance: [String]] = [:]
  package internal(set) var outputs: [OutputSlot: Value] = [:]
  /// The task that wrote each secret output.
  package internal(set) var secretWriters: [OutputSlot: TaskID] = [:]
  /// The pinned content of each uploaded file, by step and local path.
  package internal(set) var files: [FileSlot: FileDigest] = [:]
  package private(set) var secretSalt: Int?
  package internal(set) var inFlight: Set<AttemptKey> = []
  /// A superset of the tasks in doubt, which saves scanning all tasks.
  var perhapsInDoubt: Set<TaskID> = []
  private var ends = 0
  private(set) var attemptCount = 0
  /// Scheduler cache: the position of each sequence's first child that has not ended. It becomes
  /// `children.count + 1` once the sequence's `rollback at end` steps are undone.
  var cursors: [Instance: Int] = [:]
  /// Scheduler cache: the last failed branch of each `parallel`, or -1. The key is `[node] + batch`.
  var failedBranches: [[Int]: Int] = [:]
  /// Scheduler cache: the outage of each scope. Reset to nil when a failure is added or removed.
  var outages: [Instance: Outage]?

  /// The run is left to the standbys: any free machine continues it, without an operator.
  package private(set) var isWithStandbys = false

  package init(plan: Plan, binding: Binding) {
    self.plan = plan
    self.binding = binding
    index = PlanIndex(plan)
  }

  /// The marker that the run leaves on its hosts after a final outcome. It is the start time, because a run
  /// in another state directory may have the same id.
  package var endMark: String { String(startedAt?.milliseconds ?? 0) }

  /// The key of the next attempt: unique in the run, whichever process starts it.
  package var nextAttemptKey: AttemptKey { "\(attemptCount + 1).\(owner.epoch)" }

  package mutating func apply(_ fact: Fact) {
    let time = fact.time
    // Time without an owner is not idle if attempts kept running on the hosts.
    if case .ownerTook = fact.event, inFlight.isEmpty {
      idle += max(0, time.milliseconds - (lastEventAt ?? time).milliseconds)
    }
    lastEventAt = time
    noteWork(fact)
    switch fact.event {
    case .runStarted(let description):
      self.description = description
      startedAt = time
    case .ownerTook(let epoch, _, let name, let only):
      precondition(epoch > owner.epoch, "owner \(epoch) took a run of owner \(owner.epoch)")
      owner = Owner(epoch: epoch, since: time, name: name, only: only)
      if name.hasPrefix(Owner.standby + "@") { isWithStandbys = true }
      outages = nil
      takeOver(at: time)
    case .ownerLeft(let reason):
      owner.stopReason = reason
      if reason == .queued { isWithStandbys = true }
      if reason == .detached { isWithStandbys = false }
    case .runEnded(let outcome):
      self.outcome = outcome
      endedAt = time
      switch outcome {
      case .succeeded, .rolledBack:
        hadEnded = true
        for host in hosts.keys { hosts[host]?.isCleanedUp = true }
      case .closed:
        hadEnded = true
        for host in hosts.keys where owner.connections[host] == .up {
          hosts[host]?.isCleanedUp = true
        }
      case .failed, .cancelled, .rollbackFailed: break
      }
    case .cancelRequested(let by):
      cancelledBy = by
    case .closeRequested(let by):
      cancelledBy = by
      closedBy = by
      owner.toRecheck = []
    case .hostGreeted(let host, let bootID, let directoryID, let freeBytes):
      if owner.connections[host] != nil { breakHolding(on: host) }
      var state = hosts[host] ?? HostState()
      owner.connections[host] = .up
      state.bootID = bootID
      state.directoryID = directoryID
      if host == nil { state.machine = owner.machine }
      state.isCleanedUp = false
      state.freeBytes = freeBytes
      hosts[host] = state
      if let host, hostsToLock.contains(host) { unreleasedHosts.insert(host) }
    case .locksTaken(let names):
      lockNames = names
    case .hostLocked(let host):
      owner.lockedHosts.insert(host)
      keptLocks[host] = nil
    case .hostUnlocked(let host, let problem):
      owner.lockedHosts.remove(host)
      owner.unlockedHosts.insert(host)
      unreleasedHosts.remove(host)
      keptLocks[host] = problem
    case .hostLockRefused(let host, let holder):
      owner.refusedLocks[host] = holder
    case .hostLost(let host, let reason):
      owner.connections[host] = .lost(since: time, reason: reason)
    case .hostGivenUp(let host, let reason, let remedy, let isDistrusted):
      owner.connections[host] = .givenUp(reason: reason, remedy: remedy)
      if isDistrusted { owner.distrustedHosts.insert(host) }
    case .scopeEntered(let scope):
      enteredScopes.insert(scope)
    case .scopeLeftOut(let scope):
      leftOutScopes.insert(scope)
      outages = nil
    case .stepLeftOut(let step):
      steps[step] = StepState(hosts: [], isLeftOut: true)
    case .stepStarted(let step, let hosts):
      // Only `--limit` leaves a group without hosts.
      steps[step] = StepState(hosts: hosts, isLeftOut: hosts.isEmpty, startedAt: time)
      for host in hosts {
        let id = TaskID(step.path, host: host, batch: step.batch)
        if tasks[id] == nil { tasks[id] = TaskState(id) }
      }
    case .stepFailed(let step, let failure):
      isTriedAgain = false
      outages = nil
      steps[step] = StepState(hosts: [], failure: failure)
    case .groupResolved(let group, let batch, let members):
      foundGroups[Instance(group, batch: batch)] = members
    case .batchesFixed(let block, let batches):
      self.batches[block] = batches
    case .fileFixed(let step, let path, let digest):
      files[FileSlot(step: step, path: path)] = digest
    case .rollbackStarted(let scope):
      // While a cancel is pending only an operator can start a rollback, and that overrides the cancel.
      cancelledBy = nil
      rollbacks[scope] = .underway
      if scope.path.isEmpty { reopenEarlierUndos() }
      owner.toRecheck = owner.toRecheck.filter { !isUndone($0) }
    case .compared(let id, _, let answers):
      compared(id, answers)
    case .rollbackEnded(let scope, let succeeded):
      outages = nil
      rollbacks[scope] = succeeded ? .succeeded : .failed
    case .attemptStarted(let id, let attempt):
      attemptCount += 1
      start(attempt, of: id, at: time)
    case .secretsSealed(let key, let seal):
      attempts[key]?.seal = seal
      secretSalt = seal.salt
    case .outputReceived(let key, let stream, let generation, let offset, let length):
      received(
        key, stream, generation: generation, offset: offset, length: length, isKept: true)
    case .outputSkipped(let key, let stream, let generation, let offset, let length, let reason):
      received(
        key, stream, generation: generation, offset: offset, length: length, isKept: false)
      if reason == .lost { attempts[key]?[stream].isCut = true }
    case .probeAnswered(let key, let answer, let logOffset):
      answered(key, answer, logOffset: logOffset)
    case .exchangeEnded(let key, let end, let mayLackOutput):
      ended(key, end, mayLackOutput: mayLackOutput, at: time)
    case .polled(let id, let end, let answers):
      polled(id, end, answers, at: time)
    case .retryScheduled(let id, let at, let failure):
      update(id) {
        $0.phase = .pausing(until: at, after: failure)
        $0.lastPoll = nil
      }
    case .outputSet(let id, let name, let value):
      for slot in slots(of: name, by: id) { outputs[slot] = value }
      update(id) { $0.outputsSet.insert(name) }
    case .outputHeld(let id, let name, let check):
      let slot = slot(of: name, by: id)
      // A value that a later owner only reloaded must not replace that of a later batch.
      let isKnown = tasks[id]?.outcome != nil
      for slot in isKnown ? [slot] : slots(of: name, by: id) { secretWriters[slot] = id }
      if !isKnown { update(id) { $0.secretChecks[name] = check } }
      owner.heldOutputs.insert(slot)
      owner.lostOutputs[slot] = nil
      owner.outputsToReload[slot] = nil
      update(id) { $0.outputsSet.insert(name) }
    case .outputLost(let id, let name, let problem):
      let slot = slot(of: name, by: id)
      owner.lostOutputs[slot] = problem
      owner.outputsToReload[slot] = nil
    case .outputUnreadable(let id, let name, let problem):
      update(id) { $0.outputFailure = .output(name, problem) }
    case .taskEnded(let id, let outcome):
      if case .failed = outcome {
        isTriedAgain = false
        outages = nil
      }
      ends += 1
      let order = ends
      let wasCancelled = cancelledBy != nil && !outcome.isGood
      update(id) {
        $0.phase = .ended(outcome)
        $0.endOrder = order
        $0.endedAt = time
        $0.wasCancelled = wasCancelled
      }
      inFlight.subtract(tasks[id]?.attempts ?? [])
    case .rollbackTaskEnded(let id, let outcome):
      if !outcome.isGood { outages = nil }
      update(id) {
        $0.undo = .ended(outcome)
        $0.undoneAt = time
      }
      inFlight.subtract(tasks[id]?.attempts ?? [])
      // This file was restored after `apply` had run for the other restored files: run `apply` again.
      for apply in applies(after: id) {
        if case .ended? = tasks[apply]?.undo { update(apply) { $0.undo = .none } }
      }
    case .doubtRaised(let id, let doubt):
      raise(doubt, of: id, at: time)
    case .rechecked(let id, let end, let answers):
      owner.toRecheck.remove(id)
      if end.verdict != .complete { owner.drifted[id] = answers }
    case .confirmed(let id, let by, _):
      update(id) { $0.confirmedBy = by }
    case .denied(let id, let by, _):
      owner.denied = (id, by)
    case .doubtSettled(let id, let decision, let by):
      settle(id, decision, by: by, at: time)
    case .taskReopened(let id, _):
      reopen(id)
    case .conditionReopened(let instance):
      cursors = [:]
      failedBranches = [:]
      outages = nil
      leftOutScopes.remove(instance)
      steps[instance] = nil
    case .driftIgnored:
      owner.isDriftIgnored = true
    case .adopted(let adoption):
      adopt(adoption)
    }
  }

  private mutating func noteWork(_ fact: Fact) {
    switch fact.event {
    // With attempts in flight, the previous period continues across the change of owner.
    case .ownerTook where inFlight.isEmpty, .confirmed: workPeriods.append(fact.time...fact.time)
    case .exchangeEnded, .polled, .taskEnded:
      guard let start = workPeriods.last?.lowerBound else { return }
      workPeriods[workPeriods.count - 1] = start...max(start, fact.time)
    default: break
    }
  }

  mutating func replacePlan(_ plan: Plan, _ binding: Binding) {
    self.plan = plan
    self.binding = binding
    index = PlanIndex(plan)
    cursors = [:]
    failedBranches = [:]
    outages = nil
  }

  /// The slot for the value that a task writes to an output: per host, or else per batch.
  package func slot(of output: String, by id: TaskID) -> OutputSlot {
    let isByHost = index.step(id.step)?.outputs.first { $0.name == output }?.isByHost ?? false
    return OutputSlot(
      step: id.step, name: output, host: isByHost ? id.host : nil, batch: isByHost ? [] : id.batch)
  }

  /// That slot, plus the slots for readers outside the batch, who see the latest value.
  private func slots(of output: String, by id: TaskID) -> [OutputSlot] {
    let slot = slot(of: output, by: id)
    return (0...slot.batch.count).map { depth in
      var slot = slot
      slot.batch.removeLast(depth)
      return slot
    }
  }

  mutating func update(_ id: TaskID, _ change: (inout TaskState) -> Void) {
    func isInDoubt(_ task: inout TaskState) -> Bool {
      change(&task)
      return task.doubt != nil
    }
    if isInDoubt(&tasks[id, default: TaskState(id)]) {
      perhapsInDoubt.insert(id)
    } else if !perhapsInDoubt.isEmpty {
      perhapsInDoubt.remove(id)
    }
  }

  /// Prepares the state for a new owner, which repeats read-only checks and status requests.
  private mutating func takeOver(at now: Timestamp) {
    // Clear a cancel only if the run has ended. If the owner died while cancelling, finish the cancel first.
    if outcome != nil {
      cancelledBy = nil
      closedBy = nil
      isTriedAgain = true
      previouslyExcluded.formUnion(excludedTasks)
      steps = steps.filter { $0.value.failure == nil }
      reopenRollbacks()
    }
    cursors = [:]
    failedBranches = [:]
    outcome = nil
    endedAt = nil
    for (id, task) in tasks {
      if task.mayBeRunning, let key = task.attempts.last {
        update(id) {
          if $0.undo == .none { $0.phase = .inFlight } else { $0.undo = .inFlight }
          $0.lastPoll = nil
        }
        inFlight.insert(key)
        continue
      }
      if case .inDoubt(let doubt) = task.phase, hasChecks(id) {
        tasks[id]?.phase = .polling(since: now, .settling(doubt))
        tasks[id]?.lastPoll = nil
      }
      if case .polling(_, let polling) = task.phase {
        tasks[id]?.phase = .polling(since: now, polling)
        tasks[id]?.lastPoll = nil
      }
      takeOverUndo(of: id, task, at: now)
    }
    askAgain()
  }

  /// Queues the lasting checks and secret outputs that this owner must ask for again before anything starts.
  mutating func askAgain() {
    owner.toRecheck = lastingTasks().filter { !isDeferred($0) }
    owner.outputsToReload = secretWriters.filter { slot, writer in
      index.secretFlow.contains(writer.step, slot.name)
        && slot == self.slot(of: slot.name, by: writer)
    }
  }
}

/// How a new owner resumes tasks and their rollbacks.
extension RunState {
  private mutating func takeOverUndo(of id: TaskID, _ task: TaskState, at now: Timestamp) {
    let undo: TaskState.RollbackProgress
    switch task.undo {
    case .none, .inDoubt(.changed):
      // Compare the files again: someone may have changed or fixed them since.
      if task.isCompared, !task.isDecided { update(id) { $0.isCompared = false } }
      return
    case .polling(_, let check): undo = .polling(since: now, check: check)
    case .settling(_, let doubt): undo = .settling(since: now, doubt)
    case .inDoubt(let doubt) where hasUndoChecks(id): undo = .settling(since: now, doubt)
    case .inFlight, .inDoubt, .ended: return
    }
    update(id) {
      $0.undo = undo
      $0.lastPoll = nil
    }
  }

  /// Lets failed rollbacks continue where they stopped.
  private mutating func reopenRollbacks() {
    for (scope, rollback) in rollbacks where rollback == .failed { rollbacks[scope] = .underway }
    for (id, task) in tasks where task.isUndoneBadly { tasks[id]?.undo = .none }
  }

  /// For a rollback of the whole run: retries task rollbacks that failed under earlier owners, not this one.
  private mutating func reopenEarlierUndos() {
    for (id, task) in tasks {
      guard task.isUndoneBadly,
        !(task.attempts.last?.hasSuffix(".\(owner.epoch)") ?? false)
      else { continue }
      update(id) { $0.undo = .none }
    }
  }

  /// The `apply` tasks that a task's file changes trigger on its host.
  package func applies(after id: TaskID) -> [TaskID] {
    (index.applies[id.step] ?? []).map { path in
      let depth = index.node(of: path).map(index.batchDepth) ?? 0
      return TaskID(path, host: id.host, batch: Array(id.batch.prefix(depth)))
    }
  }

  /// Tasks whose `rollback at end` is still pending, because the block has not ended or the
  /// host failed in it.
  package var owedAtEnd: [TaskID] {
    tasks.values.filter { task in
      guard let step = index.step(task.id.step), step.isUndoneAtEnd ?? false else { return false }
      return task.undo == .none && !isUndone(task.id)
        && (task.isTouched || step.action == nil && task.outcome?.isGood ?? false)
    }.map(\.id).sorted { $0.description < $1.description }
  }

  /// Tasks whose `apply` (of a phase or a step) has not succeeded since a file action ran. Only the hosts
  /// know whether the files really changed.
  package var unapplied: [TaskID] {
    var ids: Set<TaskID> = []
    for task in tasks.values where task.isTouched && task.undo == .none && !isUndone(task.id) {
      for id in applies(after: task.id) where !(tasks[id]?.outcome?.isGood ?? false) {
        ids.insert(id)
      }
      guard index.step(task.id.step)?.apply != nil else { continue }
      switch task.outcome {
      case nil, .failed(.action)?, .failed(.cancelled)?: ids.insert(task.id)
      // A failed check means that `apply` succeeded: it runs before the checks.
      case .failed?, .done?, .doneByCheck?, .accepted?, .satisfied?: break
      }
    }
    return ids.sorted { $0.description < $1.description }
  }

  /// Resets a task so that it runs again. This also reopens its step, the enclosing scopes, and the `apply`
  /// tasks that it triggers.
  mutating func reopen(_ id: TaskID) {
    for apply in applies(after: id) where tasks[apply]?.outcome != nil { reopen(apply) }
    cursors = [:]
    failedBranches = [:]
    outages = nil
    update(id) {
      // A task that was undone needs no rollback until it starts again.
      if $0.isUndoneWell { $0.isTouched = false }
      $0.phase = .toCome
      $0.undo = .none
      $0.attemptsInSeries = 0
      $0.confirmedBy = nil
      $0.lastAnswers = []
      $0.undoAnswers = []
      $0.wasCancelled = false
    }
  }

  /// Whether the step has a check on the host that can settle a doubt. An expression can't.
  private func hasChecks(_ id: TaskID) -> Bool {
    index.step(id.step)?.checks.contains(where: \.isAskedOnHost) ?? false
  }

  private func hasUndoChecks(_ id: TaskID) -> Bool {
    index.step(id.step)?.rollbackChecks.contains(where: \.isAskedOnHost) ?? false
  }
}

/// How attempts move a task on.
extension RunState {
  mutating func start(_ attempt: Attempt, of id: TaskID, at time: Timestamp) {
    var state = AttemptState(task: id, attempt: attempt, startedAt: time)
    let host = hosts[id.host]
    state.bootID = host?.bootID
    state.directoryID = host?.directoryID
    attempts[attempt.key] = state
    inFlight.insert(attempt.key)
    let condition = index.step(id.step)?.condition
    update(id) {
      $0.attempts.append(attempt.key)
      switch attempt.purpose {
      case .forward:
        $0.phase = .inFlight
        $0.condition = condition
        $0.isCompared = false
        $0.isDecided = false
        $0.attemptsInSeries += 1
        $0.outputsSet = []
        $0.outputFailure = nil
        $0.lastAnswers = []
        $0.pollCount = 0
        if $0.startedAt == nil { $0.startedAt = time }
      case .rollback:
        $0.undo = .inFlight
        $0.undoAnswers = []
      }
    }
  }

  mutating func received(
    _ key: AttemptKey, _ stream: OutputStream, generation: Int, offset: Int, length: Int,
    isKept: Bool
  ) {
    attempts[key]?[stream].generation = generation
    attempts[key]?[stream].offset = offset + length
    attempts[key]?[stream].followsGap = !isKept
    if isKept {
      attempts[key]?[stream].kept += length
    } else {
      attempts[key]?[stream].skipped += length
    }
  }

  mutating func answered(_ key: AttemptKey, _ answer: ProbeAnswer, logOffset: Int) {
    guard let attempt = attempts[key] else { return }
    attempts[key]?.answers.append(answer)
    attempts[key]?.logOffset = logOffset
    update(attempt.task) {
      switch attempt.attempt.purpose {
      case .forward: remember(answer, in: &$0.lastAnswers)
      case .rollback: remember(answer, in: &$0.undoAnswers)
      }
    }
  }

  /// The exchange is over: the answer decides what the task does next (see `Scheduler.follow`).
  mutating func ended(
    _ key: AttemptKey, _ end: ExchangeEnd, mayLackOutput: Bool, at time: Timestamp
  ) {
    guard let attempt = attempts[key] else { return }
    attempts[key]?.end = end
    attempts[key]?.endedAt = time
    attempts[key]?.mayLackOutput = mayLackOutput
    inFlight.remove(key)
    let polled = polledCheck(end, of: attempt)
    let isHolding = polled != nil && end.verdict == .complete
    let isInterrupted = end.wasInterrupted
    update(attempt.task) {
      switch attempt.attempt.purpose {
      case .forward:
        if end.status != nil { $0.isTouched = true }
        $0.lastPoll = nil
        if isInterrupted {
          $0.phase = .polling(since: time, .interrupted)
        } else if let polled {
          $0.phase = .polling(since: time, .afterAction(check: polled))
        }
      case .rollback:
        $0.lastPoll = nil
        if let position = isInterrupted ? 0 : polled {
          $0.undo = .polling(since: time, check: position)
        }
      }
      guard isHolding else { return }
      $0.lastPoll = end
      $0.lastPollAt = time
      $0.heldSince = time
    }
  }

  /// The index of the check to poll: one that failed and has `within`, or one that must keep holding (`for`).
  private func polledCheck(_ end: ExchangeEnd, of attempt: AttemptState) -> Int? {
    guard let step = index.step(attempt.task.step) else { return nil }
    let checks = attempt.attempt.purpose == .forward ? step.checks : step.rollbackChecks
    if end.verdict == .complete { return checks.firstIndex(where: \.mustGoOnHolding) }
    guard case .checkFailed(let position) = end.verdict, position < checks.count else { return nil }
    return checks[position].within == nil ? nil : position
  }

  mutating func polled(
    _ id: TaskID, _ end: ExchangeEnd, _ answers: [ProbeAnswer], at time: Timestamp
  ) {
    let isSeamless = tasks[id].map { self.isSeamless($0, answers, at: time) } ?? false
    update(id) {
      if !isSeamless { $0.heldSince = time }
      for answer in answers {
        if case .none = $0.undo {
          remember(answer, in: &$0.lastAnswers)
        } else {
          remember(answer, in: &$0.undoAnswers)
        }
      }
      $0.pollCount += 1
      $0.lastPollAt = time
      $0.lastPoll = end
    }
  }

  mutating func raise(_ doubt: Doubt, of id: TaskID, at time: Timestamp) {
    guard let key = tasks[id]?.attempts.last, let attempt = attempts[key] else { return }
    inFlight.remove(key)
    if doubt == .overdue { attempts[key]?.isOverdue = true }
    let canSettle = hasChecks(id)
    let canSettleUndo = hasUndoChecks(id)
    update(id) {
      switch attempt.attempt.purpose {
      case .forward:
        $0.isTouched = true
        $0.lastPoll = nil
        $0.pollCount = 0
        if case .polling(_, .settling) = $0.phase {
          $0.phase = .inDoubt(doubt)
        } else if doubt == .unreachable {
          // No check can run on an unreachable host.
          $0.phase = .inDoubt(doubt)
        } else {
          $0.phase = canSettle ? .polling(since: time, .settling(doubt)) : .inDoubt(doubt)
        }
      case .rollback:
        $0.lastPoll = nil
        $0.pollCount = 0
        if case .settling = $0.undo {
          $0.undo = .inDoubt(doubt)
        } else {
          $0.undo = canSettleUndo ? .settling(since: time, doubt) : .inDoubt(doubt)
        }
      }
    }
  }

  mutating func settle(_ id: TaskID, _ decision: DoubtDecision, by: String, at time: Timestamp) {
    inFlight.subtract(tasks[id]?.attempts ?? [])
    let doubt = tasks[id].map(isOverdue) ?? false ? Doubt.overdue : .unreachable
    let printed = index.step(id.step)?.outputs.filter { $0.source == nil }.map(\.name) ?? []
    update(id) {
      switch $0.undo {
      case .inDoubt, .settling, .inFlight:
        $0.undo = decision == .accept ? .ended(.accepted(by: by)) : .none
        $0.isCompared = true
        $0.isDecided = true
        return
      case .none, .polling, .ended: break
      }
      $0.lastPoll = nil
      switch (decision, $0.phase) {
      case (.rerun, _):
        $0.phase = .toCome
        // A rerun by `if interrupted rerun` counts towards `retry`; a person's rerun resets the count.
        if by != DoubtDecision.runbook { $0.attemptsInSeries = 0 }
      case (.accept, .inDoubt(let doubt)), (.accept, .polling(_, .settling(let doubt))):
        $0.phase = .polling(since: time, .accepted(by: by, doubt))
        // Keep the failure of a printed output, since that text won't change. Other outputs are
        // fetched again.
        if case .output(let name, _)? = $0.outputFailure, printed.contains(name) { return }
        $0.outputFailure = nil
      // The task was in doubt because its host did not answer; the takeover put it back in flight.
      case (.accept, .inFlight): $0.phase = .polling(since: time, .accepted(by: by, doubt))
      case (.accept, _): break
      }
    }
  }

  /// Only the answer "does not hold" means that a file has changed. Without an answer the rollback may
  /// proceed: it detects problems itself, and keeps a copy of anything that it replaces.
  mutating func compared(_ id: TaskID, _ answers: [ProbeAnswer]) {
    let isChanged = answers.contains { $0.answer == .doesNotHold }
    update(id) {
      $0.isCompared = true
      $0.undo = isChanged ? .inDoubt(.changed) : .none
      $0.undoAnswers = answers
    }
  }

  /// Tasks that succeeded, have not been undone, and have a lasting check.
  private func lastingTasks() -> Set<TaskID> {
    var result: Set<TaskID> = []
    for (id, task) in tasks where task.outcome?.isGood ?? false {
      guard case .none = task.undo, !isUndone(id), let step = index.step(id.step) else { continue }
      if step.checks.contains(where: { $0.isLasting && $0.isAskedOnHost }) { result.insert(id) }
    }
    return result
  }
}

private func remember(_ answer: ProbeAnswer, in answers: inout [ProbeAnswer]) {
  answers.removeAll { $0.stage == answer.stage && $0.index == answer.index }
  answers.append(answer)
}

extension Check {
  /// False for an expression, which the engine decides by itself.
  package var isAskedOnHost: Bool {
    if case .expression = subject { return false }
    return true
  }
}

extension RunState {
  /// Tasks whose outcome waits for a person.
  package var doubts: [(task: TaskID, doubt: Doubt)] {
    perhapsInDoubt.compactMap { id in
      tasks[id]?.doubt.map { (id, $0) }
    }
  }

  /// Whether the task's last attempt has no known end, and an owner has already given up waiting for it.
  package func isOverdue(_ task: TaskState) -> Bool {
    task.attempts.last.flatMap { attempts[$0] }.map { $0.isOverdue && $0.isInFlight } ?? false
  }

  /// Whether a rollback has started for a scope around the task. A scope around a `rolling`
  /// covers all batches.
  package func isUndone(_ id: TaskID) -> Bool {
    guard !rollbacks.isEmpty else { return false }
    var node = index.node(of: id.step)
    while let scope = node {
      for depth in 0...id.batch.count {
        let instance = Instance(index[scope].name, batch: Array(id.batch.prefix(depth)))
        if rollbacks[instance] != nil { return true }
      }
      node = index[scope].parent
    }
    return false
  }

  /// The run failed and a resume has nothing to retry: the failed part was rolled back, and nothing after it
  /// may start. The operator can still roll back the rest.
  package var isDeadEnd: Bool {
    outcome == .failed && reopenable.isEmpty && steps.values.allSatisfy { $0.failure == nil }
      && !rollbacks.values.contains(.failed)
      && !tasks.values.contains(where: \.isUndoneBadly)
  }

  /// The failed tasks that a resume retries. Never those that are being undone; inside `on failure rollback`
  /// or `first of`, only those that were cancelled.
  package var reopenable: [TaskID] {
    tasks.values.filter { task in
      guard task.hasFailed, case .none = task.undo, !isUndone(task.id),
        index.step(task.id.step) != nil
      else { return false }
      if task.wasCancelled { return true }
      var node = index.node(of: task.id.step)
      while let id = node {
        if case .sequence(.rollback, _, _) = index[id].kind { return false }
        if case .firstOf = index[id].kind { return false }
        node = index[id].parent
      }
      return true
    }.map(\.id).sorted { $0.description < $1.description }
  }
}

/// Steps that a rollback skips because they say `no rollback`.
extension RunState {
  /// The `no rollback` steps whose action may have run in a scope where a rollback has started. In reading
  /// order, each with the runbook's reason.
  package var notUndone: [(step: StepPath, reason: String)] {
    if rollbacks.isEmpty { return [] }
    let touched = Set(tasks.values.filter { $0.isTouched && isUndone($0.id) }.map(\.id.step))
    return index.steps.compactMap { step in
      guard touched.contains(step.path), case .refused(let reason) = step.rollback else {
        return nil
      }
      return (step.path, reason)
    }
  }
}

/// The locks of a run: names in the journal, and files on the hosts that `on GROUP` says.
extension RunState {
  /// The names that the run holds in the journal.
  package var lockNamesOfPlan: [String] {
    plan.locks.map { name(of: $0) }
  }

  /// The names that the run holds on a host.
  package func lockNames(on host: String) -> [String] {
    plan.locks.filter { lock in
      lock.group.map { members(of: $0, at: nil).contains(host) } ?? false
    }.map { name(of: $0) }
  }

  /// Every host that a lock is held on.
  package var hostsWithLocks: [String] {
    let names = Set(plan.locks.compactMap(\.group).flatMap { members(of: $0, at: nil) })
    return binding.hosts.map(\.name).filter(names.contains)
  }

  /// The hosts on which this owner has yet to take the locks. After a refusal or a cancel, only those where
  /// locking may be in progress: it must finish before the locks can be released.
  package var hostsToLock: [String] {
    guard !plan.locks.isEmpty else { return [] }
    return hostsWithLocks.filter { owner.only?.contains($0) ?? true }.filter {
      !owner.lockedHosts.contains($0) && !owner.unlockedHosts.contains($0)
        && owner.refusedLocks[$0] == nil
        && (owner.refusedLocks.isEmpty && cancelledBy == nil || unreleasedHosts.contains($0))
        // Skip an unreachable host that still has the locks of an earlier owner.
        && !(owner.hasGivenUp($0) && unreleasedHosts.contains($0))
    }
  }

  private func name(of lock: LockDeclaration) -> String {
    guard plan.environments.indices.contains(lock.environment) else { return "" }
    return text(lock.name, for: TaskID(""), environment: lock.environment)
  }
}
