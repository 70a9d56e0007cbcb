extension RunState {
  /// The discoveries to repeat: for each step and host, the task that succeeded last.
  package func lastingDiscoveries(includingGone: Bool = false) -> Set<TaskID> {
    guard index.hasLastingDiscovery else { return [] }
    let done = tasks.values.filter {
      $0.outcome == .done && index.step($0.id.step)?.isLastingDiscovery == true && !isUndone($0.id)
        && (includingGone || StandIn(for: $0.id, in: self).isPossible)
    }
    return Set(
      Dictionary(grouping: done) { TaskID($0.id.step, on: $0.id.target) }.values
        .compactMap { $0.max { $0.endOrder ?? 0 < $1.endOrder ?? 0 }?.id })
  }

  /// The rechecks that may run now. Those after a pending discovery wait, since they may read its result.
  var dueRechecks: Set<TaskID> {
    guard index.hasLastingDiscovery else { return possibleRechecks }
    let pending = awaitedRechecks.filter { index.step($0.step)?.isLastingDiscovery == true }
    let first = pending.compactMap { index.node(of: $0.step) }.min() ?? Int.max
    return possibleRechecks.filter { (index.node(of: $0.step) ?? 0) <= first }
  }

  /// The events for the result of a recheck. A lasting output that can't be read counts as drift.
  package func events(forRecheckOf id: TaskID, _ end: ExchangeEnd, _ answers: [ProbeAnswer])
    -> [Event]
  {
    var changes: [Event] = []
    for (position, output) in (index.step(id.step)?.outputs ?? []).enumerated()
    where output.isLasting == true && end.verdict == .complete {
      let answer = answers.first { $0.stage == .output && $0.index == position }
      guard let answer, answer.answer == .holds,
        let value = try? Value(answer: answer, as: output.type)
      else {
        let problem =
          answer?.answer == .cannotTell
          ? "it contains a secret" : "it is not a valid \(output.type.rawValue)"
        return [
          .rechecked(
            id, ExchangeEnd(verdict: .outputFailed(position, reason: problem)), answers: answers)
        ]
      }
      if value != outputs[slot(of: output.name, by: id)] {
        changes.append(.rediscovered(id, name: output.name, value: value))
      }
    }
    return changes + [.rechecked(id, end, answers: answers)]
  }

  /// The outputs that select the step's hosts and come from a discovery whose result has changed.
  func changedSelectors(of step: StepPath) -> [OutputReference] {
    guard !changedDiscoveries.isEmpty else { return [] }
    let all = index.step(step)?.group.map(selectors) ?? []
    return all.filter { !changedDiscoveries.isDisjoint(with: $0.writers) }
  }
}

extension TaskValues {
  /// Why the task must not start, if a repeated discovery no longer names its host.
  var departure: String? {
    guard !state.changedDiscoveries.isEmpty, let host = id.host,
      !state.owner.overrides.contains(.movedRole),
      state.index.step(id.step)?.isApply != true
    else {
      return nil
    }
    for group in state.index.step(id.step)?.group.map(state.lineage) ?? [] {
      guard
        let output = group.selectors.first(where: {
          !state.changedDiscoveries.isDisjoint(with: $0.writers)
        }),
        state.selected(by: group.id, among: [host], at: id.instance).isEmpty
      else { continue }
      let verb = if case .found = group.selection { "names" } else { "selects" }
      return
        "`\(output.name)` no longer \(verb) \(host); `resume\(Safeguard.flag([.movedRole]))` runs it there anyway"
    }
    return nil
  }
}

/// Moves an unfinished step to the hosts that a repeated discovery has found.
enum Retargeting {
  static func apply(to step: Step, _ instance: Instance, _ pass: inout SchedulingPass) {
    guard !pass.state.changedSelectors(of: step.path).isEmpty, let group = step.group,
      let hosts = pass.state.steps[instance]?.hosts, pass.state.awaitedRechecks.isEmpty,
      !pass.state.owner.isHeldByDrift
    else { return }
    func task(on host: Target) -> TaskID { TaskID(step.path, on: host, batch: instance.batch) }
    let waiting = hosts.filter { host in
      switch pass.state.tasks[task(on: host)]?.phase {
      case .toCome?, .pausing?: true
      default: false
      }
    }
    guard !waiting.isEmpty, let found = try? GroupResolver.resolve(group, at: instance, &pass).get()
    else { return }
    var members = pass.state.targets(for: found.map(Target.host), at: instance)
    if step.isOnAnyHost == true {
      members = [members.first(where: hosts.contains) ?? members.first].compactMap(\.self)
    }
    let written = ApplyHosts(of: step, instance, in: pass.state)?.written ?? []
    let (known, wanted) = (Set(hosts), Set(members + written))
    let joined = members.filter { !known.contains($0) }
    let left = waiting.filter { !wanted.contains($0) }
    if joined.isEmpty, left.isEmpty { return }
    // An irreversible action may itself have caused the failover, so it must not follow the leader. Nor does one that is
    // done: the new leader may have replicated its effect.
    let leaving = left.compactMap { pass.state.tasks[task(on: $0)] }
    if leaving.contains(where: { pass.state.hasCrossed($0) || pass.state.keepsAction(of: $0.id) }) {
      return
    }
    pass.state.cache.outages = nil
    pass.record(.stepStarted(instance, hosts: hosts.filter { !left.contains($0) } + joined))
    // These tasks are no longer needed. A rollback still undoes whatever they changed.
    for host in left { pass.record(.taskEnded(task(on: host), .satisfied)) }
    for host in joined where pass.state.tasks[task(on: host)]?.outcome == .satisfied {
      pass.reopen(task(on: host))
    }
  }
}
