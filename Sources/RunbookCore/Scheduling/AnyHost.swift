/// Chooses the host of an `on any` step: the first in inventory order that answers.
struct AnyHost {
  /// Milliseconds for which a host is tried before the next one is tried too.
  private static let headStart: Int = 3000

  let step: Step
  let node: Int
  let instance: Instance

  /// Returns nil while the search goes on. If no host answers, returns the first, for which the run then stops.
  func choose(among hosts: [Target], _ pass: inout SchedulingPass) -> Target? {
    var present: [Target] = []
    var usable: [Target] = []
    for host in hosts {
      switch Participation(ofWaiting: task(on: host), node: node, in: &pass.state) {
      case .takesPart, .notChosen: usable.append(host)
      case .deferred, .unreachable, .lost: break
      case .leftBehind, .removed, .deserted, .excluded: continue
      }
      present.append(host)
    }
    func rank(_ host: Target) -> Int {
      pass.state.cache.silentHosts.contains(host)
        ? 2 : pass.state.tasks.contains(task(on: host)) ? 0 : 1
    }
    let candidates: [Target] = (0...2).flatMap { place in usable.filter { rank($0) == place } }
    let since: Timestamp = pass.state.cache.searches.removeValue(forKey: instance) ?? pass.now
    let count: Int = 1 + max(0, pass.now.milliseconds - since.milliseconds) / Self.headStart
    let tried: ArraySlice<Target> = candidates.prefix(count)
    if let found = tried.firstIndex(where: { pass.state.owner.connections[$0] == .up }) {
      pass.state.cache.silentHosts.formUnion(tried[..<found])
      return tried[found]
    }
    if tried.isEmpty {
      return present.first { pass.state.tasks.contains(task(on: $0)) } ?? present.first
        ?? hosts.first
    }
    pass.state.cache.searches[instance] = since
    for host in tried { pass.request(.connect(host)) }
    if count < candidates.count { pass.request(.wake(since + count * Self.headStart)) }
    return nil
  }

  /// Whether the step's host is away, and another one can take its place.
  func mayMove(_ state: RunState) -> Bool {
    guard let hosts = state.steps[instance]?.hosts, hosts.count == 1, state.cancelledBy == nil,
      let task = state.tasks[task(on: hosts[0])], task.outcome == nil || task.outcome == .abandoned,
      state.owner.connections[hosts[0]] != .up || Participation(of: task.id, in: state).isGone,
      task.undo == .none, task.confirmedBy == nil, !state.isUndone(task.id)
    else { return false }
    guard step.changesHost, task.isTouched || task.phase == .inFlight else { return true }
    // An action that failed may have run in part, so it moves only if a person has left its host behind. One that may
    // have succeeded never runs a second time.
    guard Participation(of: task.id, in: state).isGone, let action = state.lastAction(of: task.id)
    else { return false }
    return (action.end?.status ?? 0) != 0 && !action.wasInDoubt && !state.hasCrossed(task)
  }

  /// Ends the step's tasks on other hosts than its present one.
  func dropTasks(on hosts: [Target], _ pass: inout SchedulingPass) {
    for id in hosts.map(task)
    where Participation(of: id, for: .result, in: pass.state) == .notChosen {
      guard let task = pass.state.tasks[id], task.outcome == nil else { continue }
      pass.record(
        .taskEnded(id, Participation(of: id, in: pass.state).isGone ? .abandoned : .satisfied))
    }
  }

  private func task(on host: Target) -> TaskID {
    TaskID(step.path, on: host, batch: instance.batch)
  }
}

extension RunState {
  /// Tells a forecast which hosts an `on any` step would pass over.
  package mutating func avoid(_ hosts: some Sequence<Target>) { cache.silentHosts.formUnion(hosts) }
}
