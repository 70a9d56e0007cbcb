/// Decides whether a run that is about to work collides with another run. There are two rules.
///
/// 1. A runbook does not work on a host where another of its runs is at work, or may still have an action running.
/// 2. A run does not pass a temporary change that a stopped run with the same name or lock has left in place.
///
/// The decision is pure. The caller reads the other runs, asks the hosts that `sitesToAsk` names, and passes their
/// answers to `collision`. Here the first run was killed during `migrate`:
///
///     reprise run deploy                  # refused while the host says that `migrate` is running
///     reprise run deploy --limit web-2    # starts, unless the first run has left a host drained
package struct CollisionRule: Sendable {
  private let run: RunState
  private let reach: HostSet
  /// Where a temporary change is in the way. Before its first change, a run also minds the hosts outside its limit:
  /// draining a second host while the first is still out is what `rolling` is meant to prevent.
  private let fleet: HostSet

  /// Nil for a run that can't collide, because it only reads or is being cancelled.
  ///
  /// - Parameter state: the run with the opening events of the owner that is about to work.
  package init?(for state: RunState) {
    run = state.corrected
    let targets: Set<Target> = run.targetsToChange
    if targets.isEmpty { return nil }
    let outside: [Host] = run.hasTouchedHosts ? [] : run.binding.outside ?? []
    reach = HostSet(targets, of: run)
    fleet = HostSet(targets.union(outside.map { Target.host($0.name) }), of: run)
  }

  /// The machines on which an action that would be in the way may be running.
  package func sitesToAsk(about other: Leftovers) -> Set<Target> {
    other.isAtWork ? [] : Set(actions(of: other).compactMap { other.run.site(ofAttempt: $0.id) })
  }

  /// - Parameter isRunning: for each site that has answered, whether the other run still has a process there.
  package func collision(with other: Leftovers, isRunning: [Target: Bool]) -> Collision? {
    func found(_ cause: Collision.Cause, _ tasks: [TaskID]) -> Collision? {
      let sorted: [TaskID] = tasks.withoutRepeats.sorted { $0.description < $1.description }
      return tasks.isEmpty ? nil : Collision(cause: cause, other: other.run, tasks: sorted)
    }
    if other.isAtWork {
      let isInTheWay: Bool =
        mindsOverlap(with: other.run)
        && other.run.targetsToChange.union(other.actions.map(\.task.target))
          .contains { reach.contains($0, of: other.run) }
      return isInTheWay ? Collision(cause: .atWork, other: other.run, tasks: []) : nil
    }
    let attempts: [AttemptState] = actions(of: other)
    func tasks(where answer: Bool?) -> [TaskID] {
      attempts.filter { attempt in
        let said: Bool? = other.run.site(ofAttempt: attempt.id).flatMap { isRunning[$0] }
        // Its claim is in another directory than the one that has answered, such as another account's.
        let isElsewhere: Bool = other.run.tasks[attempt.task]?.openDoubt == .directoryReplaced
        return (said == false && isElsewhere ? nil : said) == answer
      }.map(\.task)
    }
    // Whoever has closed a run, or finished it without a host, has decided not to wait for that host.
    let isOver: Bool = other.run.outcome?.isFinal == true
    return found(.runningAction, tasks(where: true))
      ?? found(.silentHost, isOver ? [] : tasks(where: nil))
      ?? found(.temporaryChange, temporaryChanges(of: other))
  }

  private func actions(of other: Leftovers) -> [AttemptState] {
    guard mindsOverlap(with: other.run) else { return [] }
    return other.actions.filter { reach.contains($0.task.target, of: other.run) }
  }

  private func temporaryChanges(of other: Leftovers) -> [TaskID] {
    guard !isExcludedByLock(of: other.run), !hasDecided(about: other.run),
      // A one-off command is how people mend a stopped run.
      run.binding.command == nil
    else { return [] }
    // A lock is the author's word that these runs conflict, whatever hosts they name.
    if !Set(run.lockNames).isDisjoint(with: other.run.lockNamesOfPlan + other.run.lockNames) {
      return other.temporaryChanges
    }
    guard
      isSameRunbook(as: other.run)
        || !Set(run.declaredLockNames).isDisjoint(with: other.run.declaredLockNames)
    else { return [] }
    return other.temporaryChanges.filter { fleet.contains($0.target, of: other.run) }
  }

  private func mindsOverlap(with other: RunState) -> Bool {
    isSameRunbook(as: other) && !run.laterRunsConsent.mayOverlap && !isExcludedByLock(of: other)
  }

  /// Two `exec` runs are the same runbook if they have the same command.
  private func isSameRunbook(as other: RunState) -> Bool {
    run.identity.name == other.identity.name
      && run.binding.command?.code == other.binding.command?.code
  }

  /// The other run still holds a lock that this one takes, so the journal refuses this one by itself.
  private func isExcludedByLock(of other: RunState) -> Bool {
    if case .lockHeld? = other.owner.stopReason { return false }
    return other.outcome == nil && other.closedBy == nil
      && !Set(run.lockNames).isDisjoint(with: other.lockNames)
  }

  /// An override holds for the command that has it. For later commands, it covers the runs that have not moved since.
  private func hasDecided(about other: RunState) -> Bool {
    if run.owner.overrides.contains(.temporaryChange) { return true }
    guard let last = other.lastEventAt else { return false }
    if let decided = run.laterRunsConsent.toPass, last < decided { return true }
    // Earlier releases let a run pass without a decision. Two such runs must not refuse each other.
    return !run.laterRunsConsent.mayOverlap && !other.laterRunsConsent.mayOverlap
      && run.temporaryChanges.contains { run.tasks[$0]?.startedAt.map { $0 > last } == true }
  }
}

extension RunState {
  /// The targets that the run's present owner may change, going forward or back.
  fileprivate var targetsToChange: Set<Target> {
    if cancelledBy != nil { return [] }
    var targets: Set<Target> = []
    if rollbacks[Instance("")] != nil, !isRollbackHalted {
      targets = Set(tasks(where: mayHaveChangedHost).map(\.id.target.subject))
    } else {
      let omitted = Set(binding.omitted ?? [])
      let changes: [Step] = index.steps.filter {
        ($0.changesHost || $0.isUndoneAtEnd == true) && !omitted.contains($0.path)
      }
      for group in Set(changes.map(\.group)) {
        targets.formUnion(group.map { pool(of: $0).map(Target.host) } ?? [Target.local])
      }
    }
    let gone = Set(namesLeftBehind)
    return targets.filter { target in
      target.name.map { !gone.contains($0) && owner.only?.contains($0) != false } ?? true
    }
  }
}
