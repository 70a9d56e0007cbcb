/// Whether a host takes part in a run's work, and if not, why.
///
/// Several reasons may hold at once, and which of them count depends on the `Work`. If an adoption removes db2 from
/// the group after `drain`, `upgrade` does not start there, but `drain` is still undone:
///
///     step drain on db { run `drain` rollback `undrain` }
///     step upgrade on db { run `upgrade` rollback `downgrade` }
package enum Participation: Hashable, Sendable {
  case takesPart
  /// The run continues without the host: `--without`, or `dispensable`.
  case leftBehind(by: String)
  /// An adoption has taken the host out of the step's group.
  case removed
  /// All hosts of a batch around the task are left behind or removed. Its steps were meant for them, wherever they run.
  case deserted
  /// An `on any` step or a repeated discovery has chosen other hosts.
  case notChosen
  /// An earlier failure under `on failure continue` keeps the host from the rest of that scope.
  case excluded
  /// `resume --limit` leaves the host to a later resume.
  case deferred
  /// The owner has given the host up. If the run needs it, it stops.
  case unreachable
  /// The owner has given the host up, and the run goes on: the task fails for this reason.
  case lost(reason: String)

  /// What a task's host is wanted for.
  package enum Work: Sendable {
    /// A forward attempt.
    case start
    /// Following what has started, and undoing it.
    case followUp
    /// Reading a `lasting` check or output again, which no `--limit` defers.
    case recheck
    /// Counting the task's outcome as its step's.
    case result
  }

  /// The host gets no further steps, under this owner or any other.
  package var isGone: Bool {
    switch self {
    case .leftBehind, .removed, .deserted: true
    case .takesPart, .notChosen, .excluded, .deferred, .unreachable, .lost: false
    }
  }

  /// The owner does not dial the host again.
  package var isGivenUp: Bool {
    switch self {
    case .leftBehind, .unreachable, .lost: true
    case .takesPart, .removed, .deserted, .notChosen, .excluded, .deferred: false
    }
  }

  /// The owner does not even try the host.
  package var isLeftOut: Bool {
    switch self {
    case .leftBehind, .removed, .deserted, .notChosen, .excluded, .deferred: true
    case .takesPart, .unreachable, .lost: false
    }
  }

  package var isLeftBehind: Bool {
    if case .leftBehind = self { true } else { false }
  }
}

/// Each initializer is a list of reasons, of which the first that holds is the answer.
extension Participation {
  package init(of id: TaskID, for work: Work = .start, in state: RunState) {
    let why = Reasons(state: state)
    let reason =
      switch work {
      case .start where state.reinstated.contains(id):
        why.leftBehind(id) ?? why.deferred(id) ?? why.givenUp(id)
      case .start:
        why.deserted(id.instance) ?? why.leftBehind(id) ?? why.removed(id) ?? why.deferred(id)
          ?? why.givenUp(id)
      case .followUp: why.outOfReach(id) ?? why.drains(id) ?? why.deferred(id) ?? why.givenUp(id)
      case .recheck: why.outOfReach(id) ?? why.givenUp(id)
      case .result: why.notChosen(id) ?? Self(of: id, in: state)
      }
    self = reason ?? .takesPart
  }

  /// In the run as a whole, as for its locks.
  package init(of host: Target, in state: RunState) {
    let why = Reasons(state: state)
    self = why.leftBehind(host.name) ?? why.givenUp(host) ?? .takesPart
  }

  /// As a member of a group.
  init(of host: String, in group: GroupID?, _ state: RunState) {
    let why = Reasons(state: state)
    self = why.leftBehind(host) ?? why.removed(host, from: group) ?? .takesPart
  }

  /// Of the batches around a place.
  init(at place: Instance, in state: RunState) {
    self = Reasons(state: state).deserted(place) ?? .takesPart
  }

  /// In a task that has yet to start. Needs to change the state only because outages are cached in it.
  init(ofWaiting id: TaskID, node: Int, in state: inout RunState) {
    self =
      state.isExcluded(node, batch: id.batch, on: id.host) ? .excluded : Self(of: id, in: state)
  }

  /// Of all hosts of a batch, in its `rolling`. A batch that has started and then failed is not excluded.
  init(of iteration: Iteration, batch: [Int], rolling: Int, in state: inout RunState) {
    let hosts = iteration.hosts ?? []
    let isExcluded =
      !hosts.isEmpty
      && hosts.allSatisfy { state.isExcluded(rolling, batch: batch.dropLast(), on: $0) }
      && !state.index[rolling].children.contains { state.hasBegun($0, batch: batch) }
      // A correction may have had its steps decided again.
      && !state.tasks(in: rolling, Instance(state.index[rolling].name, batch: batch))
        .contains { state.tasks[$0]?.hasFailed == true }
    self = isExcluded ? .excluded : .takesPart
  }

  /// In all steps together: `notChosen` if only `on any` steps could use the host, and none has.
  package init(ofCandidate host: String, in state: RunState) {
    func has(_ group: GroupID?) -> Bool { group.map(state.pool)?.contains(host) ?? false }
    let steps = state.index.steps.filter { has($0.group) }
    let isSpare =
      !steps.isEmpty && steps.allSatisfy { $0.isOnAnyHost == true }
      && !state.plan.locks.contains { has($0.group) }
      && state.binding.delegates?.contains(host) != true
      && !state.tasks.keys.contains { $0.host == host }
    self = isSpare ? .notChosen : Self(of: .host(host), in: state)
  }
}

/// Each function gives its reason, or nil if that does not hold.
private struct Reasons {
  let state: RunState

  func leftBehind(_ host: String?) -> Participation? {
    host.flatMap { state.abandonedHosts[$0] }.map { .leftBehind(by: $0) }
  }

  func leftBehind(_ id: TaskID) -> Participation? {
    guard !state.abandonedHosts.isEmpty else { return nil }
    return leftBehind(id.host) ?? leftBehind(state.site(of: id).name)
  }

  /// A change with `or failure` that was made elsewhere for a lost host is undone all the same.
  func outOfReach(_ id: TaskID) -> Participation? {
    guard let reason = leftBehind(id) else { return nil }
    let isOwed =
      state.index.undoneOnFailure.contains(id.step)
      && state.tasks[id].map { $0.hasSucceeded || $0.isTouched } == true
    return isOwed ? leftBehind(state.site(of: id).name) : reason
  }

  func drains(_ id: TaskID) -> Participation? {
    state.keeper(ofDrain: id).map { .leftBehind(by: $0) }
  }

  func removed(_ host: String, from group: GroupID?) -> Participation? {
    state.formerMembers.contains(host) && group.map(state.pool)?.contains(host) != true
      ? .removed : nil
  }

  func removed(_ id: TaskID) -> Participation? {
    guard state.hasLostHosts, let host = id.host, let step = state.index.step(id.step) else {
      return nil
    }
    if let delegate = id.target.delegate, !state.delegates(of: id.step).contains(delegate) {
      return .removed
    }
    return removed(host, from: step.group)
  }

  func deserted(_ place: Instance) -> Participation? {
    guard state.hasLostHosts else { return nil }
    let isDeserted = state.loops(around: place).enumerated().contains { depth, node in
      let outer = Instance(node.name, batch: Array(place.batch[...depth]))
      guard let group = node.loop?.group,
        let hosts = state.iteration(at: outer, of: { _ in true })?.hosts
      else { return false }
      return hosts.allSatisfy { Participation(of: $0, in: group, state).isGone }
    }
    return isDeserted ? .deserted : nil
  }

  func notChosen(_ id: TaskID) -> Participation? {
    let mayMove =
      !state.changedDiscoveries.isEmpty || state.index.part(of: id.step) { $0.isOnAnyHost } == true
    return mayMove && state.steps[id.instance]?.hosts.contains(id.target) == false
      ? .notChosen : nil
  }

  /// A local step is deferred with any host of its batch.
  func deferred(_ id: TaskID) -> Participation? {
    guard let only = state.owner.only else { return nil }
    return only.isSuperset(of: id.host.map { [$0] } ?? state.batchHosts(of: id) ?? [])
      ? nil : .deferred
  }

  func givenUp(_ host: Target) -> Participation? {
    if case .givenUp? = state.owner.connections[host] { .unreachable } else { nil }
  }

  /// A `dispensable` host fails no task while it may yet be left behind.
  func givenUp(_ id: TaskID) -> Participation? {
    let site = state.site(of: id)
    guard case .givenUp(let reason, _)? = state.owner.connections[site] else { return nil }
    let goesOn =
      state.goesOn(without: id) && !DispensableHosts(state).undecided.contains(site.name ?? "")
    return goesOn ? .lost(reason: reason) : .unreachable
  }
}
