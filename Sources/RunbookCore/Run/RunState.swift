/// The state of a run: a fold over its events and nothing else.
///
/// `apply` takes what happened. `Scheduler.advance` says which events follow from it and what ought to be
/// underway now. The driver journals, applies and acts; it decides nothing.
///
/// Each ledger owns one part of the state. This type routes events to them, and presents them as one value.
/// That value is one reference, so it is cheap to hold. The first change to a copy copies the ledgers.
package struct RunState: Sendable {
  private var storage: Storage

  private var parts: Parts {
    _read { yield storage.parts }
    _modify {
      if !isKnownUniquelyReferenced(&storage) { storage = Storage(storage.parts) }
      yield &storage.parts
    }
  }

  package init(plan: Plan, binding: Binding) {
    storage = Storage(
      Parts(
        plan: plan, binding: binding, index: PlanIndex(plan),
        hostIndex: HostIndex(binding, locks: plan.locks)))
  }

  /// The marker that the run leaves on its hosts after a final outcome. It is the start time, because a run
  /// in another state directory may have the same id.
  package var endMark: String { String(startedAt?.milliseconds ?? 0) }

  /// The key of the next attempt: unique in the run, whichever process starts it.
  package var nextAttemptKey: AttemptKey { "\(parts.attemptLedger.count + 1).\(owner.epoch)" }

  package mutating func apply(_ fact: Fact) {
    let time = fact.time
    let adjustments = fact.adjustments ?? oldAdjustments(for: fact.event)
    parts.timeline.apply(fact, isBusy: !parts.attemptLedger.inFlight.isEmpty)
    switch fact.event {
    case .annotated(let annotation):
      if annotation.note != nil { parts.notes.append(annotation) }
      parts.lifecycle.deferral.apply(fact.event)
      return
    case .runStarted(let description):
      parts.description = description
    case .ownerTook(let epoch, let process, let name, let only, _):
      precondition(epoch > owner.epoch, "owner \(epoch) took a run of owner \(owner.epoch)")
      parts.owner = Owner(epoch: epoch, process: process, since: time, name: name, only: only)
      for host in abandonedHosts.keys { parts.owner.leaveBehind(host) }
      parts.proposalLedger.changeOwner()
      takeOver(at: time)
    case .hostAbandoned(let host, let by):
      if by != DispensableHosts.decider { parts.proposalLedger.add(.hostLeftBehind(host, by: by)) }
      abandon(host, by: by, at: time)
    case .runEnded(let outcome, _): parts.hostLedger.runEnded(outcome, under: owner)
    case .hostGreeted(let host, let bootID, let directoryID, let freeBytes):
      if owner.connections[host] != nil { breakHolding(on: host) }
      // If its state is on a volume, nothing else tells that a container was replaced.
      if owner.connections[host] != nil, isContainer(host) { parts.owner.addRechecks(of: checksToRepeat.filter { site(of: $0) == host }) }
      parts.owner.apply(fact)
      parts.hostLedger.greeted(
        host, bootID: bootID, directoryID: directoryID, freeBytes: freeBytes, from: owner.machine)
      if let host = host.name, hostsToLock.contains(host) { parts.lockLedger.willLock(host) }
    case .placesResolved(let hosts):
      parts.binding.place(hosts)
      parts.hostIndex = HostIndex(binding, locks: plan.locks)
      if hosts.contains(where: { $0.machine != nil }), case let machine = owner.machine { parts.description?.resolvedOn = machine }
    case .locksTaken(let names): parts.lockLedger.took(names)
    case .hostLocked(let host):
      parts.owner.apply(fact)
      parts.lockLedger.locked(host)
    case .hostUnlocked(let host, let problem):
      parts.owner.apply(fact)
      parts.lockLedger.unlocked(host, problem: problem)
    case .ownerLeft, .cancelRequested, .closeRequested, .hostLockRefused, .hostLost, .hostGivenUp,
      .rechecked, .refreshed, .stopRequested, .hostAwaited, .hostNoLongerAwaited:
      parts.owner.apply(fact)
    case .denied:
      parts.owner.apply(fact)
      // The next owner asks afresh.
      for id in parts.taskLedger.unfinished { parts.taskLedger.update(id) { $0.answerDeadline = nil } }
    case .questionAsked(let id, let deadline): parts.taskLedger.update(id) { $0.answerDeadline = deadline }
    case .roundBegun(let id, let round):
      let outputs = index.step(id.step)?.outputs.filter { $0.source != nil }.map(\.name) ?? []
      parts.taskLedger.update(id) { $0.begin(round, rereading: outputs, at: time) }
    case .retired(_, let meaning):
      for event in meaning { apply(Fact(time: time, event: event)) }
    case .stepsWaived(let steps, _):
      parts.hostLedger.waive(steps.map { MissedStep(path: $0, safeguard: .missedStep) })
    case .overridden:
      adjust(adjustments, at: time)
      parts.owner.apply(fact)
    case .filesRead(let checksums, let reading):
      let isBuilding = isActingOnThisMachine
      var doubted: Set<String> = []
      for case .foreignFiles(let paths) in adjustments { doubted.formUnion(paths) }
      let changed = parts.proposalLedger.read(checksums, reading, isBuilding: isBuilding, doubted: doubted)
      parts.owner.foundChanged(changed)
      parts.owner.apply(fact)
    case .waitEnded:
      parts.owner.addRechecks(of: checksToRepeat)
      parts.owner.apply(fact)
    case .omitted(let place):
      return apply(Fact(time: time, event: index.node(of: place.path) == nil ? .scopeLeftOut(place) : .stepLeftOut(place)))
    case .conditionReopened(let place):
      pinChanges(after: place)
      parts.scopeLedger.apply(fact)
    case .scopeEntered, .scopeLeftOut, .stepLeftOut, .stepFailed, .groupResolved, .batchesFixed,
      .itemsFixed,
      .fileFixed, .rollbackEnded, .rollbackHalted:
      parts.scopeLedger.apply(fact)
    case .stepStarted(let step, let hosts):
      parts.scopeLedger.apply(fact)
      parts.taskLedger.add(step, hosts: hosts)
    case .rollbackStarted(let scope):
      parts.scopeLedger.apply(fact)
      if scope.path.isEmpty { parts.taskLedger.reopenRollbacks(before: owner.epoch) }
      parts.owner.dropRechecks(of: owner.toRecheck.filter(isUndone))
    case .backupsRemoved(let ids, _):
      for id in ids { parts.taskLedger.update(id) { $0.changeLog.isBackupGone = true } }
    case .compared(let id, _, let answers):
      parts.taskLedger.update(id) { $0.compared(answers) }
    case .attemptStarted(let id, let attempt):
      if attempt.purpose == .forward {
        closeChanges(of: id)
        if case let edits = proposalEdits.count, edits > 0 { parts.taskLedger.update(id) { $0.editsAtStart = edits } }
        if ChangeLog.sharesOutputs(of: id, in: self) {
          parts.taskLedger.update(id) { $0.changeLog.sharesOutputs = true }
        }
      }
      adjust(adjustments, at: time)
      let site = site(of: id)
      if site != id.target, id.target.delegate == nil { parts.hostLedger.pin(site, of: id.step) }
      if !proposedFiles.isEmpty, actsOnThisMachine(id), index.step(id.step)?.action?.transfer == nil {
        parts.proposalLedger.noteLocalAction()
      }
      if measuresFiles(id) { parts.proposalLedger.noteMeasuring() }
      parts.owner.apply(fact)
      parts.attemptLedger.start(attempt, of: id, on: parts.hostLedger.hosts[site], at: time)
      let condition = index.part(of: id.step) { $0.condition }
      parts.taskLedger.update(id) { $0.start(attempt, where: condition, at: time) }
    case .secretsSealed, .outputReceived, .outputSkipped: parts.attemptLedger.apply(fact)
    case .probeAnswered(let key, let answer, _):
      parts.attemptLedger.apply(fact)
      guard let known = parts.attemptLedger.attempts[key] else { break }
      parts.taskLedger.update(known.task) { $0.remember(answer, known.attempt.purpose) }
    case .exchangeEnded(let key, let end, _):
      parts.attemptLedger.apply(fact)
      guard let known = parts.attemptLedger.attempts[key] else { break }
      let purpose = known.attempt.purpose
      let checks = index.part(of: known.task.step) {
        purpose == .forward ? $0.checks : $0.rollbackChecks
      }
      parts.taskLedger.update(known.task) { $0.ended(end, purpose, checks: checks ?? [], at: time) }
    case .polled(let id, let end, let answers):
      let isSeamless = tasks[id].map { self.isSeamless($0, answers, at: time) } ?? false
      parts.taskLedger.update(id) { $0.polled(end, answers, isSeamless: isSeamless, at: time) }
    case .retryScheduled(let id, let at, let failure):
      parts.taskLedger.update(id) {
        $0.phase = .pausing(until: at, after: failure)
        // An attempt that has failed proves nothing, even if its `unless` held.
        $0.lastAnswers.removeAll { $0.stage == .unless && $0.answer == .holds }
        $0.lastPoll = nil
      }
    case .outputSet(let id, let name, let value):
      pinChanges(before: name, of: id, becomes: value)
      parts.outputLedger.set(slot(of: name, by: id), to: value)
      parts.taskLedger.update(id) { $0.outputsSet.insert(name) }
    case .outputHeld(let id, let name, let check):
      let slot = slot(of: name, by: id)
      let isReload = tasks[id]?.outcome != nil
      parts.outputLedger.hold(slot, writer: id, isReload: isReload)
      parts.owner.hold(slot)
      parts.taskLedger.update(id) { $0.hold(name, check: check) }
    case .outputLost(let id, let name, let problem):
      parts.owner.lose(slot(of: name, by: id), problem: problem)
    case .outputUnreadable(let id, let name, let problem):
      let isPrinted = index.step(id.step)?.outputs.contains { $0.name == name && $0.source == nil } == true
      let key = isPrinted ? lastAction(of: id)?.id : nil
      parts.taskLedger.update(id) { task in
        task.outputFailure = .output(name, problem)
        if let key { task.changeLog.unreadable[key] = problem }
      }
    case .taskEnded(let id, let outcome):
      // A step with only a rollback may run again without an attempt.
      if tasks[id]?.changeLog.pinned != nil, tasks[id]?.attempts.isEmpty == true { closeChanges(of: id) }
      parts.taskLedger.end(id, outcome, isCancelled: cancelledBy != nil, at: time)
      retireAttempts(of: id)
      if tasks[id]?.isTouched != true { parts.corrections.noteReading(by: id) }
      if outcome == .abandoned { loseOutputs(of: id) }
      adjust(adjustments, at: time)
      // An upload to this machine counts only now: it has read its own file when it started.
      if !proposedFiles.isEmpty, actsOnThisMachine(id), index.step(id.step)?.action?.transfer != nil {
        parts.proposalLedger.noteLocalAction()
      }
    case .rollbackTaskEnded(let id, let outcome):
      noteRemainders(of: id, endingAs: outcome)
      parts.taskLedger.endRollback(id, outcome, in: index, at: time)
      retireAttempts(of: id)
    case .rollbackContinued(let id, let undone):
      // Only a `stash` does not compare its files itself when its turn comes, and so needs another comparison.
      let compares = index.step(id.step)?.action?.rollback?.list != nil
      parts.taskLedger.update(id) {
        $0.continueRollback(after: undone)
        if compares { $0.isCompared = false }
      }
    case .rollbackSkipped(let id, let by):
      retireAttempts(of: id)
      parts.taskLedger.skipRollback(id, by: by)
      parts.scopeLedger.reopenRollbacks()
    case .doubtRaised(let id, let doubt) where [.valueLost, .actionUnfinished, .undrainsLostHost, .backupLost].contains(doubt):
      retireAttempts(of: id)
      parts.taskLedger.update(id) { $0.undo = .inDoubt(doubt) }
    case .doubtRaised(let id, let doubt):
      guard let key = tasks[id]?.attempts.last, let known = attempts[key] else { break }
      parts.attemptLedger.abandon(key, doubt)
      let step = index.step(id.step)
      parts.taskLedger.update(id) { $0.raise(doubt, known.attempt.purpose, of: step, at: time) }
    case .confirmed(let id, let by, _):
      approve(id, by: by, fact)
    case .answered(let id, let name, let value, let by):
      pinChanges(before: name, of: id, becomes: value)
      adjust(adjustments, at: time)
      parts.outputLedger.set(slot(of: name, by: id), to: value)
      parts.taskLedger.update(id) { $0.outputsSet = [name] }
      approve(id, by: by, fact)
    case .rediscovered(let id, let name, let value): rediscover(slot(of: name, by: id), as: value)
    case .scopeReopened, .wentBack:
      adjust(adjustments, at: time)
      askAgain()
    case .rewindStarted(let rewind):
      let stretch = Stretch(from: rewind.places, in: index)
      parts.owner.dropRechecks(of: owner.toRecheck.filter { stretch.contains($0.instance) })
    case .rewindEnded:
      parts.taskLedger.endReinstatement()
      adjust(adjustments, at: time)
      askAgain()
    case .resultsKept(_, let corrected):
      parts.scopeLedger.forget(files: files.keys.filter { corrected.contains($0.path) })
      adjust(adjustments, at: time)
      // Steps that the correction opens before them may set outputs that they have read.
      pin(ChangeRecorder.unpinned(in: self) { index.step($0.step)?.keepsRecords == true && corrections.outdatedTasks.contains($0) })
    case .taskLifted(let id): parts.taskLedger.lift(id)
    case .taskReinstated(let id): parts.taskLedger.reinstate(id)
    case .checksRetried(let id, _):
      let outputs = index.step(id.step)?.outputs.filter { $0.source != nil }.map(\.name) ?? []
      let action = standingAction(of: id)?.id
      parts.taskLedger.update(id) { $0.retryChecks(of: action, rereading: outputs, at: time) }
    case .noReturnOverridden, .endingBegan, .runCopied, .originalKept: break
    case .doubtSettled(let id, let decision, let by):
      retireAttempts(of: id)
      if decision == .accept, tasks[id]?.isBeingUndone == true {
        noteRemainders(of: id, endingAs: .accepted(by: by.rawValue))
      }
      let (step, action) = (index.step(id.step), standingAction(of: id)?.id)
      parts.taskLedger.update(id) {
        $0.settle(decision, by: by, action: action, of: step, at: time)
      }
    case .taskReopened(let id, _): parts.taskLedger.reopen(id, in: index)
    case .approvalLapsed(let id):
      parts.taskLedger.reopen(id, in: index)
      parts.taskLedger.update(id) { $0.hasLapsed = true }
    case .adopted(let adoption):
      let before = self
      switchPlan(to: adoption)
      adjust(adjustments, at: time)
      pin(ChangeRecorder.outdated(in: before, by: self, StepRenaming(names: adoption.renamed)))
      askAgain()
    }
    if !owner.refreshed.isEmpty, fact.event.outdatesFreshOutputs { parts.owner.forgetRefreshed() }
    // Last, because `takeOver` reads the outcome that a new owner clears.
    parts.lifecycle.apply(fact)
    parts.corrections.apply(fact.event, in: index)
    cache.invalidate(after: fact.event, in: index, isReinstating: !reinstated.isEmpty)
    if !adjustments.isEmpty { cache.discard() }
  }

  private mutating func approve(_ id: TaskID, by person: String, _ fact: Fact) {
    let (shown, edits) = (shownValues(of: id), proposalEdits.count)
    parts.taskLedger.update(id) { ($0.confirmedBy, $0.approvedValues, $0.knownEdits) = (person, shown, edits) }
    parts.owner.addRechecks(of: lastingDiscoveries())
    parts.owner.apply(fact)
  }

  private mutating func retireAttempts(of id: TaskID) {
    parts.attemptLedger.retire(parts.taskLedger.tasks[id]?.attempts ?? [])
  }

  private mutating func noteRemainders(of id: TaskID, endingAs outcome: TaskOutcome) {
    let causes = Remainder.causes(of: id, endingAs: outcome, in: self)
    if !causes.isEmpty { parts.taskLedger.update(id) { $0.changeLog.leave(causes) } }
  }

  /// A further attempt starts with the present values, so the earlier ones keep theirs.
  private mutating func closeChanges(of id: TaskID) {
    guard let task = tasks[id], task.isTouched || task.changeLog.pinned != nil, let step = index.step(id.step)
    else { return }
    let hasChange = task.isTouched || step.canBeUndone && !step.changesHost
    let records = hasChange ? ChangeRecorder(step, in: self).records(of: task) : []
    // A rollback makes a temporary change again with the values that it had.
    var earlier = reinstated.contains(id) ? task.changeLog.pinned : nil
    for output in step.outputs { earlier?.values[output.name] = nil }
    parts.taskLedger.update(id) {
      $0.changeLog.close(records)
      $0.changeLog.pinned = earlier
    }
  }

  /// The outputs of a place are about to change, although later steps may have acted on them.
  private mutating func pinChanges(after place: Instance) {
    pin(
      ChangeRecorder.unpinned(in: self) {
        index.part(of: $0.step) { $0.keepsRecords } == true && index.follows($0.instance, place)
      })
  }

  /// A task that runs again replaces its outputs, and so does another host of an `on any` step.
  private mutating func pinChanges(before name: String, of id: TaskID, becomes value: Value) {
    let slot = slot(of: name, by: id)
    guard outputs[slot] != value, tasks[id]?.outcome == nil else { return }
    let isShared = outputs[slot] != nil && slot.host == nil && id.host != nil
    let others = isShared ? tasks(inBatch: id.batch).filter { $0.instance == id.instance && $0 != id } : []
    pin(ChangeRecorder.keeping([name], of: others, in: self))
    if tasks[id]?.endOrder != nil || !others.isEmpty { pinChanges(after: id.instance) }
  }

  private mutating func pin(_ records: [(TaskID, ChangeRecord)]) {
    for (id, record) in records { parts.taskLedger.update(id) { $0.changeLog.pinned = record } }
  }

  /// Restarts the `for` period of a host's checks: they were not polled while the connection was down.
  private mutating func breakHolding(on host: Target) {
    for (id, task) in tasks where site(of: id) == host && !holding(task).isEmpty {
      parts.taskLedger.update(id) { $0.lastPoll = nil }
    }
  }

  /// Prepares the state for a new owner, which repeats read-only checks and status requests.
  private mutating func takeOver(at now: Timestamp) {
    if outcome != nil {
      parts.taskLedger.reopenFailures(excluded: excludedTasks)
      parts.scopeLedger.reopenFailures()
    }
    if case .stop? = ending { parts.taskLedger.reopenLifts() }
    let running = parts.taskLedger.takeOver(in: index, attempts, at: now)
    parts.attemptLedger.followAgain(running)
    askAgain()
  }

  private mutating func askAgain() {
    let outputs = secretWriters.filter { slot, writer in
      index.secretFlow.contains(writer.step, slot.name) && !owner.heldOutputs.contains(slot)
        && slot == self.slot(of: slot.name, by: writer)
    }
    parts.owner.askAgain(checks: checksToRepeat, outputs: outputs)
    parts.owner.addRechecks(of: lastingDiscoveries())
  }

  private mutating func adjust(_ adjustments: [Adjustment], at time: Timestamp) {
    let before: RunState? = adjustments.contains(where: \.mayLeaveRemainder) ? self : nil
    for adjustment in adjustments { adjust(adjustment, at: time) }
    if let before { parts.corrections.noteItems(in: before) }
  }

  mutating func adjust(_ adjustment: Adjustment, at time: Timestamp) {
    switch adjustment {
    case .tasks(let change, let ids): adjust(ids, change, at: time)
    case .places(.forget, let places): parts.scopeLedger.forget(decisions: places)
    case .places(.forgetRollback, let places): parts.scopeLedger.forget(rollbacks: places)
    case .places(.forgetGroup, let groups): parts.scopeLedger.forget(groups: groups)
    case .batches(let loop, let batches): parts.scopeLedger.append(batches: batches, to: loop)
    case .waive(let steps): parts.hostLedger.waive(steps)
    case .places(.keep, _), .remainder, .foreignFiles, .edited: break
    }
    parts.corrections.apply(adjustment)
  }

  private mutating func adjust(_ ids: [TaskID], _ change: Adjustment.OfTasks, at time: Timestamp) {
    switch change {
    case .reopen:
      for id in ids { parts.taskLedger.reopen(id, in: index) }
      forgetGroups(foundBy: Set(ids.map(\.step)))
    case .drop: drop(ids)
    case .clearOutputs:
      pinChanges(afterOutputsOf: ids)
      for slot in ids.flatMap(slots(writtenBy:)) { parts.outputLedger.forget(slot) }
    case .remove: parts.taskLedger.remove(Set(ids))
    case .abandon: for id in ids { parts.taskLedger.end(id, .abandoned, isCancelled: false, at: time) }
    case .join:
      for id in ids {
        parts.scopeLedger.add(id.target, to: id.instance, at: time)
        parts.taskLedger.add(id.instance, hosts: [id.target])
      }
    case .voidAnswer: for id in ids { parts.taskLedger.update(id) { $0.confirmedBy = nil } }
    case .remake: for id in ids { parts.taskLedger.update(id) { $0.reopen() } }
    case .keep: parts.corrections.noteOvertaken(ids.filter { tasks[$0]?.phase == .inFlight })
    case .repeatLater, .recheck, .rewrite, .mix: break
    }
  }

  /// Forgets the tasks and their outputs. Readers outside a batch then see the latest of the values that are left.
  private mutating func drop(_ ids: [TaskID]) {
    pinChanges(afterOutputsOf: ids)
    let (dropped, steps) = (Set(ids), Set(ids.map(\.step)))
    let others = tasks { steps.contains($0.id.step) && !dropped.contains($0.id) }.sorted { $0.endOrder ?? .max < $1.endOrder ?? .max }
    for task in ids.compactMap({ tasks[$0] }) {
      let site = site(of: task.id)
      parts.corrections.forget(task, at: site)
    }
    let (lost, kept) = (Set(ids.flatMap(slots(writtenBy:))), others.flatMap { slots(writtenBy: $0.id) })
    parts.outputLedger.forget(lost, keeping: kept)
    parts.taskLedger.remove(dropped)
    parts.scopeLedger.forget(files: files.keys.filter { steps.contains($0.step) && !isBound($0) })
    parts.hostLedger.unpin(steps.subtracting(tasks.keys.map(\.step)))
    parts.owner.forgetDrift(of: dropped)
    parts.owner.dropRechecks(of: owner.toRecheck.filter(dropped.contains))
    forgetGroups(foundBy: steps)
  }

  /// The changes that stay keep what they have read of these tasks.
  private mutating func pinChanges(afterOutputsOf ids: [TaskID]) {
    let writers = Stretch(from: ids.filter { index.step($0.step)?.outputs.isEmpty == false }.map(\.instance), in: index)
    for place in writers.starts { pinChanges(after: place) }
  }

  private mutating func forgetGroups(foundBy steps: Set<StepPath>) {
    parts.scopeLedger.forget(groups: foundGroups.keys.filter { !isStillFound($0.path, plan, steps) })
  }

  private mutating func rediscover(_ slot: OutputSlot, as value: Value?) {
    let before = self
    parts.outputLedger.rediscover(slot, as: value)
    forgetGroups(foundBy: [slot.step])
    for (id, task) in before.tasks {
      guard let step = index.step(id.step), !step.isLastingDiscovery else { continue }
      if task.phase != .toCome || task.isTouched, task.earlierOutputs[slot] == nil {
        parts.taskLedger.update(id) { $0.earlierOutputs[slot] = before.outputs[slot] }
      }
      // An answer is void if the question now reads differently.
      if task.outcome == nil, let question = step.question,
        text(question, for: id, environment: step.environment)
          != before.text(question, for: id, environment: step.environment)
      {
        parts.taskLedger.update(id) { $0.confirmedBy = nil }
      }
    }
  }

  /// An adoption may start a skipped step late. Actions that have already used its defaults keep them, for their
  /// checks and rollbacks.
  private mutating func loseOutputs(of id: TaskID) {
    for slot in outputsLost(with: id) {
      parts.outputLedger.lose(slot)
      let fallback = index.step(id.step)?.outputs.first { $0.name == slot.name }?.defaultValue
      for (later, task) in tasks
      where (task.isTouched || task.phase == .inFlight) && task.earlierOutputs[slot] == nil
        && index.follows(later.instance, id.instance)
      {
        parts.taskLedger.update(later) { $0.earlierOutputs[slot] = fallback }
      }
    }
  }

  /// The state with the outputs and the batch that the task's action saw; nil if neither has changed.
  package func asSeen(by id: TaskID) -> RunState? {
    let earlier = tasks[id]?.earlierOutputs ?? [:]
    let ordinal = hasLostHosts && !id.batch.isEmpty ? lastAction(of: id)?.id.ordinal : nil
    let hosts = ordinal.flatMap { parts.hostLedger.asOf(attempt: $0) }
    if earlier.isEmpty, hosts == nil { return nil }
    var state = with(outputs: earlier)
    if let hosts { state.parts.hostLedger = hosts }
    state.parts.taskLedger.update(id) { $0.earlierOutputs = [:] }
    return state
  }

  /// The state from which this pass of the task's rollback takes its values.
  package func asSeen(by id: TaskID, in pass: UndoPlan.Pass?) -> RunState {
    var state = asSeen(by: id) ?? self
    if let record = pass?.record { state.parts.undoing = record }
    return state
  }

  /// The state with the values that a temporary change first had, if a rollback is making it again and they have changed.
  package func asSeen(byReinstated id: TaskID) -> RunState? {
    guard reinstated.contains(id) else { return nil }
    let record = undoing == nil ? tasks[id]?.changeLog.pinned : nil
    // Made without a host that was left behind, it would replace the drain that keeps that host out.
    let first = hostsDrainedTogether(by: id) == nil ? nil : tasks[id]?.attempts.first?.ordinal
    let hosts = first.flatMap { parts.hostLedger.asOf(attempt: $0) }
    if record == nil, hosts == nil { return nil }
    var state = self
    if let record { state.parts.undoing = record }
    if let hosts { state.parts.hostLedger = hosts }
    return state
  }

  /// The state with the values that the task's last action got, from which that action's outputs are read.
  package func asSeen(byLastActionOf id: TaskID) -> RunState {
    var state = self
    if let record = ChangeRecord.all(of: id, in: self).last { state.parts.undoing = record }
    return state
  }

  func with(outputs values: [OutputSlot: Value]) -> RunState {
    var state = self
    for (slot, value) in values { state.parts.outputLedger.set(slot, to: value) }
    state.forgetGroups(foundBy: Set(values.keys.map(\.step)))
    return state
  }

  /// Ends whatever is underway on the host. The scheduler abandons the tasks that have yet to start, since a
  /// repeated discovery may still move them elsewhere.
  private mutating func abandon(_ host: String, by person: String, at time: Timestamp) {
    parts.hostLedger.abandon(host, by: person, watermark: watermark)
    parts.owner.leaveBehind(host)
    for id in lastingDiscoveries(includingGone: true)
    where id.host == host || index.step(id.step)?.isOnAnyHost == true && Participation(of: id.target, in: self).isLeftBehind {
      guard StandIn(for: id, in: self).candidates.isEmpty else { continue }
      for output in index.step(id.step)?.outputs ?? [] where output.isLasting == true {
        rediscover(slot(of: output.name, by: id), as: nil)
      }
    }
    for (id, task) in tasks where involves(id, host) {
      // Its rollback goes on where the change was made.
      if index.undoneOnFailure.contains(id.step), !isLeftBehind(id) { continue }
      for key in task.attempts where inFlight.contains(key) {
        parts.attemptLedger.abandon(key, .unreachable)
      }
      if task.isBeingUndone || task.isUndoneBadly {
        parts.taskLedger.skipRollback(id, by: person)
      }
      switch task.phase {
      case .toCome, .ended: break
      case .inFlight, .polling, .inDoubt:
        guard index.step(id.step)?.changesHost ?? true else { fallthrough }
        parts.taskLedger.update(id) { $0.isTouched = true }
        // A default is for an action that did not run.
        for output in index.step(id.step)?.outputs ?? [] where !task.outputsSet.contains(output.name) {
          parts.outputLedger.lose(slot(of: output.name, by: id))
        }
        parts.taskLedger.end(id, .abandoned, isCancelled: false, at: time)
      case .pausing: parts.taskLedger.update(id) { $0.phase = .toCome }
      }
    }
    parts.scopeLedger.reopenRollbacks()
    askAgain()
  }

  /// The state with the new plan, before any `Reconciliation`.
  func switched(to adoption: Adoption) -> RunState {
    var state = self
    state.switchPlan(to: adoption)
    return state
  }

  /// Switches to the new plan. The existing state is matched to it by name.
  private mutating func switchPlan(to adoption: Adoption) {
    let before = self
    parts.proposalLedger.adopt(adoption, after: plan, binding)
    let new = StepRenaming(names: adoption.renamed)
    if let inventory = adoption.inventory { parts.description?.inventory = inventory }
    parts.description?.provenance = adoption.provenance
    (parts.plan, parts.binding, parts.index) = (adoption.plan, adoption.binding, PlanIndex(adoption.plan))
    parts.hostIndex = HostIndex(binding, locks: plan.locks)
    if !new.names.isEmpty { rename(new) }
    // An answer names its check by position.
    for task in before.unfinishedTasks {
      guard case .polling = task.phase,
        before.index.step(task.id.step)?.checks.map(\.text) != index.step(new(task.id).step)?.checks.map(\.text)
      else { continue }
      parts.taskLedger.update(new(task.id)) { $0.lastAnswers.removeAll { $0.stage == .check } }
    }
    parts.removedSteps = (removedSteps + before.index.steps).filter {
      index.step($0.path) == nil && adoption.renamed[$0.path] == nil
    }
    let edit = AdoptedEdit(from: before, to: self, renaming: new)
    parts.hostLedger.adopted(
      removing: edit.removedHosts, readdressed: edit.readdressedHosts, by: adoption.by,
      watermark: watermark)
    parts.hostLedger.remember(edit.removedRows)
    parts.scopeLedger.forget(files: files.keys.filter { adoption.opened.contains($0.step) })
    for id in adoption.rerun { parts.taskLedger.reopen(id, in: index) }
  }

  private mutating func rename(_ new: StepRenaming) {
    parts.originalNames = Dictionary(new.names.map { ($1, originalName(of: $0)) }) { $1 }
      .merging(originalNames.filter { new.names[$0.key] == nil }) { name, _ in name }
    parts.hostLedger.rename(new)
    parts.taskLedger.rename(new)
    parts.attemptLedger.rename(new)
    parts.scopeLedger.rename(new)
    parts.outputLedger.rename(new)
    parts.owner.rename(new)
    parts.corrections.rename(new)
  }
}

/// All but the plan, the binding and what is computed from them.
extension RunState: Packable {
  mutating func move(with packer: inout Packer) {
    packer.copy(&parts.removedSteps)
    packer.copy(&parts.originalNames)
    packer.copy(&parts.description)
    packer.copy(&parts.notes)
    packer.copy(&parts.owner)
    packer.copy(&parts.timeline)
    packer.copy(&parts.lifecycle)
    packer.copy(&parts.hostLedger)
    packer.copy(&parts.lockLedger)
    packer.copy(&parts.proposalLedger)
    packer.copy(&parts.corrections)
    packer.moveWhole(&parts.scopeLedger)
    packer.moveWhole(&parts.taskLedger)
    packer.moveWhole(&parts.attemptLedger)
    packer.moveWhole(&parts.outputLedger)
  }
}

/// Read access to the parts and the ledgers, which document these properties.
extension RunState {
  // `_read` lends these out; a getter would copy them.
  package var plan: Plan { _read { yield storage.parts.plan } }
  package var binding: Binding { _read { yield storage.parts.binding } }
  package var index: PlanIndex { _read { yield storage.parts.index } }
  var hostIndex: HostIndex { _read { yield storage.parts.hostIndex } }
  package var description: RunDescription? { _read { yield storage.parts.description } }
  package var notes: [Annotation] { storage.parts.notes }
  package var owner: Owner { _read { yield storage.parts.owner } }
  var cache: ScheduleCache {
    _read { yield storage.parts.cache }
    _modify { yield &parts.cache }
  }

  var undoing: ChangeRecord? { _read { yield storage.parts.undoing } }
  package var removedSteps: [Step] { storage.parts.removedSteps }
  package var originalNames: [StepPath: StepPath] { storage.parts.originalNames }

  package var startedAt: Timestamp? { storage.parts.timeline.startedAt }
  package var endedAt: Timestamp? { storage.parts.timeline.endedAt }
  package var lastEventAt: Timestamp? { storage.parts.timeline.lastEventAt }
  package var idle: Int { storage.parts.timeline.idle }
  package var workPeriods: [ClosedRange<Timestamp>] { storage.parts.timeline.workPeriods }

  package var outcome: RunOutcome? { storage.parts.lifecycle.outcome }
  package var ending: RunEnding? { storage.parts.lifecycle.ending }
  package var hadEnded: Bool { storage.parts.lifecycle.hadEnded }
  package var cancelledBy: String? { storage.parts.lifecycle.cancelledBy }
  package var closedBy: String? { storage.parts.lifecycle.closedBy }
  package var isTriedAgain: Bool { storage.parts.lifecycle.isTriedAgain }
  package var isWithStandbys: Bool { storage.parts.lifecycle.isWithStandbys }
  /// The state in which the run continues, or can be rolled back, if that is not this one.
  package var copiedTo: String? {
    if case .copied(let place)? = owner.stopReason { place } else { storage.parts.lifecycle.copiedTo }
  }
  package var laterRunsConsent: LaterRunsConsent { storage.parts.lifecycle.laterRunsConsent }
  package var deferral: Deferral { storage.parts.lifecycle.deferral }
  var allowsShortLists: Bool { storage.parts.lifecycle.allowsShortLists }
  package var isStoppedByOperator: Bool { storage.parts.lifecycle.isStoppedByOperator }
  package var calendarOverrides: Set<Safeguard> { storage.parts.lifecycle.calendarOverrides }
  var wasClosed: Bool { storage.parts.lifecycle.wasClosed }
  package var isNoReturnOverridden: Bool { storage.parts.lifecycle.isNoReturnOverridden }

  package var hosts: [Target: HostState] { storage.parts.hostLedger.hosts }
  package var abandonedHosts: [String: String] { storage.parts.hostLedger.abandoned }
  func wasLeftBehind(_ host: String, beforeAttempt ordinal: Int) -> Bool {
    (storage.parts.hostLedger.asOf(attempt: ordinal)?.abandoned ?? abandonedHosts)[host] != nil
  }
  var removedRows: [GroupID: Set<Host>] { storage.parts.hostLedger.removedRows }
  var waivedSteps: Set<MissedStep> { storage.parts.hostLedger.waivedSteps }
  package var pinnedSites: [StepPath: Target] { storage.parts.hostLedger.sites }
  var removedBy: [String: String] { storage.parts.hostLedger.removed }
  package var formerMembers: Dictionary<String, String>.Keys { storage.parts.hostLedger.removed.keys }

  package var proposalEdits: [ProposalEdit] { storage.parts.proposalLedger.edits }
  var hasActedUnwatched: Bool { storage.parts.proposalLedger.wasUnwatched }
  package var proposedFiles: [String: String] { storage.parts.proposalLedger.files }
  var mayHaveBuiltFiles: Bool { storage.parts.proposalLedger.mayHaveBuilt }
  package var localActions: Int { storage.parts.proposalLedger.localActions }
  package var isPreviewed: Bool { storage.parts.proposalLedger.isPreviewed }

  package var corrections: CorrectionLedger { _read { yield storage.parts.corrections } }

  package var lockNames: [String] { storage.parts.lockLedger.names }
  package var unreleasedHosts: Set<String> { storage.parts.lockLedger.unreleasedHosts }
  package var keptLocks: [String: String] { storage.parts.lockLedger.keptLocks }

  package var steps: [Instance: StepState] { storage.parts.scopeLedger.steps }
  package var enteredScopes: Set<Instance> { storage.parts.scopeLedger.enteredScopes }
  package var leftOutScopes: Set<Instance> { storage.parts.scopeLedger.leftOutScopes }
  package var rollbacks: [Instance: RollbackState] { storage.parts.scopeLedger.rollbacks }
  package var iterations: [Instance: [Iteration]] { storage.parts.scopeLedger.iterations }
  package var foundGroups: [Instance: [String]] { storage.parts.scopeLedger.foundGroups }
  package var files: [FileSlot: FileDigest] { storage.parts.scopeLedger.files }

  package var tasks: StateTable<TaskState> { storage.parts.taskLedger.tasks }
  package var unfinishedTasks: [TaskState] { storage.parts.taskLedger.unfinished.compactMap { tasks[$0] } }
  var openWork: Dictionary<OpenWork, Int>.Keys { storage.parts.taskLedger.openWork.keys }
  func tasks(inBatch batch: [Int]) -> [TaskID] { storage.parts.taskLedger.tasks(inBatch: batch) }
  package var doubts: [(task: TaskID, doubt: Doubt)] { storage.parts.taskLedger.doubts }
  package var lifted: Set<TaskID> { storage.parts.taskLedger.lifted }
  package var reinstated: Set<TaskID> { storage.parts.taskLedger.reinstated }
  package var previouslyExcluded: Set<TaskID> { storage.parts.taskLedger.previouslyExcluded }

  package var attempts: StateTable<AttemptState> { storage.parts.attemptLedger.attempts }
  package var inFlight: Set<AttemptKey> { storage.parts.attemptLedger.inFlight }
  package var secretSalt: Int? { storage.parts.attemptLedger.secretSalt }

  package var outputs: [OutputSlot: Value] { storage.parts.outputLedger.values }
  package var secretWriters: [OutputSlot: TaskID] { storage.parts.outputLedger.secretWriters }
  var unknownOutputs: Set<OutputSlot> { storage.parts.outputLedger.unknown }
  package var changedDiscoveries: Set<StepPath> { storage.parts.outputLedger.changedDiscoveries }

  package func applies(after id: TaskID) -> [TaskID] {
    storage.parts.taskLedger.applies(after: id, in: index)
  }
}
