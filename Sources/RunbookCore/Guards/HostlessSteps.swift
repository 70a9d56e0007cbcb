/// Finds the steps before a change that were left without hosts. The change does not start after such a step. Here
/// nothing is migrated if the standby is outside `--limit`, is left behind, or has failed under `on failure continue`:
///
///     step backup on standby { … }
///     step migrate on primary { … }
///
/// The rule is about any step, because only the author knows what a change depends on. The author can say that it
/// does not: by an `optional` group, by the step's own `on failure continue`, or by a condition. A condition excuses
/// the step unless it is known to select a missing host. None of this excuses a step that `isIndispensable`.
package struct HostlessSteps {
  private let narrowing: Narrowing
  private var state: RunState { narrowing.state }
  private var index: PlanIndex { state.index }

  package init(_ state: RunState) { narrowing = Narrowing(state) }

  /// Before the run: the steps that `--limit` is sure to leave without hosts, and the first change that follows one.
  package var foreseen: (steps: [StepPath], change: StepPath)? {
    guard state.binding.lost != nil else { return nil }
    let removed: [Step] = index.steps.filter {
      narrowing.removes($0) && !narrowing.isReachedOnCondition($0)
    }
    if removed.isEmpty { return nil }
    let changes: [Step] = index.steps.filter { $0.isChange && narrowing.mayRun($0) }
    let pairs: [(step: StepPath, change: StepPath)] = changes.flatMap { change in
      let place: Instance = secondIteration(of: change)
      return removed.filter { precedes($0, place) && isMissedUnderLimit($0, by: change) }
        .map { (step: $0.path, change: change.path) }
    }
    return pairs.first.map { (pairs.map(\.step).withoutRepeats, $0.change) }
  }

  /// The hosts that a limit has to include, so that it leaves none of these steps without hosts.
  package func hostsOutsideLimit(for steps: [StepPath]) -> [String] {
    steps.compactMap(index.step).flatMap { (step: Step) -> [String] in
      let groups: [GroupID] = narrowing.groups(of: step.path)
      let emptied: [GroupID] = groups.filter(narrowing.isEmptied)
      return (emptied.isEmpty ? Array(groups.prefix(1)) : emptied).flatMap {
        narrowing.hostsOutside(
          of: $0, for: $0 == step.group ? step : nil, most: step.isOnAnyHost == true ? 1 : .max)
      }
    }.withoutRepeats
  }

  /// The steps that later changes would wait for, if the run went on without these hosts.
  package func foreseen(without hosts: [String]) -> [StepPath] {
    let skipped: [StepPath] = state.stepsWithNoOtherHost(than: hosts)
    let after: RunState = state.assuming(state.abandoning(hosts, by: ""))
    let cutOff: [StepPath] = after.abandonedSteps.filter(after.hasNoHostLeft).map(\.path)
    let changes: [Step] = index.steps.filter {
      $0.isChange && !skipped.contains($0.path) && narrowing.mayRun($0)
    }
    return index.steps.filter { step in
      (skipped.contains(step.path) || cutOff.contains(step.path)) && narrowing.mayRun(step)
        && !state.waivedSteps.contains(MissedStep(path: step.path, safeguard: .missedStep))
        && changes.contains {
          precedes(step, secondIteration(of: $0))
            && (isIndispensable(step, for: $0) || !isOptional(step, for: $0))
        }
    }.map(\.path)
  }

  /// The steps that `--override missed-step` covers: those that the run has stopped for, and those that it has named
  /// with the offer to go on without these hosts.
  package func shown(leaving hosts: [String]) -> [StepPath] {
    let missed: [StepPath] = state.missedStepsShown.filter { $0.safeguard == .missedStep }.map(
      \.path)
    return (missed.sorted() + (hosts.isEmpty ? [] : foreseen(without: hosts))).withoutRepeats
  }

  /// The steps before the change whose hosts are all outside `--limit`.
  func limited(before place: Instance, _ change: Step) -> [StepPath] {
    guard state.binding.lost != nil else { return [] }
    return index.steps.filter { step in
      guard narrowing.groups(of: step.path).contains(where: narrowing.isNarrowed) else {
        return false
      }
      let batch: [Int] = state.sharedBatch(of: place, with: step.path)
      // An output may name a host outside the limit in this batch only.
      let known: StepState? = state.steps[Instance(step.path, batch: batch)]
      let isEmptyHere: Bool =
        known.map { $0.hosts.isEmpty && $0.startedAt != nil } == true
        && !isOptional(step, for: change)
        && narrowing.sharedRolling(of: step, and: change.path) == nil
      return precedes(step, place)
        && (isEmptyHere || narrowing.removes(step) && narrowing.isPassed(step))
        && isMissedUnderLimit(step, by: change) && !state.isUndone(TaskID(step.path, batch: batch))
    }.map(\.path)
  }

  /// The steps before the change whose hosts were all left behind, or removed by an adoption.
  func lost(before place: Instance, _ change: Step) -> [StepPath] {
    guard state.hasLostHosts else { return [] }
    // A `where` that was meant for a removed host leaves no task behind.
    let candidates: Set<Instance> =
      state.formerMembers.isEmpty ? state.abandonedSteps : Set(state.steps.keys)
    return candidates.filter { own in
      guard state.hasNoHostLeft(own), let step = index.step(own.path), index.follows(place, own),
        !state.isUndone(TaskID(own.path, batch: own.batch)), !narrowing.isRuledOutByInputs(step)
      else { return false }
      return isIndispensable(step, for: change)
        || !isOptional(step, for: change) && !narrowing.servesOwnBatch(step, beside: change.path)
          && wasMeantForLostHost(step, at: own)
    }.map(\.path)
  }

  /// The steps before the change whose hosts have all dropped out of a block with `on failure continue`.
  func failed(before place: Instance, _ change: Step) -> [StepPath] {
    var state: RunState = state
    guard !state.outages().isEmpty, let node = index.node(of: change.path) else { return [] }
    var found: [StepPath] = []
    for (child, parent, scope) in state.surroundings(of: node, batch: place.batch)
    where index[parent].continuesOnFailure {
      let failed: Set<String> = state.outage(in: scope, before: child).hosts
      if failed.isEmpty { continue }
      found += index.paths(in: parent).compactMap(index.step).filter { step in
        let own: Instance = Instance(
          step.path, batch: self.state.sharedBatch(of: place, with: step.path))
        return index.follows(place, own) && hasOnly(failed, step, at: own) && isOwed(own)
          && (isIndispensable(step, for: change) || !isOptional(step, for: change))
      }.map(\.path)
    }
    return found
  }

  /// Whether the step counts even if it is optional, or only might have had a host: no author can waive a named
  /// approver, and nothing can be made up for after a point of no return.
  private func isIndispensable(_ step: Step, for change: Step) -> Bool {
    step.answerers != nil || step.pointOfNoReturn != nil || change.pointOfNoReturn != nil
  }

  /// Whether the author lets the change do without the step. A `rolling` around both does not say so, even if its
  /// group is `optional`: the change is in one of its batches.
  private func isOptional(_ step: Step, for change: Step) -> Bool {
    let shared: [Int] = index.ids(around: change.path)
    let loops: [GroupID] = index.ids(around: step.path).filter { !shared.contains($0) }
      .compactMap { index[$0].loop?.group }
    return step.onFailure == .continue || step.followsOthers
      || (loops + [step.group].compactMap(\.self)).flatMap(state.lineage).contains {
        $0.isOptional == true
      }
  }

  private func isMissedUnderLimit(_ step: Step, by change: Step) -> Bool {
    if narrowing.servesOwnBatch(step, beside: change.path) { return false }
    if isIndispensable(step, for: change) { return true }
    let isKnown: Bool =
      narrowing.groups(of: step.path).contains(where: narrowing.isEmptied)
      || !narrowing.asksHosts(step.condition, step.environment)
    return isKnown && !isOptional(step, for: change)
  }

  /// A lost host may have taken the values for a `where` with it. It then counts only if the step had started there,
  /// or if no person has decided to do without the host.
  private func wasMeantForLostHost(_ step: Step, at place: Instance) -> Bool {
    guard let known = state.steps[place], !known.isLeftOut else { return true }
    return known.hosts.contains { host in
      let isDropped: Bool =
        host.name.flatMap { state.abandonedHosts[$0] } == DispensableHosts.decider
      return state.tasks[TaskID(place.path, on: host, batch: place.batch)]?.isTouched == true
        || state.selects(host.name, for: place) ?? (step.condition == nil || isDropped)
    }
  }

  /// Whether the step, or a `rolling` around it, is meant for failed hosts and has no others.
  private func hasOnly(_ failed: Set<String>, _ step: Step, at place: Instance) -> Bool {
    narrowing.groups(of: step.path).contains { group in
      func isMeant(_ host: String) -> Bool {
        state.selects(group == step.group ? host : nil, for: place) == true
      }
      let hosts: [String] = state.names(in: group, at: place)
      return hosts.allSatisfy {
        failed.contains($0) || Participation(of: $0, in: group, state).isGone || !isMeant($0)
      } && hosts.contains { failed.contains($0) && isMeant($0) }
    }
  }

  /// Whether the step has succeeded nowhere, although neither a condition, an empty list nor another alternative has
  /// made it needless.
  private func isOwed(_ place: Instance) -> Bool {
    let succeeded: Set<StepPath> = Set(
      state.tasks(inBatch: place.batch).filter { state.tasks[$0]?.hasSucceeded == true }
        .map(\.step))
    if succeeded.contains(place.path) || state.steps[place]?.isLeftOut == true { return false }
    return !index.ids(around: place.path).contains { node in
      let block: Instance = Instance(
        index[node].name, batch: Array(place.batch.prefix(index.batchDepth(of: node))))
      if state.leftOutScopes.contains(block) || state.iterations[block]?.isEmpty == true {
        return true
      }
      guard index.isAlternative(node), let parent = index[node].parent else { return false }
      return state.isSuperseded(block)
        || index[parent].children.contains {
          $0 != node && !succeeded.isDisjoint(with: index.paths(in: $0))
            && state.rollbacks[Instance(index[$0].name, batch: block.batch)] == nil
        }
    }
  }

  /// In a loop, a health check after the change also precedes the change of the next iteration.
  private func precedes(_ step: Step, _ place: Instance) -> Bool {
    let batch: [Int] = state.sharedBatch(of: place, with: step.path)
    return [batch, batch.map { _ in 1 }].contains {
      index.follows(place, Instance(step.path, batch: $0))
    }
  }

  /// The step in the second iteration of each loop around it that is known to have one.
  private func secondIteration(of step: Step) -> Instance {
    let loops: [PlanIndex.Node] = index.node(of: step.path).map { index.loops[$0] } ?? []
    return Instance(step.path, batch: loops.map { iterationCount(of: $0) > 1 ? 2 : 1 })
  }

  private func iterationCount(of node: PlanIndex.Node) -> Int {
    guard let loop = node.loop else { return 0 }
    guard case .batches(let group, let sizes) = loop.source else {
      return state.list(of: loop, at: Instance(node.name))?.count ?? 0
    }
    let hosts: [String] = state.members(of: group, at: nil)
    return state.batches(of: hosts, sizes: sizes, environment: loop.environment).count
  }
}
