/// Queries about the changes with `rollback at end or failure`. `Lifting` undoes them, and makes them again.
extension RunState {
  /// Those that are or may be in effect, also because their rollback has failed or is unfinished.
  package var standingFailSafeChanges: [TaskID] {
    if index.undoneOnFailure.isEmpty { return [] }
    return temporaryChanges.filter { index.undoneOnFailure.contains($0.step) && !isLeftBehind($0) }
  }

  /// A denial was recorded while no process drove the run, so it takes a cancel to undo those changes.
  package var needsCancelAfterDenial: Bool {
    owner.stopReason == .denied && ending == nil
      && standingFailSafeChanges.contains { !rollbackLacksReason($0) }
  }

  /// Those that the run has undone early, and that a resume makes again.
  package var liftedChanges: [TaskID] {
    lifted.filter { id in
      tasks[id].map { $0.isUndoneWell && $0.rollbackSkippedBy == nil } == true && !isUndone(id)
        && !Participation(of: id, in: self).isGone
    }.sorted { $0.description < $1.description }
  }

  /// The steps with an action or a rollback that may still be running.
  package var placesAtWork: Set<Instance> {
    let acting: [TaskID] = inFlight.compactMap { attempts[$0] }.filter {
      $0.attempt.purpose == .rollback || index.step($0.task.step)?.changesHost != false
    }.map(\.task)
    let unknown: [TaskID] = doubts.filter(\.doubt.mayBeRunning).map(\.task) + survivors.map(\.task)
    return Set((acting + unknown).filter { !isLeftBehind($0) }.map(\.instance))
  }

  /// Whether one of these steps needs the change.
  package func isNeeded(_ change: TaskID, by places: Set<Instance>) -> Bool {
    places.contains { index.isMade($0, inside: change.instance) }
  }

  /// Whether a cancel lets the attempt run. Only closing the run ends one that an earlier owner has started.
  package func outlastsCancel(_ key: AttemptKey) -> Bool {
    guard let attempt = attempts[key], attempt.attempt.purpose == .rollback else { return false }
    return index.undoneOnFailure.contains(attempt.task.step)
      && (closedBy == nil || key.hasSuffix(".\(owner.epoch)"))
  }

  /// The lifted changes that have to be made again before the task goes on.
  func liftedChanges(around id: TaskID) -> [TaskID] {
    if lifted.isEmpty { return [] }
    return temporaryChanges(around: id, isUndoing: true).filter {
      lifted.contains($0) && tasks[$0]?.rollbackSkippedBy == nil
        && !Participation(of: $0, in: self).isGone
    }
  }

  func hasFailedTask(in node: Int, _ scope: Instance) -> Bool {
    tasks(in: node, scope).contains { tasks[$0]?.hasFailed == true }
  }

  /// Whether this owner has undone the change, and its block still has the failure that called for that.
  func isLiftedForStandingFailure(_ change: TaskID) -> Bool {
    guard let key = tasks[change]?.attempts.last, key.hasSuffix(".\(owner.epoch)"),
      attempts[key]?.attempt.purpose == .rollback, let block = block(undoing: change)
    else { return false }
    return index.goesOn(afterFailureOf: block.parent)
      && hasFailedTask(in: block.parent, block.scope)
  }

  /// The block at whose end the change is undone.
  private func block(undoing change: TaskID) -> (child: Int, parent: Int, scope: Instance)? {
    index.node(of: change.step).flatMap { node in
      surroundings(of: node, batch: change.batch).first {
        index[$0.parent].undoneAtEnd.contains(change.step)
      }
    }
  }

  /// Whether the change's block has gone on after a failure, and has left work under the change to a resume.
  mutating func awaitsRetry(under change: TaskID) -> Bool {
    guard !outages().isEmpty, let block = block(undoing: change),
      isUnfinished(block.scope, on: nil)
    else { return false }
    if isUnfinished(block.scope, on: change.host) { return true }
    // It also serves the hosts that have no such change of their own.
    let served: Set<String> = Set(steps[change.instance]?.hosts.compactMap(\.name) ?? [])
    return !outage(in: block.scope).hosts.isSubset(of: served)
  }
}

extension PlanIndex {
  /// Whether other work may start after the block, or one iteration of the loop, has failed and was not rolled back.
  func goesOn(afterFailureOf block: Int) -> Bool {
    for id in sequence(first: block, next: { self[$0].parent }) {
      if self[id].rollsBack || isAlternative(id) { return false }
      switch self[id].kind {
      case .loop(let loop) where loop.width != nil || loop.onFailure == .continue: return true
      case .sequence(.continue, _, _) where id != block: return true
      default: continue
      }
    }
    return false
  }
}
