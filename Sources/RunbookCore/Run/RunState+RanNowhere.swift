/// Steps that have lost all their hosts, and what follows from that for values and alternatives.
extension RunState {
  /// The steps with an abandoned task.
  var abandonedSteps: Set<Instance> {
    cache.abandonedSteps ?? Set(tasks.values.filter { $0.outcome == .abandoned }.map(\.id.instance))
  }

  /// Whether the step runs nowhere: all its tasks were abandoned, and no other batch stands in for a deserted one.
  func hasNoHostLeft(_ step: Instance) -> Bool {
    guard hasLostHosts, let known = steps[step] else { return false }
    if known.isLeftOut, isMeantForRemovedHost(step) { return true }
    // After an adoption has removed its only host, the step starts afresh and selects none.
    let hosts =
      known.isLeftOut
      ? targets(for: formerMembers.map(Target.host), at: step).filter {
        tasks.contains(TaskID(step.path, on: $0, batch: step.batch))
      } : known.hosts
    let own: [TaskState?] = hosts.map { tasks[TaskID(step.path, on: $0, batch: step.batch)] }
    guard !own.isEmpty, own.allSatisfy({ $0?.outcome == .abandoned }), !runsInAnotherBatch(step)
    else { return false }
    // A batch keeps the name of a removed host. Its `where` is judged as if the batch had been cut without that host.
    let isOnlyListed: Bool =
      !step.batch.isEmpty && index.step(step.path)?.condition != nil
      && own.allSatisfy { $0.map { $0.attempts.isEmpty && !isLeftBehind($0.id) } == true }
    return !isOnlyListed || isMeantForRemovedHost(step)
  }

  /// Whether the step's `where` selects no host, in any batch, but might have selected one that an adoption has removed.
  private func isMeantForRemovedHost(_ place: Instance) -> Bool {
    guard let step = index.step(place.path), let condition = step.condition, let group = step.group,
      let rows = removedRows[inventoryGroup(of: group)], selects(nil, for: place) != false
    else { return false }
    let isMeant = rows.contains { row in
      guard Participation(of: row.name, in: group, self).isGone else { return false }
      let holds = evaluate(
        condition, environment: step.environment, at: place, on: row.name, row.variables)
      // A host that was left behind has taken its values with it.
      return holds.map { $0 == .bool(true) }
        ?? Participation(of: .host(row.name), in: self).isLeftBehind
    }
    guard isMeant else { return false }
    if place.batch.isEmpty { return true }
    let hasRun = tasks(inBatch: itemBatch(of: place)).contains {
      $0.step == place.path && tasks[$0]?.hasSucceeded == true
    }
    return !hasRun
      && pool(of: group).allSatisfy {
        Participation(of: $0, in: group, self).isGone || selects($0, for: place) == false
      }
  }

  private func runsInAnotherBatch(_ step: Instance) -> Bool {
    guard
      let depth = step.batch.indices.first(where: {
        Participation(at: Instance(step.path, batch: Array(step.batch[...$0])), in: self)
          == .deserted
      })
    else { return false }
    let loop = Instance(loops(around: step)[depth].name, batch: Array(step.batch[..<depth]))
    let others = (iterations[loop] ?? []).indices.lazy.filter {
      Participation(at: loop.iteration(at: $0), in: self) != .deserted
    }
    let isSkipped = others.allSatisfy { position in
      var other = step
      other.batch[depth] = position + 1
      if let known = steps[other] { return known.isLeftOut }
      guard let group = index.step(step.path)?.group else {
        return selects(nil, for: other) == false
      }
      return members(of: group, at: other).allSatisfy { selects($0, for: other) == false }
    }
    // A deserted batch has tasks whatever its conditions say.
    let wasMeant = steps[step]?.hosts.contains { selects($0.name, for: step) != false } ?? false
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
      Participation(
        at: Instance(index[$0].name, batch: Array(step.batch.prefix(index.batchDepth(of: $0)))),
        in: self) != .deserted
    }
  }

  /// Whether a step of the alternative has run nowhere. In a `rolling`, that may show only in a later batch.
  func hasStepThatRanNowhere(in alternative: Int, _ scope: Instance) -> Bool {
    hasLostHosts && Participation(at: scope, in: self) != .deserted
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
      hasNoHostLeft(id.instance), !failsAlternative(id.instance)
    else { return [] }
    return step.outputs.map { slot(of: $0.name, by: id) }.filter { outputs[$0] == nil }
  }

  /// The steps that would run nowhere without these hosts.
  package func stepsWithNoOtherHost(than hosts: [String]) -> [StepPath] {
    let done = Set(tasks.values.filter(\.hasSucceeded).map(\.id.step))
    return index.steps.filter { step in
      // A local step in a `rolling` runs for the hosts of its batch.
      guard let group = Narrowing(self).groups(of: step.path).first,
        step.isDelegated || !done.contains(step.path),
        lastingSelector(of: group) == nil
      else { return false }
      let delegates = delegates(of: step.path)
      if delegates.contains(where: hosts.contains),
        delegates.allSatisfy({ hosts.contains($0) || abandonedHosts[$0] != nil })
      {
        return true
      }
      let started = step.isOnAnyHost == true ? nil : steps[Instance(step.path)]
      let all = started?.hosts.compactMap(\.name) ?? members(of: group, at: nil)
      return all.contains(where: hosts.contains)
        && all.allSatisfy { hosts.contains($0) || Participation(of: $0, in: group, self).isGone }
    }.map(\.path)
  }

  /// Whether all that has failed lacks a value which was lost with its host. A plain resume can't change that.
  package var lacksOnlyLostValues: Bool {
    guard hasLostHosts || binding.lost != nil else { return false }
    let retried = scopesToReopen.flatMap { ScopeReopening($0, in: self).tasks }
    let failed = (reopenable + retried).compactMap { tasks[$0] }.filter(\.hasFailed)
    return !failed.isEmpty
      && failed.allSatisfy { task in
        guard case .failed(.output(let name, _))? = task.outcome,
          let step = index.step(task.id.step),
          !step.outputs.contains(where: { $0.name == name })
        else { return false }
        return plan.environments[step.environment].meanings.values.flatMap(\.pieces).contains {
          if case .output(let output) = $0, output.name == name {
            isLostForGood(output)
          } else if case .output(let output) = $0, output.name + "_by_host" == name {
            !tasks.values.contains { output.writers.contains($0.id.step) && $0.hasFailed }
          } else {
            false
          }
        }
      }
  }

  private func isLostForGood(_ output: OutputReference) -> Bool {
    output.writers.allSatisfy { writer in
      index.step(writer)?.isLastingDiscovery == false
        && steps.keys.contains { $0.path == writer && hasNoHostLeft($0) }
    }
  }
}
