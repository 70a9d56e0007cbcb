/// Walks the plan against a run's state, and decides which events follow and which effects
/// should be underway.
///
/// Pure: the same state and time give the same decisions.
package enum Scheduler {
  /// Advances `state` by everything that follows from it at `now`.
  ///
  /// - Parameters:
  ///   - waits: false for a forecast, which takes the first answer of every check.
  ///   - isPausing: the owner is leaving, since nobody is there to answer a question. Nothing more starts.
  ///   - allowedChanges: only these steps may start an action; nil allows all.
  package static func advance(
    _ state: inout RunState, at now: Timestamp, waits: Bool = true, isPausing: Bool = false,
    allowedChanges: Set<Instance>? = nil
  ) -> Decisions {
    guard state.outcome == nil, state.description != nil else {
      return .nothing
    }
    // Moved, not copied: with a second reference the first event of a turn would copy every task.
    var pass = SchedulingPass(state: consume state, now: now)
    (pass.waits, pass.isPausing) = (waits, isPausing)
    pass.allowedChanges = allowedChanges
    // Each pass either records something or is the last; every event closes something that was
    // open, so the passes are bounded by what the plan holds.
    repeat {
      let before = pass.facts.count
      pass.restart()
      walk(&pass)
      if pass.facts.count == before { break }
    } while pass.state.outcome == nil
    let decisions = decisions(of: pass)
    state = pass.state
    return decisions
  }

  private static func walk(_ pass: inout SchedulingPass) {
    let unreachable = DispensableHosts(pass.state)
    for host in unreachable.toLeaveBehind { pass.record(.leavingBehind(dispensable: host)) }
    for host in unreachable.toDial { pass.request(.connect(.host(host))) }
    for host in pass.state.hostsToLock where pass.isUp(.host(host)) { pass.request(.lock(host)) }
    if !pass.state.owner.refusedLocks.isEmpty { _ = releasesLocks(&pass) }
    if let ending = pass.state.ending { return complete(ending, &pass) }
    for id in pass.state.dueRechecks { pass.request(.recheck(id), for: StandIn(for: id, in: pass.state).task) }
    pass.gate = StartGate(pass.state)
    if pass.isPausing { pass.gate.bar() }
    var progress = advanceRunbook(&pass)
    if progress != .active, followsStragglers(&pass) { progress = .active }
    if pass.awaitsBuiltFiles() { return }
    if pass.state.closedBy != nil {
      // Closing does not wait for attempts on hosts that were given up.
      let isOver = pass.state.inFlight.allSatisfy { key in
        pass.state.attempts[key].map { Participation(of: pass.state.site(of: $0.task), in: pass.state).isGivenUp } ?? true
      }
      if isOver { finish(.closed, &pass) }
      return
    }
    let isUndone = pass.state.rollbacks[Instance("")] == .succeeded
    if pass.state.cancelledBy != nil, pass.state.inFlight.isEmpty, progress != .ended, !isUndone {
      finish(.cancelled, &pass)
      return
    }
    switch progress {
    case .ended:
      guard pass.state.awaitedRechecks.isEmpty else { break }
      finish(pass.state.hasRetryLeft ? .failed : .succeeded, &pass)
    case .failed where pass.state.corrections.rewind != nil: finish(.rollbackFailed, &pass)
    case .failed:
      switch pass.state.rollbacks[Instance("")] {
      case .succeeded?: finish(.rolledBack, &pass)
      case .failed?: finish(.rollbackFailed, &pass)
      case .halted?: finish(pass.state.wasClosed ? .closed : .failed, &pass)
      case .underway?, nil: finish(.failed, &pass)
      }
    case .active, .idle:
      if let setback = setback(pass), Lifting.begins(.stop(setback), &pass) { break }
      prepareToStop(&pass)
    }
  }

  private static func prepareToStop(_ pass: inout SchedulingPass) {
    if FreshOutputs.isStopping(pass), !FreshOutputs.areRead(&pass) { return }
    let barrier: StopReason? = pass.isPausing ? .waitingForPerson : pass.gate.barrier(in: pass.state)
    guard pass.effects.isEmpty || pass.isPausing, pass.state.yieldsLocks(at: barrier) else { return }
    if releasesLocks(&pass) { pass.record(.locksTaken([])) }
  }

  /// The reason for which the run is about to stop, if something has gone wrong. A pause is no setback.
  private static func setback(_ pass: SchedulingPass) -> StopReason? {
    guard !pass.state.index.undoneOnFailure.isEmpty, pass.isSettled, !pass.isPausing else { return nil }
    return stopReason(pass.state, pass.effects, barrier: pass.gate.barrier(in: pass.state)).flatMap { $0.isSetback ? $0 : nil }
  }

  /// Undoes the changes with `or failure`, and then ends the run or lets it stop.
  private static func complete(_ ending: RunEnding, _ pass: inout SchedulingPass) {
    pass.gate = StartGate(pass.state)
    guard Lifting.finishes(&pass) else { return }
    switch ending {
    case .outcome(let outcome):
      // A rollback that is in doubt, or whose host is lost, stops the run instead.
      let isOpen: Bool = pass.state.standingFailSafeChanges.contains { pass.state.tasks[$0]?.isBeingUndone == true }
      if !isOpen || outcome == .closed || outcome == .cancelled && pass.state.inFlight.isEmpty { return finish(outcome, &pass) }
    case .stop(.hostUnreachable(let hosts)): for host in hosts { pass.gate.rollbackNeeds(host) }
    case .stop: break
    }
    prepareToStop(&pass)
  }

  /// Nothing goes forward during a rewind, or under the runbook that it is about to replace.
  private static func advanceRunbook(_ pass: inout SchedulingPass) -> Advancement {
    if let stretch = pass.state.corrections.stretch(in: pass.state.index) {
      return RollbackScheduler.rewind(stretch, &pass)
    }
    if pass.state.corrections.awaitsAdoption { return .idle }
    var blocks = BlockScheduler()
    return blocks.run(pass.state.index.root, batch: [], mayStart: true, goesOn: false, &pass)
  }

  /// Follows started tasks that the walk did not reach, because something before them failed or is asked again.
  /// Returns true while there are any: a run does not end or stop with an action unaccounted for.
  private static func followsStragglers(_ pass: inout SchedulingPass) -> Bool {
    var isActive = false
    let started = pass.state.unfinishedTasks.filter { $0.phase != .toCome && $0.undo == .none }
    for id in started.map(\.id).sorted(by: { $0.description < $1.description })
    where !pass.state.isUndone(id) && !pass.state.reinstated.contains(id) {
      guard let step = pass.state.index.step(id.step), step.question == nil else { continue }
      if pass.state.tasks[id]?.phase != .inFlight, !pass.state.liftedChanges(around: id).isEmpty {
        // The walk goes on with it once these are made again, which a doubt would prevent.
        if !pass.gate.isBarred, pass.state.isRerunByItself(id) { pass.record(.doubtSettled(id, .rerun, by: .runbook)) }
        continue
      }
      if TaskScheduler(step).run(id, mayStart: false, &pass) == .active { isActive = true }
    }
    for id in pass.state.lifted.filter({ pass.state.tasks[$0]?.isBeingUndone == true }).sorted(by: { $0.description < $1.description })
    where Participation(of: id, for: .followUp, in: pass.state) != .deferred {
      if TaskRollback.advance(id, &pass) == .active { isActive = true }
    }
    // A cancel waits for a `rollback at end` that is running, even if a correction has reopened a step before it.
    for key in pass.state.inFlight where pass.state.cancelledBy != nil {
      guard let id = pass.state.attempts[key]?.task, pass.state.tasks[id]?.undo == .inFlight,
        pass.state.tasks[id]?.attempts.last == key, !Participation(of: id, for: .followUp, in: pass.state).isGone
      else { continue }
      pass.request(.follow(key), for: id)
      isActive = true
    }
    return isActive
  }

  /// Records the final event, but only after the locks on the hosts are released. A crash in between leaves
  /// an open run that takes its locks again, never an ended run that still holds one.
  private static func finish(_ outcome: RunOutcome, _ pass: inout SchedulingPass) {
    if outcome != .succeeded, Lifting.begins(.outcome(outcome), &pass) { return }
    let isStated: Bool = outcome == .closed || outcome == .succeeded && FreshOutputs.areReplaced(in: pass.state)
    guard isStated || FreshOutputs.areRead(&pass), releasesLocks(&pass) else { return }
    let isRejected: Bool = outcome == .succeeded && !isStated && FreshOutputs.failsVerdict(&pass)
    pass.record(.runEnded(isRejected ? .failed : outcome, without: pass.state.namesLeftBehind))
  }

  /// Requests the release of all host locks; returns true once none is held. Waits for locking in progress
  /// first: a release that overtook it would leave the lock behind.
  private static func releasesLocks(_ pass: inout SchedulingPass) -> Bool {
    guard pass.state.hostsToLock.map(Target.host).allSatisfy({ Participation(of: $0, in: pass.state).isGivenUp }) else { return false }
    let hosts = pass.state.unreleasedHosts.filter { !Participation(of: .host($0), in: pass.state).isGivenUp }
    for host in hosts where pass.isUp(.host(host)) { pass.request(.unlock(host)) }
    return hosts.isEmpty
  }

  private static func decisions(of pass: SchedulingPass) -> Decisions {
    var decisions = Decisions(facts: pass.facts, effects: [], isBarred: pass.gate.isBarred)
    guard pass.state.outcome == nil else { return decisions }
    decisions.effects = pass.effects
    decisions.heldChange = pass.heldChange
    decisions.barrier = pass.gate.barrier(in: pass.state)
    decisions.stop = stopReason(pass.state, pass.effects, barrier: decisions.barrier)
    return decisions
  }

  private static func stopReason(_ state: RunState, _ effects: Set<Effect>, barrier: StopReason?)
    -> StopReason?
  {
    let asks = effects.filter {
      if case .ask = $0 { return true }
      return false
    }
    guard effects.count == asks.count else { return nil }
    if case .lockHeld? = barrier { return barrier }
    if barrier == .rewound { return barrier }
    // If drift is all that keeps `if interrupted rerun` from settling the doubts, report the drift instead.
    if state.doubts.contains(where: { barrier != .drifted || !state.isRerunByItself($0.task) }) {
      return .inDoubt
    }
    return barrier ?? (state.owner.only == nil || !asks.isEmpty ? .waitingForPerson : .detached)
  }
}
