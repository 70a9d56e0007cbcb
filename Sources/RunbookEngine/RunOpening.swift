import RunbookCore

/// The first events of a process that takes a run over: of a new run, or of a resumed one.
package struct RunOpening: Sendable {
  /// The state with the events applied.
  package var state: RunState
  /// To be committed before anything else; the driver does it in its first turn.
  package var facts: [Fact]
  /// Failed tasks that are tried again: the operator is told their names.
  package var reopened: [TaskID] = []
  /// Failed tasks that the operator has finished by hand. Only their checks run.
  package var rechecked: [TaskID] = []
  /// Steps that the operator approved but that the run has not reached yet.
  package var notAsked: [StepPath] = []
  package var earlierRenderings: EarlierRenderings = EarlierRenderings()

  /// Who takes the run over, and when.
  package struct Opener: Sendable {
    package var process: Int
    /// The owner's epoch, from the journal.
    package var epoch: Int
    package var `operator`: String
    /// The name recorded with answers to `confirm`.
    package var person: String
    package var now: Timestamp
    /// The process was started by `reprise standby`, not by a person.
    package var isStandby: Bool

    package init(
      process: Int, epoch: Int, operator: String, person: String? = nil, now: Timestamp,
      isStandby: Bool = false
    ) {
      self.isStandby = isStandby
      self.person = person ?? `operator`
      self.process = process
      self.epoch = epoch
      self.operator = `operator`
      self.now = now
    }
  }

  /// Starts a new run, or queues it for a standby.
  ///
  /// - Parameter previewed: the checksums of the local files that the run's preview has shown.
  /// - Parameter due: when a queued run is to start, if not at once.
  package init(
    beginning description: RunDescription, plan: Plan, binding: Binding, isQueued: Bool = false, due: Timestamp? = nil,
    overrides: Set<Safeguard> = [], previewed: [String: String] = [:], by opener: Opener
  ) {
    self.init(
      beginning: description, in: RunState(plan: plan, binding: binding), isQueued: isQueued, due: due,
      overrides: overrides, previewed: previewed, by: opener)
  }

  /// - Parameter state: a state to which no event has been applied.
  package init(
    beginning description: RunDescription, in state: RunState, isQueued: Bool = false, due: Timestamp? = nil,
    overrides: Set<Safeguard> = [], previewed: [String: String] = [:], by opener: Opener
  ) {
    self.state = state
    facts = []
    record(.runStarted(description), opener)
    takeOver(opener)
    override(overrides, opener)
    if !previewed.isEmpty { record(.filesRead(previewed, .preview), opener) }
    if !isQueued { takeLocks(opener) }
    if isQueued { record(.ownerLeft(due.map(StopReason.deferred) ?? .queued), opener) }
  }

  /// Resumes a run. `state` is the fold over its journal.
  ///
  /// - Throws: if the run can't be resumed with these options. Nothing is changed then.
  package init(
    resuming state: RunState, _ resumeOptions: ResumeOptions, by opener: Opener
  ) throws(ResumeProblem) {
    self.state = state
    facts = []
    switch state.outcome {
    case .succeeded?: throw .isDone
    case .rolledBack?: throw .isRolledBack
    case .closed?: throw .isClosed
    case .failed? where state.isDeadEnd && resumeOptions.review == nil && resumeOptions.correction == nil: throw .isDeadEnd
    case .failed?, .cancelled?, .rollbackFailed?, nil: break
    }
    if resumeOptions.correction?.isSettled == false || resumeOptions.review?.isSettled == false { throw .cannotAdopt }
    if let (name, steps) = resumeOptions.unclear { throw .noOneQuestion(name, steps: steps) }
    if let seen = resumeOptions.seen, let step = resumeOptions.approved.first,
      state.mark(of: Instance(step)) != seen
    {
      throw .questionChanged(step)
    }
    let (settled, ended) = try decisions(resumeOptions)
    let failures = resumeOptions.correction?.failures ?? []
    let skipped = try skippedRollbacks(resumeOptions.skippedRollbacks, or: failures)
    // A run that was interrupted while failing first finishes failing; nothing is retried yet.
    var triesAgain = state.outcome != nil || state.isTriedAgain
    // A standby keeps the previous owner's `--limit`.
    takeOver(
      opener, only: resumeOptions.only ?? (opener.isStandby ? state.owner.only?.sorted() : nil))
    if let mark = resumeOptions.editPassedOver { record(.originalKept(mark: mark, by: opener.operator), opener) }
    if state.corrections.awaitsAdoption, let pending = state.corrections.pendingAdoption { adopt(pending, opener) }
    for event in state.abandoning(resumeOptions.without, by: opener.operator) { record(event, opener) }
    for id in skipped where !failures.contains(id) { record(.rollbackSkipped(id, by: opener.operator), opener) }
    for scope in state.scopesToReopen { record(.scopeReopened(scope), opener) }
    let outdated = (resumeOptions.correction?.outdated ?? [])
      + (ended.rerun.isEmpty ? [] : Stretch(after: Set(ended.rerun.map(\.instance)), in: state).starts)
    let files = resumeOptions.correction.flatMap { $0.rewind == nil ? $0.offer.changedFiles.map(\.path) : nil } ?? []
    if let keeping = resumeOptions.review?.keeping ?? ended.keeping, !keeping.adjustments.isEmpty {
      record(Fact(time: opener.now, event: keeping.event, adjustments: keeping.adjustments))
    }
    if !outdated.isEmpty { record(.resultsKept(from: outdated, files: files.withoutRepeats), opener) }
    // An operator who corrects a failing run wants the failed tasks retried.
    if correct(resumeOptions, opener), state.inFlight.isEmpty { triesAgain = true }
    let renamed = StepRenaming(names: self.state.corrections.pendingAdoption == nil ? resumeOptions.adoption?.adoption.renamed ?? [:] : [:])
    for id in ended.rerun.withoutRepeats.map({ renamed($0) })
    where self.state.tasks[id]?.hasSucceeded == true && !self.state.isUndone(id) {
      record(.taskReopened(id, by: opener.operator), opener)
    }
    for id in (ended.restarted.map { renamed($0) } + (resumeOptions.review?.actingAgain ?? [])).withoutRepeats
    where self.state.tasks.contains(id) && !skipped.contains(id) {
      record(.doubtSettled(id, .rerun, by: .person(opener.operator)), opener)
    }
    let checked = Set(ended.accepted.map { renamed($0) })
    for id in checked.intersection(self.state.reinstated).sorted(by: { $0.description < $1.description }) {
      record(.checksRetried(id, by: opener.operator), opener)
    }
    // An interrupted cancel is completed first, without retrying anything.
    let isCancelling = self.state.cancelledBy != nil
    let failed = self.state.reopenable.filter {
      !isCancelling
        && (triesAgain || checked.contains($0) || self.state.tasks[$0]?.wasCancelled ?? false || Participation(of: $0, in: self.state).isGone)
    }
    takeLocks(opener)
    for (name, decision) in settled where !skipped.contains(name) {
      let id = renamed(name)
      // Its host was left behind, or the adopted runbook has dropped it.
      let isDropped = self.state.tasks[id].map { $0.outcome == .abandoned && !$0.isBeingUndone } ?? false
      if isDropped || self.state.isLeftBehind(id) { continue }
      // The host did not answer, so the action may still be running. Request its status before any rerun.
      if decision == .rerun, let task = self.state.tasks[id],
        task.undo == .inFlight || task.undo == .none && task.phase == .inFlight
      {
        continue
      }
      record(.doubtSettled(id, decision, by: .person(opener.operator)), opener)
    }
    // Before the failures are reopened: they tell what the operator has seen.
    if resumeOptions.overrides.contains(.missedStep),
      case let steps = HostlessSteps(state).shown(leaving: resumeOptions.without), !steps.isEmpty
    {
      record(.stepsWaived(steps.map { renamed(TaskID($0)).step }, by: opener.operator), opener)
    }
    override(resumeOptions.overrides, opener)
    var looks: Set<TaskID> = failed.isEmpty ? [] : Set(self.state.looksAtLaggingHosts)
    for id in failed where self.state.tasks[id]?.hasFailed ?? false {
      looks.formUnion(self.state.looks(after: id))
      let retry: Event = checked.contains(id) ? .checksRetried(id, by: opener.operator) : .taskReopened(id, by: opener.operator)
      record(self.state.isBeyondRetry(id) ? .taskEnded(id, .abandoned) : retry, opener)
      if checked.contains(id) { rechecked.append(id) } else { reopened.append(id) }
    }
    for id in looks.sorted(by: { $0.description < $1.description }) {
      record(.taskReopened(id, by: opener.operator), opener)
    }
    for instance in self.state.leftOut(after: reopened + rechecked) {
      record(.conditionReopened(instance), opener)
    }
    // Approval may come in advance, while the checks before the `confirm` are still pending.
    for task in self.state.tasks.values
    where resumeOptions.approved.contains(task.id.step) && self.state.isUnanswered(task)
      && self.state.index.step(task.id.step)?.askedValue == nil
      && !self.state.isTooLate(toAnswer: task.id, at: opener.now)
    {
      // The adoption has changed the question that the operator approved.
      if state.tasks[task.id] != nil, !self.state.asksTheSame(task.id, as: task.id, in: state) { continue }
      record(.confirmed(task.id, by: opener.person), opener)
    }
    let answered = Set(self.state.tasks.values.filter { $0.confirmedBy != nil }.map(\.id.step))
    notAsked = resumeOptions.approved.filter { !answered.contains($0) }
  }

  /// Notes that the run goes on although these files were corrected after it had uploaded them.
  package mutating func keep(_ files: [UploadedFile]) {
    let ids = files.flatMap(\.tasks).filter { !state.corrections.outdatedTasks.contains($0) }
    guard !ids.isEmpty, state.rollbacks[Instance("")] == nil, let time = facts.last?.time else { return }
    record(state.deciding(.resultsKept(from: Stretch(from: ids.map(\.instance), in: state.index).starts), at: time))
  }

  /// Starts the rewind, or adopts the edit. Returns false if there is neither.
  private mutating func correct(_ resumeOptions: ResumeOptions, _ opener: Opener) -> Bool {
    if let correction = resumeOptions.correction, let rewind = correction.rewind {
      if let repair = correction.repair { adopt(repair, opener) }
      record(.rewindStarted(rewind), opener)
      for id in correction.failures { decide(aboutFailed: id, resumeOptions, opener) }
      // With nothing to undo or wait for, one owner can do it all.
      guard let plan = correction.offer.rewinding?.plan, plan.undone.isEmpty, state.reinstated.isEmpty,
        plan.stretch.tasks(in: state).allSatisfy({ $0.outcome != nil || $0.phase == .toCome })
      else { return true }
      record(.rewindEnded, opener)
      if let adoption = rewind.adoption { adopt(adoption, opener) }
      return true
    }
    guard let review = resumeOptions.review, !review.difference.isEmpty else { return false }
    adopt(review.adoption, opener)
    for id in review.rechecked { record(.roundBegun(id, .outputs), opener) }
    return true
  }

  /// The rewind would stop to ask about this rollback. The command that starts it can answer in advance.
  private mutating func decide(aboutFailed id: TaskID, _ resumeOptions: ResumeOptions, _ opener: Opener) {
    let isSkipped = !resumeOptions.skippedRollbacks.meaning([id], in: state).isEmpty
    guard isSkipped || !resumeOptions.rerun.meaning([id], in: state).isEmpty else { return }
    record(.doubtRaised(id, .actionUnfinished), opener)
    record(
      isSkipped ? .rollbackSkipped(id, by: opener.operator) : .doubtSettled(id, .rerun, by: .person(opener.operator)), opener)
  }

  private mutating func adopt(_ adoption: Adoption, _ opener: Opener) {
    for event in state.events(adopting: adoption) { record(event, opener) }
  }

  private mutating func takeOver(_ opener: Opener, only: [String]? = nil) {
    record(
      .ownerTook(
        epoch: opener.epoch, process: opener.process, operator: opener.operator, only: only,
        isStandby: opener.isStandby), opener
    )
  }

  private mutating func override(_ safeguards: Set<Safeguard>, _ opener: Opener) {
    for safeguard in Safeguard.allCases.filter(safeguards.contains) {
      record(.overridden(safeguard, by: opener.operator), opener)
    }
  }

  private mutating func takeLocks(_ opener: Opener) {
    let names = state.lockNamesOfPlan
    if !names.isEmpty { record(.locksTaken(names), opener) }
  }

  mutating func record(_ event: Event, _ opener: Opener) { record(state.deciding(event, at: opener.now)) }

  package mutating func record(_ fact: Fact) {
    state.apply(fact)
    facts.append(fact)
  }

  /// Matches `--skip-rollback` to the rollbacks that are stuck. Each name must select a single step.
  private func skippedRollbacks(_ names: [TaskName], or others: [TaskID]) throws(ResumeProblem) -> [TaskID] {
    if names.isEmpty { return [] }
    let skippable = (state.skippableRollbacks + others).withoutRepeats
    var chosen: Set<TaskID> = []
    for name in names {
      let named = name.fitting(skippable)
      guard Set(named.map(\.step)).count == 1 else { throw .cannotSkip(name, skippable: skippable) }
      chosen.formUnion(named)
    }
    return skippable.filter(chosen.contains)
  }

  /// Matches `--accept` and `--rerun` to the tasks in doubt, or else to those that have ended.
  private func decisions(
    _ resumeOptions: ResumeOptions
  ) throws(ResumeProblem) -> ([(TaskID, DoubtDecision)], EndedTaskWishes) {
    let doubts = state.unsettled
    let used = resumeOptions.correction?.used ?? resumeOptions.review?.used ?? []
    var others: [DoubtDecision: [TaskName]] = [:]
    var wishes: [TaskID: [(name: TaskName, decision: DoubtDecision)]] = [:]
    for (names, decision) in [
      (resumeOptions.accepted, DoubtDecision.accept), (resumeOptions.rerun, .rerun),
    ] {
      for name in names {
        let named = name.fitting(doubts)
        let steps = Set(named.map(\.step))
        if steps.count > 1 { throw .ambiguous(name, steps: steps.sorted()) }
        // Every resume repeats a lasting discovery anyway.
        let isRepeated = decision == .rerun && !name.fitting(state.lastingDiscoveries()).isEmpty
        if named.isEmpty, !isRepeated, !used.contains(name) { others[decision, default: []].append(name) }
        for id in named { wishes[id, default: []].append((name, decision)) }
      }
    }
    var result: [(TaskID, DoubtDecision)] = []
    for id in doubts {
      // `--accept STEP --rerun STEP@HOST`: the argument that names the host wins.
      let all = wishes[id] ?? []
      let precise = all.filter { $0.name.host != nil }
      let decisions = Set((precise.isEmpty ? all : precise).map(\.decision))
      if decisions.count > 1 { throw .contradiction(id) }
      if let decision = decisions.first { result.append((id, decision)) }
    }
    return (result, try EndedTaskWishes(rerun: others[.rerun] ?? [], accepted: others[.accept] ?? [], resumeOptions, in: state))
  }
}

/// The options of `reprise resume`.
package struct ResumeOptions: Sendable {
  package var rerun: [TaskName] = []
  /// The operator has agreed that `rerun` names changes that are finished.
  package var mayRepeatChanges: Bool = true
  package var accepted: [TaskName] = []
  package var skippedRollbacks: [TaskName] = []
  package var approved: [StepPath] = []
  /// A name to approve that matches no `confirm` step, or several.
  package var unclear: (name: String, steps: [StepPath])?
  package var overrides: Set<Safeguard> = []
  /// `--limit`: nothing starts on other hosts.
  package var only: [String]?
  /// The hosts to leave behind.
  package var without: [String] = []
  /// The mark of the approved question as the operator saw it.
  package var seen: String?
  /// The mark of an edit that the operator has chosen to do without.
  package var editPassedOver: String?
  /// The edited runbook to adopt, keeping what is finished.
  package var review: AdoptionReview?
  package var correction: CorrectionReview? {
    didSet { review = correction?.rewind == nil ? correction?.adoption : nil }
  }

  fileprivate var adoption: AdoptionReview? { review ?? correction?.adoption }

  package init() {}
}

extension ResumeOptions {
  /// For the owner that goes on after a rewind. The operator's one command covers both.
  package init(afterRewindOf state: RunState) {
    self.init()
    only = state.owner.only?.sorted()
    overrides = state.owner.overrides.intersection(Safeguard.ofOneCommand)
  }
}

/// Why a run cannot be resumed as asked.
package enum ResumeProblem: Error, Hashable, Sendable {
  case isDone
  case isRolledBack
  case isClosed
  case noSuchDoubt(TaskName, doubts: [TaskID])
  /// Several steps have that name. The engine refuses rather than decide for the wrong one.
  case ambiguous(TaskName, steps: [StepPath])
  /// `--skip-rollback` names no step whose rollback is stuck, or several.
  case cannotSkip(TaskName, skippable: [TaskID])
  /// Both `--rerun` and `--accept` name the task.
  case contradiction(TaskID)
  /// The failed part was rolled back, and nothing after it may start.
  case isDeadEnd
  /// The name matches no `confirm` step, or several.
  case noOneQuestion(String, steps: [StepPath])
  /// This person is not allowed to answer the step.
  case mayNotAnswer(StepPath)
  /// The step's question is not the one that the operator saw.
  case questionChanged(StepPath)
  /// The skipped place has a guard, and its condition reads an output of the step to rerun.
  case bypassesGuard(String, rerun: StepPath)
  /// A `for` loop that has made changes has its list from the step to rerun.
  case outdatesLoop(rerun: StepPath)
  /// `--rerun` names these finished changes, and needs `--yes`, or `--seen` with this mark.
  case repeatsChanges([TaskID], mark: String)
  /// The review of the edited runbook says why.
  case cannotAdopt
}

/// Taking a run over to end it or to record an answer, rather than to continue it.
extension RunOpening {
  /// Records the answer to a `confirm` of a run without an owner. The next owner acts on it.
  ///
  /// - Parameter next: how to leave the run after a yes to its last open question.
  /// - Parameter editPassedOver: the mark of an edit that the approver has chosen to do without.
  /// - Throws: if the step is not waiting for an answer, or its question no longer has the `mark`. Nothing is
  ///   changed then.
  package init(
    answering question: Instance, mark: String? = nil, isApproved: Bool, comment: String? = nil,
    then next: StopReason? = nil, editPassedOver: String? = nil, in state: RunState, by opener: Opener
  ) throws(NotAskedProblem) {
    let asked = state.questions(of: question).filter { !state.isTooLate(toAnswer: $0, at: opener.now) }
    if state.outcome != nil || asked.isEmpty { throw NotAskedProblem() }
    if state.hasChanged(question, since: mark) { throw NotAskedProblem() }
    self.state = state
    facts = []
    takeOver(opener, only: state.owner.only?.sorted())
    if let editPassedOver { record(.originalKept(mark: editPassedOver, by: opener.person), opener) }
    for id in asked {
      let event =
        isApproved
        ? state.reply(to: id, with: comment, by: opener.person)
        : .denied(id, by: opener.person, comment: comment)
      guard let event else { throw NotAskedProblem() }
      record(event, opener)
    }
    let isAsking = !self.state.questions.isEmpty && next != .detached
    let next = next ?? (state.isWithStandbys ? StopReason.queued : .detached)
    record(.ownerLeft(isApproved ? isAsking ? .waitingForPerson : next : .denied), opener)
  }

  /// Stops a run that has no owner, so that no answer makes it go on by itself.
  package init(stopping state: RunState, by opener: Opener) throws(EndedProblem) {
    if let outcome = state.outcome { throw EndedProblem(outcome: outcome) }
    self.state = state
    facts = []
    takeOver(opener, only: state.owner.only?.sorted())
    record(.stopRequested(by: opener.person), opener)
    record(.ownerLeft(.detached), opener)
  }

  /// Cancels a run: attempts in flight are terminated, and nothing new starts.
  ///
  /// - Throws: if the run has ended. Nothing is changed then.
  package init(cancelling state: RunState, by opener: Opener) throws(EndedProblem) {
    if let outcome = state.outcome { throw EndedProblem(outcome: outcome) }
    self.state = state
    facts = []
    takeOver(opener)
    record(.cancelRequested(by: opener.operator), opener)
  }

  /// Closes a run permanently: attempts in flight are terminated, and its locks on hosts are released.
  ///
  /// - Throws: if the run already has a final outcome. Nothing is changed then.
  package init(closing state: RunState, by opener: Opener) throws(EndedProblem) {
    if let outcome = state.outcome, outcome.isFinal { throw EndedProblem(outcome: outcome) }
    self.state = state
    facts = []
    takeOver(opener)
    record(.closeRequested(by: opener.operator), opener)
  }

  /// Rolls back a whole run, whatever its outcome, even a successful one.
  ///
  /// The rollback first waits for attempts in flight. A rollback that had already started continues.
  ///
  /// - Throws: if the run is already rolled back. Nothing is changed then.
  package init(
    rollingBack state: RunState, override: NoReturnOverride? = nil, without: [String] = [],
    overrides: Set<Safeguard> = [], by opener: Opener
  ) throws(EndedProblem) {
    if state.rollbacks[Instance("")] == .succeeded || state.outcome == .rolledBack {
      throw EndedProblem(outcome: .rolledBack)
    }
    self.state = state
    facts = []
    takeOver(opener)
    takeLocks(opener)
    if self.state.rollbacks[Instance("")] != .underway {
      record(.rollbackStarted(Instance("")), opener)
    }
    for event in state.abandoning(without, by: opener.operator) { record(event, opener) }
    self.override(overrides, opener)
    guard let override, !self.state.barrier().isEmpty else { return }
    let file: String? = if case .file(let path) = override { path } else { nil }
    record(.noReturnOverridden(by: opener.operator, file: file), opener)
  }
}

/// The step does not wait for a person.
package struct NotAskedProblem: Error, Hashable, Sendable {}

/// The run has already ended, with an outcome that makes the request pointless.
package struct EndedProblem: Error, Hashable, Sendable {
  package var outcome: RunOutcome
}
