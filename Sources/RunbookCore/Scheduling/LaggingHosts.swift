/// A host lags if it was stranded, or excluded from a change. A resume catches it up.
extension RunState {
  /// The read-only tasks that have seen a lagging host, and that a resume repeats. On a host that has yet to be changed,
  /// those are all checks and its own outputs. Other results stay if they may have been acted on.
  package var looksAtLaggingHosts: [TaskID] {
    var state = self
    let known = state.outages()
    if known.isEmpty { return [] }
    var missed: [Instance: Outage] = [:]
    func hasMissed(_ statement: Int, batch: [Int], on host: String) -> Bool {
      let place = Instance(index[statement].name, batch: batch)
      if missed[place] == nil { missed[place] = state.hosts(lacking: statement, batch: batch) }
      return missed[place]?.hosts.contains(host) == true
    }
    let failed = Set(known.values.flatMap(\.hosts))
    var checks: [TaskID] = []
    var others: [Instance: [TaskID]] = [:]
    for id in tasks.values.filter(\.hasSucceeded).map(\.id) {
      guard let node = index.node(of: id.step), let step = index.step(id.step), step.action == nil,
        step.rollback == .notNeeded, !isUndone(id)
      else { continue }
      var (sawStranded, lacksChange) = (false, false)
      for (child, parent, scope) in surroundings(of: node, batch: id.batch)
      where index[parent].continuesOnFailure {
        let outage = state.outage(in: scope, before: child)
        if outage != (known[scope] ?? Outage()), id.host == nil || outage.contains(id.host) {
          sawStranded = true
        }
        guard let host = id.host, sawStranded || failed.contains(host), !lacksChange else {
          continue
        }
        lacksChange = index[parent].children.contains {
          $0 < child && index[$0].acts && hasMissed($0, batch: scope.batch, on: host)
        }
      }
      let isShared = step.outputs.contains { !$0.isByHost }
      if lacksChange, !isShared || !(step.checks + step.requires).isEmpty {
        checks.append(id)
      } else if lacksChange || sawStranded {
        others[id.instance, default: []].append(id)
      }
    }
    return checks + others.flatMap { isActedOn($0.key) ? [] : $0.value }
  }

  /// Whether a later action has started anywhere but on the hosts that have their own result of this step.
  private func isActedOn(_ look: Instance) -> Bool {
    guard let node = index.node(of: look.path) else { return false }
    let own = Set(steps[look]?.hosts.map(\.subject) ?? []).subtracting([.local])
    return tasks(inBatch: look.batch).contains { id in
      guard !own.contains(id.target.subject), let later = index.node(of: id.step) else {
        return false
      }
      return later > node && index[later].acts && tasks[id]?.attempts.isEmpty == false
    }
  }
}
