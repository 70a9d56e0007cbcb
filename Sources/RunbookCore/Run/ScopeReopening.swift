/// What a resume resets to run a rolled back scope forward again. In a loop, that tries one item or batch again. Past a
/// point of no return, it is the only way to finish the run.
struct ScopeReopening {
  /// The rollbacks that no longer apply.
  let rollbacks: Set<Instance>
  /// The tasks that run again: those that failed or were undone, and later read-only steps and
  /// questions. A change that is still in place is never repeated.
  private(set) var tasks: [TaskID] = []
  /// The steps and blocks whose conditions, hosts and iterations are decided again.
  private(set) var decisions: Set<Instance> = []
  /// The steps that keep their hosts, because a change of theirs is still in place.
  private var standing: Set<Instance> = []

  init(_ scope: Instance, in state: RunState) {
    let index = state.index
    // Under `on failure continue` the run may since have crossed later points; they prevent no retry.
    let barrier = state.crossedPoints { index.encloses(scope, $0) }
    func isReset(_ place: Instance) -> Bool {
      index.encloses(scope, place) && state.isBeyond(barrier, place)
    }
    let dropped = state.rollbacks.filter { place, rollback in
      isReset(place)
        || index.encloses(scope, place) && rollback != .succeeded
          && !state.crossedPoints { index.encloses(place, $0) || index.follows($0, place) }.isEmpty
    }
    rollbacks = Set(dropped.keys)
    let remaining = Set(state.rollbacks.keys).subtracting(rollbacks)
    var changed: Set<Instance> = []
    for (id, task) in state.tasks where index.encloses(scope, id.instance) {
      let ancestry = index.ancestry(of: id.instance)
      guard let step = index.step(id.step), remaining.isDisjoint(with: ancestry) else { continue }
      let isUndone = task.isUndoneWell && task.rollbackSkippedBy == nil
      let isInPlace = task.isTouched && step.changesHost && !isUndone
      if isInPlace { changed.formUnion(ancestry) }
      let runsAgain = isReset(id.instance) ? !isInPlace : isUndone && step.isUndoneAtEnd != true
      // A task that has not ended runs again in any case, and must not count as undone then.
      if runsAgain || task.hasFailed || task.outcome == nil && task.isUndoneWell {
        tasks.append(id)
      }
    }
    decisions = state.enteredScopes.union(state.leftOutScopes).union(state.steps.keys)
      .union(state.iterations.keys).filter(isReset).subtracting(changed)
    standing = changed.filter(isReset)
  }

  /// The hosts that a correction has given to those steps during the rollback, when no host could join them.
  func newcomers(in state: RunState) -> Adjustment {
    let joining: [TaskID] = (state.proposalEdits.isEmpty ? [] : standing.inFixedOrder).flatMap {
      place -> [TaskID] in
      guard let known = state.steps[place], let step = state.index.step(place.path),
        let group = step.group, step.isOnAnyHost != true, state.selectors(of: group).isEmpty
      else { return [] }
      let hosts: [String] = state.members(of: group, at: place).filter { host in
        state.selects(host, for: place) != false
          && !Participation(of: host, in: group, state).isGone
      }
      return state.targets(for: hosts.map(Target.host), at: place).filter {
        !known.hosts.contains($0)
      }
      .map { TaskID(place.path, on: $0, batch: place.batch) }
    }
    return .tasks(.join, joining)
  }

  func adjustments(in state: RunState) -> [Adjustment] {
    let reset: [TaskID] = tasks.filter { decisions.contains($0.instance) }
    return remainders(in: state) + [
      .tasks(.clearOutputs, reset), .places(.forgetRollback, rollbacks.inFixedOrder),
      .places(.forget, decisions.inFixedOrder), .tasks(.reopen, tasks),
      // A question must not be open before the run has reached it again.
      .tasks(.remove, reset.filter { state.tasks[$0]?.attempts.isEmpty == true }),
    ]
  }

  /// The failed actions whose rollback was skipped, if the changes before them are made again. Those then meet what the
  /// action has left, as a backup meets half a migration, so the run must still name it after a successful retry.
  private func remainders(in state: RunState) -> [Adjustment] {
    let again: [TaskState] = tasks.compactMap { state.tasks[$0] }
    let undone: Set<Instance> = Set(
      again.filter { $0.isTouched && $0.rollbackSkippedBy == nil && $0.isUndoneWell }
        .map(\.id.instance))
    return again.compactMap { task in
      guard let person = task.rollbackSkippedBy, task.isTouched,
        undone.contains(where: { state.index.follows(task.id.instance, $0) })
      else { return nil }
      return .remainder([task.id], reason: "\(person) skipped its rollback")
    }
  }
}

extension RunState {
  /// The rolled back scopes of an ended run that a resume runs forward again, outermost first.
  package var scopesToReopen: [Instance] {
    guard outcome?.isFinal == false, !rollbacks.isEmpty, corrections.rewind == nil else {
      return []
    }
    let isPastNoReturn = !barrier().isEmpty
    var scopes: Set<Instance> = []
    for (scope, rollback) in rollbacks
    where rollback == .halted || rollback == .succeeded && outcome == .failed {
      let ancestry = index.ancestry(of: scope)
      let isBlocked = ancestry.contains {
        rollbacks[$0] == .underway || rollbacks[$0] == .failed || isSuperseded($0)
      }
      if isBlocked || scope.batch.isEmpty && !isPastNoReturn { continue }
      // If all alternatives have failed, start again with the first.
      let isExhausted =
        rollback == .succeeded && index.node(named: scope.path).map(index.isAlternative) == true
      scopes.insert(isExhausted ? ancestry[ancestry.count - 2] : scope)
    }
    func rank(_ scope: Instance) -> [Int] { [index.node(named: scope.path) ?? 0] + scope.batch }
    return scopes.sorted { rank($0).lexicographicallyPrecedes(rank($1)) }
  }

  /// Whether a rolled back scope that no alternative has replaced still keeps a host out of later steps. The scheduler
  /// passes over such a scope once an adoption has dropped its steps, but only a resume that reopens it ends the outage.
  var hasRetryLeft: Bool {
    rollbacks.keys.contains { !index.ancestry(of: $0).contains(where: isSuperseded) }
      && !excludedTasks.isEmpty
  }

  /// The tasks that a resume runs again because it reopens a scope around them.
  var retriedWithTheirScopes: [TaskID] {
    scopesToReopen.flatMap { ScopeReopening($0, in: self).tasks }.filter {
      tasks[$0]?.isUndoneWell == false
    }
  }

  /// Whether the scope is an alternative and a later one has started.
  func isSuperseded(_ scope: Instance) -> Bool {
    guard let node = index.node(named: scope.path), index.isAlternative(node),
      let parent = index[node].parent
    else { return false }
    return index[parent].children.contains { $0 > node && hasBegun($0, batch: scope.batch) }
  }

  /// The state with the edit that a rewind is for.
  package var corrected: RunState {
    assuming(corrections.pendingAdoption.map { [.adopted($0)] } ?? [])
  }
}
