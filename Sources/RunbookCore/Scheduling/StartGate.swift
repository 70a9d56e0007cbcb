/// Decides whether new attempts may start in a pass and, if not, why.
struct StartGate {
  /// Something outside the plan keeps all attempts from starting: a lock, drift, a lost host or a person.
  /// Statements that could otherwise start count as idle, not failed.
  private(set) var isBarred: Bool = false
  /// `isBarred`, or a task is in doubt.
  private(set) var isHeld: Bool = false
  /// Hosts that were given up but that a rollback needs now.
  private var missingHosts: Set<Target> = []

  init() {}

  init(_ state: RunState) {
    isBarred =
      state.cancelledBy != nil || state.owner.denied != nil
      || !state.owner.refusedLocks.isEmpty || !state.hostsToLock.isEmpty
      || !state.awaitedRechecks.isEmpty
      || state.owner.isHeldByDrift || state.corrections.awaitsAdoption
      || !blockingHosts(in: state).isEmpty
    isHeld = isBarred || !state.doubts.isEmpty
  }

  mutating func bar() { (isBarred, isHeld) = (true, true) }

  mutating func rollbackNeeds(_ host: Target) { missingHosts.insert(host) }

  /// Why nothing may start, if a person has to intervene.
  func barrier(in state: RunState) -> StopReason? {
    if let (host, holder) = state.owner.refusedLocks.min(by: { $0.key < $1.key }) {
      return .lockHeld(host: host, holder: holder)
    }
    if state.corrections.awaitsAdoption { return .rewound }
    let givenUp = blockingHosts(in: state)
    if !givenUp.isEmpty {
      return .hostUnreachable(givenUp.sorted())
    }
    if state.owner.isHeldByDrift { return .drifted }
    return state.owner.denied == nil ? nil : .denied
  }

  /// The given-up hosts that the run still needs. A task that may fail without its host does not count.
  func blockingHosts(in state: RunState) -> Set<Target> {
    let givenUp = Set(
      state.owner.giveUpCauses.keys.filter { Participation(of: $0, in: state).isGivenUp }
    )
    .filter { host in
      host.name.map {
        state.owner.only?.contains($0) != false || state.binding.delegates?.contains($0) == true
      } ?? true
    }
    if givenUp.isEmpty { return [] }
    var needed = Set(state.hostsToLock.map(Target.host))
      .union(state.awaitedRechecks.map { state.site(of: StandIn(for: $0, in: state).task) })
      .union(missingHosts)
    for work in state.openWork {
      let id = TaskID(work.step, on: work.target)
      let site = state.site(of: id)
      if givenUp.contains(site), work.isRollback || !state.goesOn(without: id) {
        needed.insert(site)
      }
    }
    // A rollback that is underway needs every host that it has to undo something on.
    if state.rollbacks.values.contains(.underway) {
      needed.formUnion(state.tasks.keys.map(state.site(of:)))
    }
    return givenUp.intersection(needed)
  }
}

/// Hosts that were given up. Under `on failure continue` the run continues without them. The run never waits
/// for a distrusted host: its tasks fail, and the runbook's failure policy applies.
extension RunState {
  /// The rechecks that the run must wait for. Omits given-up hosts that the run can continue without.
  var awaitedRechecks: Set<TaskID> {
    possibleRechecks.filter { id in
      if case .lost = Participation(of: StandIn(for: id, in: self).task, for: .recheck, in: self) {
        false
      } else {
        true
      }
    }
  }

  /// A recheck under a lifted change waits until that is made again.
  var possibleRechecks: Set<TaskID> {
    lifted.isEmpty
      ? owner.toRecheck
      : owner.toRecheck.filter { !lifted.contains($0) && liftedChanges(around: $0).isEmpty }
  }

  func isDistrusted(_ host: Target) -> Bool { owner.giveUpCauses[host] == .distrusted }

  /// Whether losing the host fails the task instead of stopping the run: the host is distrusted, or the step
  /// or an enclosing scope says `on failure continue`.
  package func goesOn(without id: TaskID) -> Bool {
    if isDistrusted(site(of: id)) { return true }
    if index.step(id.step)?.onFailure == .continue { return true }
    var node = index.node(of: id.step)
    while let position = node {
      if index[position].continuesOnFailure { return true }
      node = index[position].parent
    }
    return false
  }
}
