/// Hosts that get no further steps: the run continues `--without` them, or an adoption has removed them.
extension RunState {
  var hasLostHosts: Bool { !abandonedHosts.isEmpty || !formerMembers.isEmpty }

  package func isAbandoned(_ target: Target) -> Bool {
    target.name.map { abandonedHosts[$0] != nil } ?? false
  }

  func isGone(_ host: String, from group: GroupID?) -> Bool {
    if abandonedHosts[host] != nil { return true }
    return formerMembers.contains(host) && !(group.map(pool)?.contains(host) ?? false)
  }

  /// Whether the task's host is gone, or all hosts of a batch around it.
  package func isGone(_ id: TaskID) -> Bool {
    guard hasLostHosts else { return false }
    if let host = id.host, let step = index.step(id.step), isGone(host, from: step.group) {
      return true
    }
    return isDeserted(id.instance)
  }

  /// Whether the place is in a batch whose hosts are all gone. Its steps were meant for them, wherever they run.
  func isDeserted(_ place: Instance) -> Bool {
    hasLostHosts
      && loops(around: place).enumerated().contains { depth, node in
        let outer = Instance(node.name, batch: Array(place.batch[...depth]))
        guard let group = node.loop?.group,
          let hosts = iteration(at: outer, of: { _ in true })?.hosts
        else { return false }
        return hosts.allSatisfy { isGone($0, from: group) }
      }
  }

  /// How a task ends instead of starting, because hosts are gone; nil if it starts.
  func outcomeWithoutHost(_ id: TaskID) -> TaskOutcome? {
    guard isGone(id), let step = index.step(id.step) else { return nil }
    guard let host = id.host, let group = step.group, !isDeserted(id.instance) else {
      return .abandoned
    }
    // A role that moves must not be skipped because its last holder is gone.
    if let role = lastingSelector(of: group),
      members(of: group, at: id.instance).allSatisfy({ isGone($0, from: group) })
    {
      return .failed(
        .notStarted("`\(role.name)` names no host but \(host); a resume reads it again"))
    }
    let others = steps[id.instance]?.hosts.compactMap(\.name).filter { !isGone($0, from: group) }
    guard step.question != nil, others?.isEmpty == true else { return .abandoned }
    // Losing a host never answers a question.
    return step.needsHost ? .failed(.notStarted("it can't be asked without \(host)")) : nil
  }

  /// Whether the step runs nowhere: all its tasks were abandoned, and no other batch stands in for a deserted one.
  func hasNoHostLeft(_ step: Instance) -> Bool {
    guard hasLostHosts, let known = steps[step] else { return false }
    // After an adoption has removed its only host, the step starts afresh and selects none.
    let hosts =
      known.isLeftOut
      ? formerMembers.map(Target.host).filter {
        tasks.contains(TaskID(step.path, on: $0, batch: step.batch))
      } : known.hosts
    return !hosts.isEmpty
      && hosts.allSatisfy {
        tasks[TaskID(step.path, on: $0, batch: step.batch)]?.outcome == .abandoned
      }
      && !runsInAnotherBatch(step)
  }

  private func runsInAnotherBatch(_ step: Instance) -> Bool {
    guard
      let depth = step.batch.indices.first(where: {
        isDeserted(Instance(step.path, batch: Array(step.batch[...$0])))
      })
    else { return false }
    let loop = Instance(loops(around: step)[depth].name, batch: Array(step.batch[..<depth]))
    let others = (iterations[loop] ?? []).indices.filter { !isDeserted(loop.iteration(at: $0)) }
    let isSkipped = others.allSatisfy { position in
      var other = step
      other.batch[depth] = position + 1
      return steps[other]?.isLeftOut == true
    }
    // A deserted batch has tasks whatever its conditions say.
    let wasMeant = steps[step]?.hosts.contains { selects($0.name, for: step) == true } ?? false
    return !(others.isEmpty || isSkipped && wasMeant)
      || tasks.values.contains {
        $0.id.step == step.path && $0.hasSucceeded && $0.id.batch.starts(with: loop.batch)
      }
  }

  /// Whether the step runs nowhere and so fails an alternative of a `first of`, whose next one gets its turn.
  func failsAlternative(_ step: Instance) -> Bool {
    guard hasNoHostLeft(step), let node = index.node(of: step.path) else { return false }
    return sequence(first: node) { index[$0].parent }.filter(index.isAlternative).contains {
      // In a deserted batch, the other alternatives are abandoned too.
      !isDeserted(
        Instance(index[$0].name, batch: Array(step.batch.prefix(index.batchDepth(of: $0)))))
    }
  }

  /// Whether a step of the alternative has run nowhere. In a `rolling`, that may show only in a later batch.
  func hasStepThatRanNowhere(in alternative: Int, _ scope: Instance) -> Bool {
    hasLostHosts && !isDeserted(scope)
      && steps.keys.contains { step in
        step.batch.starts(with: scope.batch)
          && index.node(of: step.path).map { index.contains(alternative, $0) } == true
          && !isUndone(TaskID(step.path, batch: step.batch)) && hasNoHostLeft(step)
      }
  }

  /// The outputs that have no value now that the task is abandoned, not even their default: `lag = 0` would say
  /// that there is no lag, when nobody has looked.
  func outputsLost(with id: TaskID) -> [OutputSlot] {
    guard let step = index.step(id.step), step.outputs.contains(where: { $0.defaultValue != nil }),
      hasNoHostLeft(id.instance), !failsAlternative(id.instance),
      // An adoption may start a skipped step late. The rollbacks of later actions need the default that those had.
      !tasks.values.contains(where: { $0.isTouched && index.follows($0.id.instance, id.instance) })
    else { return [] }
    return step.outputs.map { slot(of: $0.name, by: id) }.filter { outputs[$0] == nil }
  }

  /// Why the task must not start: a step that ran nowhere, such as a backup, comes before this point of no
  /// return, or was itself the point that this change builds on.
  func missingPrecondition(of id: TaskID) -> String? {
    guard hasLostHosts, !index.pointsOfNoReturn.isEmpty, !owner.isDriftIgnored,
      let step = index.step(id.step), step.changesHost || step.pointOfNoReturn != nil
    else { return nil }
    let missed = steps.keys.filter {
      (step.pointOfNoReturn != nil || index.pointsOfNoReturn.contains($0.path)) && hasNoHostLeft($0)
        && index.follows(id.instance, $0) && !isUndone(TaskID($0.path, batch: $0.batch))
    }
    return missed.map(\.path).min().map {
      "`\($0)` had no host left, and the run has a point of no return; `resume --ignore-drift` continues anyway"
    }
  }

  /// Whether a task has failed for a `missingPrecondition`.
  package var lacksPrecondition: Bool {
    hasLostHosts && !index.pointsOfNoReturn.isEmpty
      && tasks.values.contains { $0.hasFailed && missingPrecondition(of: $0.id) != nil }
  }

  /// The steps that would run nowhere without these hosts.
  package func stepsWithNoOtherHost(than hosts: [String]) -> [StepPath] {
    let done = Set(tasks.values.filter(\.hasSucceeded).map(\.id.step))
    return index.steps.filter { step in
      guard let group = step.group, !done.contains(step.path), lastingSelector(of: group) == nil
      else { return false }
      let all = steps[Instance(step.path)]?.hosts.compactMap(\.name) ?? members(of: group, at: nil)
      return all.contains(where: hosts.contains)
        && all.allSatisfy { hosts.contains($0) || isGone($0, from: group) }
    }.map(\.path)
  }

  /// Whether a failed task can be abandoned as it is. One that follows a role may yet move to another host.
  package func isBeyondRetry(_ id: TaskID) -> Bool {
    outcomeWithoutHost(id) == .abandoned
      && index.step(id.step)?.group.flatMap(lastingSelector) == nil
  }

  /// The hosts that a group may have: its members or, if it is found at run time, those it is found among.
  package func pool(of group: GroupID) -> [String] {
    guard case .found(let within, _)? = plan.group(group)?.selection else {
      return binding.groups[group] ?? []
    }
    return pool(of: within)
  }

  /// The outputs that select a group's hosts, from the group outwards.
  func selectors(of group: GroupID) -> [OutputReference] {
    guard case .found(let within, let output)? = plan.group(group)?.selection else { return [] }
    return [output] + selectors(of: within)
  }

  private func lastingSelector(of group: GroupID) -> OutputReference? {
    selectors(of: group).first { output in
      output.writers.contains { writer in
        index.step(writer)?.outputs.contains { $0.name == output.name && $0.isLasting == true }
          ?? false
      }
    }
  }
}
