/// The state of a run: a fold over its events and nothing else.
///
/// `apply` takes what happened. `Scheduler.advance` says which events follow from it and what ought to be
/// underway now. The driver journals, applies and acts; it decides nothing.
///
/// Each ledger owns one part of the state. This type routes events to them, and presents them as one value.
package struct RunState: Sendable {
  package private(set) var plan: Plan
  package private(set) var binding: Binding
  package private(set) var index: PlanIndex
  private(set) var hostIndex: HostIndex
  /// Steps that an adopted runbook removed. History and reports still show what they did.
  package private(set) var removedSteps: [Step] = []
  /// The original names of steps that an adopted runbook renamed. Backups on the hosts use these names.
  package private(set) var originalNames: [StepPath: StepPath] = [:]

  package private(set) var description: RunDescription?
  package private(set) var owner = Owner()
  private var timeline: Timeline = .init()
  private var lifecycle: Lifecycle = .init()
  private var hostLedger: HostLedger = .init()
  private var lockLedger: LockLedger = .init()
  private var scopeLedger: ScopeLedger = .init()
  private var taskLedger: TaskLedger = .init()
  private var attemptLedger: AttemptLedger = .init()
  private var outputLedger: OutputLedger = .init()
  var cache: ScheduleCache = .init()

  package init(plan: Plan, binding: Binding) {
    self.plan = plan
    self.binding = binding
    index = PlanIndex(plan)
    hostIndex = HostIndex(binding, locks: plan.locks)
  }

  /// The marker that the run leaves on its hosts after a final outcome. It is the start time, because a run
  /// in another state directory may have the same id.
  package var endMark: String { String(startedAt?.milliseconds ?? 0) }

  /// The key of the next attempt: unique in the run, whichever process starts it.
  package var nextAttemptKey: AttemptKey { "\(attemptLedger.count + 1).\(owner.epoch)" }

  package mutating func apply(_ fact: Fact) {
    let time = fact.time
    timeline.apply(fact, isBusy: !attemptLedger.inFlight.isEmpty)
    switch fact.event {
    case .runStarted(let description):
      self.description = description
    case .ownerTook(let epoch, let process, let name, let only, _):
      precondition(epoch > owner.epoch, "owner \(epoch) took a run of owner \(owner.epoch)")
      owner = Owner(epoch: epoch, process: process, since: time, name: name, only: only)
      for host in abandonedHosts.keys { owner.leaveBehind(host) }
      takeOver(at: time)
    case .hostAbandoned(let host, let by): abandon(host, by: by, at: time)
    case .runEnded(let outcome, _): hostLedger.runEnded(outcome, under: owner)
    case .hostGreeted(let host, let bootID, let directoryID, let freeBytes):
      if owner.connections[host] != nil { breakHolding(on: host) }
      owner.apply(fact)
      hostLedger.greeted(
        host, bootID: bootID, directoryID: directoryID, freeBytes: freeBytes, from: owner.machine)
      if let host = host.name, hostsToLock.contains(host) { lockLedger.willLock(host) }
    case .locksTaken(let names): lockLedger.took(names)
    case .hostLocked(let host):
      owner.apply(fact)
      lockLedger.locked(host)
    case .hostUnlocked(let host, let problem):
      owner.apply(fact)
      lockLedger.unlocked(host, problem: problem)
    case .ownerLeft, .cancelRequested, .closeRequested, .hostLockRefused, .hostLost, .hostGivenUp,
      .rechecked, .refreshed, .stopRequested:
      owner.apply(fact)
    case .denied:
      owner.apply(fact)
      // The next owner asks afresh.
      for id in taskLedger.unfinished { taskLedger.update(id) { $0.answerDeadline = nil } }
    case .questionAsked(let id, let deadline): taskLedger.update(id) { $0.answerDeadline = deadline }
    case .roundBegun(let id, let round):
      let outputs = index.step(id.step)?.outputs.filter { $0.source != nil }.map(\.name) ?? []
      taskLedger.update(id) { $0.begin(round, rereading: outputs, at: time) }
    case .driftIgnored:
      hostLedger.waive(missedStepsShown)
      owner.apply(fact)
    case .scopeEntered, .scopeLeftOut, .stepLeftOut, .stepFailed, .groupResolved, .batchesFixed,
      .itemsFixed,
      .fileFixed, .rollbackEnded, .rollbackHalted, .conditionReopened:
      scopeLedger.apply(fact)
    case .stepStarted(let step, let hosts):
      scopeLedger.apply(fact)
      taskLedger.add(step, hosts: hosts)
    case .rollbackStarted(let scope):
      scopeLedger.apply(fact)
      if scope.path.isEmpty { taskLedger.reopenRollbacks(before: owner.epoch) }
      owner.dropRechecks(of: owner.toRecheck.filter(isUndone))
    case .compared(let id, _, let answers):
      taskLedger.update(id) { $0.compared(answers) }
    case .attemptStarted(let id, let attempt):
      attemptLedger.start(attempt, of: id, on: hostLedger.hosts[id.target], at: time)
      let condition = index.part(of: id.step) { $0.condition }
      taskLedger.update(id) { $0.start(attempt, where: condition, at: time) }
    case .secretsSealed, .outputReceived, .outputSkipped: attemptLedger.apply(fact)
    case .probeAnswered(let key, let answer, _):
      attemptLedger.apply(fact)
      guard let known = attemptLedger.attempts[key] else { break }
      taskLedger.update(known.task) { $0.remember(answer, known.attempt.purpose) }
    case .exchangeEnded(let key, let end, _):
      attemptLedger.apply(fact)
      guard let known = attemptLedger.attempts[key] else { break }
      let purpose = known.attempt.purpose
      let checks = index.part(of: known.task.step) {
        purpose == .forward ? $0.checks : $0.rollbackChecks
      }
      taskLedger.update(known.task) { $0.ended(end, purpose, checks: checks ?? [], at: time) }
    case .polled(let id, let end, let answers):
      let isSeamless = tasks[id].map { self.isSeamless($0, answers, at: time) } ?? false
      taskLedger.update(id) { $0.polled(end, answers, isSeamless: isSeamless, at: time) }
    case .retryScheduled(let id, let at, let failure):
      taskLedger.update(id) {
        $0.phase = .pausing(until: at, after: failure)
        $0.lastPoll = nil
      }
    case .outputSet(let id, let name, let value):
      outputLedger.set(slot(of: name, by: id), to: value)
      taskLedger.update(id) { $0.outputsSet.insert(name) }
    case .outputHeld(let id, let name, let check):
      let slot = slot(of: name, by: id)
      let isReload = tasks[id]?.outcome != nil
      outputLedger.hold(slot, writer: id, isReload: isReload)
      owner.hold(slot)
      taskLedger.update(id) { $0.hold(name, check: check) }
    case .outputLost(let id, let name, let problem):
      owner.lose(slot(of: name, by: id), problem: problem)
    case .outputUnreadable(let id, let name, let problem):
      taskLedger.update(id) { $0.outputFailure = .output(name, problem) }
    case .taskEnded(let id, let outcome):
      taskLedger.end(id, outcome, isCancelled: lifecycle.cancelledBy != nil, at: time)
      retireAttempts(of: id)
      if outcome == .abandoned { loseOutputs(of: id) }
    case .rollbackTaskEnded(let id, let outcome):
      taskLedger.endRollback(id, outcome, in: index, at: time)
      retireAttempts(of: id)
    case .rollbackSkipped(let id, let by):
      retireAttempts(of: id)
      taskLedger.update(id) { $0.skipRollback(by: by) }
      scopeLedger.reopenRollbacks()
    case .doubtRaised(let id, .valueLost):
      retireAttempts(of: id)
      taskLedger.update(id) { $0.undo = .inDoubt(.valueLost) }
    case .doubtRaised(let id, let doubt):
      guard let key = tasks[id]?.attempts.last, let known = attempts[key] else { break }
      attemptLedger.abandon(key, doubt)
      taskLedger.update(id) {
        $0.raise(doubt, known.attempt.purpose, of: index.step(id.step), at: time)
      }
    case .confirmed(let id, let by, _):
      let shown = shownValues(of: id)
      taskLedger.update(id) { ($0.confirmedBy, $0.approvedValues) = (by, shown) }
      owner.addRechecks(of: lastingDiscoveries())
    case .answered(let id, let name, let value, let by):
      let answer = slot(of: name, by: id)
      if let old = tasks[id]?.earlierOutputs[answer], old != value { outputLedger.noteNewAnswer() }
      outputLedger.set(answer, to: value)
      let shown = shownValues(of: id)
      taskLedger.update(id) { ($0.confirmedBy, $0.outputsSet, $0.approvedValues) = (by, [name], shown) }
      owner.addRechecks(of: lastingDiscoveries())
    case .rediscovered(let id, let name, let value): rediscover(slot(of: name, by: id), as: value)
    case .scopeReopened(let scope): reopen(ScopeReopening(scope, in: self))
    case .noReturnOverridden, .runCopied, .featureUsed: break
    case .doubtSettled(let id, let decision, let by):
      retireAttempts(of: id)
      let isOverdue = tasks[id].map(isOverdue) ?? false
      taskLedger.update(id) {
        $0.settle(decision, by: by, isOverdue: isOverdue, of: index.step(id.step), at: time)
      }
    case .taskReopened(let id, _):
      if tasks[id]?.outcome == .done, index.step(id.step)?.askedValue != nil { keepValues(beforeAnswerTo: id) }
      taskLedger.reopen(id, in: index)
    case .adopted(let adoption):
      adopt(adoption, at: time)
    }
    if !owner.refreshed.isEmpty, fact.event.outdatesFreshOutputs { owner.forgetRefreshed() }
    // Last, because `takeOver` reads the outcome that a new owner clears.
    lifecycle.apply(fact.event)
    cache.invalidate(after: fact.event, in: index)
  }

  private mutating func retireAttempts(of id: TaskID) {
    attemptLedger.retire(taskLedger.tasks[id]?.attempts ?? [])
  }

  /// Restarts the `for` period of a host's checks: they were not polled while the connection was down.
  private mutating func breakHolding(on host: Target) {
    for (id, task) in tasks where id.target == host && !holding(task).isEmpty {
      taskLedger.update(id) { $0.lastPoll = nil }
    }
  }

  /// Prepares the state for a new owner, which repeats read-only checks and status requests.
  private mutating func takeOver(at now: Timestamp) {
    if outcome != nil {
      taskLedger.reopenFailures(excluded: excludedTasks)
      scopeLedger.reopenFailures()
    }
    attemptLedger.followAgain(taskLedger.takeOver(in: index, at: now))
    askAgain()
  }

  private mutating func askAgain() {
    let outputs = secretWriters.filter { slot, writer in
      index.secretFlow.contains(writer.step, slot.name)
        && slot == self.slot(of: slot.name, by: writer)
    }
    owner.askAgain(checks: lastingTasks().filter { !isDeferred($0) }, outputs: outputs)
    owner.addRechecks(of: lastingDiscoveries())
  }

  private mutating func reopen(_ reopening: ScopeReopening) {
    scopeLedger.reopen(reopening)
    for id in reopening.tasks { taskLedger.reopen(id, in: index) }
    let reset = reopening.tasks.filter { reopening.decisions.contains($0.instance) }
    for id in reset {
      for output in index.step(id.step)?.outputs ?? [] {
        outputLedger.forget(slot(of: output.name, by: id))
      }
    }
    // A question must not be open before the run has reached it again.
    taskLedger.remove(Set(reset.filter { tasks[$0]?.attempts.isEmpty == true }))
    forgetGroups(foundBy: Set(reopening.tasks.map(\.step)))
    askAgain()
  }

  private mutating func forgetGroups(foundBy steps: Set<StepPath>) {
    scopeLedger.forget(groups: foundGroups.keys.filter { !isStillFound($0.path, plan, steps) })
  }

  private mutating func rediscover(_ slot: OutputSlot, as value: Value?) {
    let before = self
    outputLedger.rediscover(slot, as: value)
    forgetGroups(foundBy: [slot.step])
    for (id, task) in before.tasks {
      guard let step = index.step(id.step), !step.isLastingDiscovery else { continue }
      if task.phase != .toCome || task.isTouched, task.earlierOutputs[slot] == nil {
        taskLedger.update(id) { $0.earlierOutputs[slot] = before.outputs[slot] }
      }
      // An answer is void if the question now reads differently.
      if task.outcome == nil, let question = step.question,
        text(question, for: id, environment: step.environment)
          != before.text(question, for: id, environment: step.environment)
      {
        taskLedger.update(id) { $0.confirmedBy = nil }
      }
    }
  }

  /// An adoption may start a skipped step late. Actions that have already used its defaults keep them, for their
  /// checks and rollbacks.
  private mutating func loseOutputs(of id: TaskID) {
    for slot in outputsLost(with: id) {
      outputLedger.lose(slot)
      let fallback = index.step(id.step)?.outputs.first { $0.name == slot.name }?.defaultValue
      for (later, task) in tasks
      where (task.isTouched || task.phase == .inFlight) && task.earlierOutputs[slot] == nil
        && index.follows(later.instance, id.instance)
      {
        taskLedger.update(later) { $0.earlierOutputs[slot] = fallback }
      }
    }
  }

  /// The state with the outputs and the batch that the task's action saw; nil if neither has changed.
  package func asSeen(by id: TaskID) -> RunState? {
    let earlier = tasks[id]?.earlierOutputs ?? [:]
    let lost = hasLostHosts && !id.batch.isEmpty ? hostsLost(since: id) : []
    if earlier.isEmpty, lost.isEmpty { return nil }
    var state = with(outputs: earlier)
    state.hostLedger.restore(lost)
    state.taskLedger.update(id) { $0.earlierOutputs = [:] }
    return state
  }

  func with(outputs values: [OutputSlot: Value]) -> RunState {
    var state = self
    for (slot, value) in values { state.outputLedger.set(slot, to: value) }
    state.forgetGroups(foundBy: Set(values.keys.map(\.step)))
    return state
  }

  private func hostsLost(since id: TaskID) -> [String] {
    guard let key = lastAction(of: id)?.attempt.key, let epoch = key.split(separator: ".").last.flatMap({ Int($0) })
    else { return [] }
    return hostLedger.lostUnder.filter { $0.value > epoch }.map(\.key)
  }

  /// Ends whatever is underway on the host. The scheduler abandons the tasks that have yet to start, since a
  /// repeated discovery may still move them elsewhere.
  private mutating func abandon(_ host: String, by person: String, at time: Timestamp) {
    hostLedger.abandon(host, by: person, epoch: owner.epoch)
    owner.leaveBehind(host)
    for id in lastingDiscoveries(includingGone: true) where id.host == host {
      for output in index.step(id.step)?.outputs ?? [] where output.isLasting == true {
        rediscover(slot(of: output.name, by: id), as: nil)
      }
    }
    for (id, task) in tasks where id.host == host {
      for key in task.attempts where inFlight.contains(key) {
        attemptLedger.abandon(key, .unreachable)
      }
      if task.isBeingUndone || task.isUndoneBadly {
        taskLedger.update(id) { $0.skipRollback(by: person) }
      }
      switch task.phase {
      case .toCome, .ended: break
      case .inFlight, .polling, .inDoubt:
        guard index.step(id.step)?.changesHost ?? true else { fallthrough }
        taskLedger.update(id) { $0.isTouched = true }
        // A default is for an action that did not run.
        for output in index.step(id.step)?.outputs ?? [] where !task.outputsSet.contains(output.name) {
          outputLedger.lose(slot(of: output.name, by: id))
        }
        taskLedger.end(id, .abandoned, isCancelled: false, at: time)
      case .pausing: taskLedger.update(id) { $0.phase = .toCome }
      }
    }
    scopeLedger.reopenRollbacks()
    askAgain()
  }

  /// Switches to the new plan. The existing state is matched to it by name.
  private mutating func adopt(_ adoption: Adoption, at time: Timestamp) {
    let before = self
    let new = StepRenaming(names: adoption.renamed)
    if let inventory = adoption.inventory { description?.inventory = inventory }
    (plan, binding, index) = (adoption.plan, adoption.binding, PlanIndex(adoption.plan))
    hostIndex = HostIndex(binding, locks: plan.locks)
    if !new.names.isEmpty { rename(new) }
    for (old, task) in before.tasks where task.confirmedBy != nil && task.outcome == nil {
      if !asksTheSame(new(old), as: old, in: before, byText: adoption.reconcilesHosts) {
        taskLedger.update(new(old)) { $0.confirmedBy = nil }
      }
    }
    removedSteps = (removedSteps + before.index.steps).filter {
      index.step($0.path) == nil && adoption.renamed[$0.path] == nil
    }
    let edit = AdoptedEdit(from: before, to: self, renaming: new)
    hostLedger.adopted(
      removing: edit.removedHosts, readdressed: edit.readdressedHosts, by: adoption.by,
      epoch: owner.epoch)
    hostLedger.remember(edit.removedRows)
    let settled = adoption.reconcilesHosts ? edit.settledSkips : []
    let skipped = steps.filter { settled.contains($0.key) }
    scopeLedger.reopen(adoption.opened)
    for id in adoption.rerun { taskLedger.reopen(id, in: index) }
    let rerun = Set(adoption.rerun.map(\.step))
    scopeLedger.forget(
      groups: foundGroups.keys.filter { !isStillFound($0.path, before.plan, rerun) })
    scopeLedger.forget(
      leftOut: leftOutScopes.filter { !settled.contains($0) && !isStillLeftOut($0) })
    for (step, known) in skipped { scopeLedger.restore(step, as: known) }
    if adoption.reconcilesHosts {
      reconcileHosts(after: edit, at: time)
      for id in askedAgain(since: before, new) { keepValues(beforeAnswerTo: id) }
    }
    askAgain()
  }

  /// Started tasks keep the values that they saw, for their checks and rollbacks. So does the question, to tell
  /// whether its next answer differs.
  private mutating func keepValues(beforeAnswerTo question: TaskID) {
    let writers = AnswerReaders(of: question, in: self).writers
    let values = outputs.filter { writers.contains($0.key.step) }
    taskLedger.update(question) { $0.earlierOutputs = values.filter { $0.key.step == question.step } }
    for (id, task) in tasks
    where (task.phase != .toCome || task.isTouched) && index.follows(id.instance, question.instance) {
      let seen = values.filter { id.batch.starts(with: $0.key.batch) }
      taskLedger.update(id) { $0.earlierOutputs.merge(seen) { first, _ in first } }
    }
  }

  /// Gives added hosts the steps that have already started, and ends the tasks that no step has any more.
  private mutating func reconcileHosts(after edit: AdoptedEdit, at time: Timestamp) {
    scopeLedger.forget(groups: foundGroups.keys.filter { edit.gainsHosts($0.path) })
    // Outer loops first: their batches are the groups of the inner ones.
    for loop in iterations.keys.sorted(by: { $0.batch.count < $1.batch.count }) {
      scopeLedger.append(batches: missingBatches(of: loop), to: loop)
    }
    for (step, var known) in steps where known.failure == nil {
      let newcomers = edit.newcomers(to: step, in: self)
      // The task of a host that an earlier edit added may have ended at the old `where`.
      for id in newcomers.map({ TaskID(step.path, on: $0, batch: step.batch) })
      where tasks[id]?.outcome == .satisfied && tasks[id]?.attempts.isEmpty == true {
        taskLedger.reopen(id, in: index)
      }
      let joined = newcomers.filter { !known.hosts.contains($0) }
      if joined.isEmpty { continue }
      known.hosts += joined
      (known.isLeftOut, known.startedAt) = (false, known.startedAt ?? time)
      scopeLedger.restore(step, as: known)
      taskLedger.add(step, hosts: joined)
    }
    for id in edit.outdatedConfirmations(in: self) { taskLedger.reopen(id, in: index) }
    var unused: Set<TaskID> = []
    for (id, task) in tasks where !task.hasSucceeded && task.undo == .none && !isUndone(id) {
      if steps[id.instance]?.hosts.contains(id.target) == true {
        if task.outcome == .abandoned, !isGone(id) { taskLedger.reopen(id, in: index) }
      } else if isAbandoned(id.target)
        // A question outlives its host, but not its place.
        ? edit.moves(id.step) && index.step(id.step)?.question != nil : isGone(id) || edit.moves(id.step)
      {
        if task.attempts.isEmpty { unused.insert(id) }
        taskLedger.end(id, .abandoned, isCancelled: false, at: time)
      }
    }
    taskLedger.remove(unused)
  }

  private mutating func rename(_ new: StepRenaming) {
    originalNames = Dictionary(new.names.map { ($1, originalName(of: $0)) }) { $1 }
      .merging(originalNames.filter { new.names[$0.key] == nil }) { name, _ in name }
    hostLedger.rename(new)
    taskLedger.rename(new)
    attemptLedger.rename(new)
    scopeLedger.rename(new)
    outputLedger.rename(new)
    owner.rename(new)
  }
}

/// All but the plan, the binding and what is computed from them.
extension RunState: Packable {
  mutating func move(with packer: inout Packer) {
    packer.copy(&removedSteps)
    packer.copy(&originalNames)
    packer.copy(&description)
    packer.copy(&owner)
    packer.copy(&timeline)
    packer.copy(&lifecycle)
    packer.copy(&hostLedger)
    packer.copy(&lockLedger)
    packer.moveWhole(&scopeLedger)
    packer.moveWhole(&taskLedger)
    packer.moveWhole(&attemptLedger)
    packer.moveWhole(&outputLedger)
  }
}

/// Read access to the ledgers, which document these properties.
extension RunState {
  package var startedAt: Timestamp? { timeline.startedAt }
  package var endedAt: Timestamp? { timeline.endedAt }
  package var lastEventAt: Timestamp? { timeline.lastEventAt }
  package var idle: Int { timeline.idle }
  package var workPeriods: [ClosedRange<Timestamp>] { timeline.workPeriods }

  package var outcome: RunOutcome? { lifecycle.outcome }
  package var hadEnded: Bool { lifecycle.hadEnded }
  package var cancelledBy: String? { lifecycle.cancelledBy }
  package var closedBy: String? { lifecycle.closedBy }
  package var isTriedAgain: Bool { lifecycle.isTriedAgain }
  package var isWithStandbys: Bool { lifecycle.isWithStandbys }
  /// The state in which the run continues, or can be rolled back, if that is not this one.
  package var copiedTo: String? {
    if case .copied(let place)? = owner.stopReason { place } else { lifecycle.copiedTo }
  }
  var wasClosed: Bool { lifecycle.wasClosed }
  package var isNoReturnOverridden: Bool { lifecycle.isNoReturnOverridden }

  package var hosts: [Target: HostState] { hostLedger.hosts }
  package var abandonedHosts: [String: String] { hostLedger.abandoned }
  var removedRows: [GroupID: Set<Host>] { hostLedger.removedRows }
  var waivedSteps: Set<StepPath> { hostLedger.waivedSteps }
  var removedBy: [String: String] { hostLedger.removed }
  package var formerMembers: Dictionary<String, String>.Keys { hostLedger.removed.keys }

  package var lockNames: [String] { lockLedger.names }
  package var unreleasedHosts: Set<String> { lockLedger.unreleasedHosts }
  package var keptLocks: [String: String] { lockLedger.keptLocks }

  package var steps: [Instance: StepState] { scopeLedger.steps }
  package var enteredScopes: Set<Instance> { scopeLedger.enteredScopes }
  package var leftOutScopes: Set<Instance> { scopeLedger.leftOutScopes }
  package var rollbacks: [Instance: RollbackState] { scopeLedger.rollbacks }
  package var iterations: [Instance: [Iteration]] { scopeLedger.iterations }
  package var foundGroups: [Instance: [String]] { scopeLedger.foundGroups }
  package var files: [FileSlot: FileDigest] { scopeLedger.files }

  package var tasks: StateTable<TaskState> { taskLedger.tasks }
  package var unfinishedTasks: [TaskState] { taskLedger.unfinished.compactMap { tasks[$0] } }
  var openWork: Dictionary<OpenWork, Int>.Keys { taskLedger.openWork.keys }
  func tasks(inBatch batch: [Int]) -> [TaskID] { taskLedger.tasks(inBatch: batch) }
  package var doubts: [(task: TaskID, doubt: Doubt)] { taskLedger.doubts }
  package var previouslyExcluded: Set<TaskID> { taskLedger.previouslyExcluded }

  package var attempts: StateTable<AttemptState> { attemptLedger.attempts }
  package var inFlight: Set<AttemptKey> { attemptLedger.inFlight }
  package var secretSalt: Int? { attemptLedger.secretSalt }

  package var outputs: [OutputSlot: Value] { outputLedger.values }
  package var secretWriters: [OutputSlot: TaskID] { outputLedger.secretWriters }
  var outputsBeforeNewAnswer: [OutputSlot: Value] { outputLedger.beforeNewAnswer }
  var unknownOutputs: Set<OutputSlot> { outputLedger.unknown }
  package var changedDiscoveries: Set<StepPath> { outputLedger.changedDiscoveries }

  package func applies(after id: TaskID) -> [TaskID] { index.applies(after: id) }
}
