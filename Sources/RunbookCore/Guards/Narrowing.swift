/// Finds the steps that `--limit` leaves without hosts. With `--limit web-2`, that is `drain`:
///
///     rolling web by 1 {
///       step drain on lb { … }
///       step restart on web { … }
///     }
package struct Narrowing {
  let state: RunState

  package init(_ state: RunState) { self.state = state }

  /// Those that the run has passed over, and those that it is known to pass over later.
  package var skippedSteps: [StepPath] {
    state.binding.lost == nil ? [] : state.index.steps.filter(removes).map(\.path)
  }

  /// Whether the step has no host, but has or may have one outside the limit.
  func removes(_ step: Step) -> Bool {
    let groups = groups(of: step.path)
    let mayBeEmpty =
      step.condition != nil || groups.contains { isEmptied($0) || isDecidedDuringRun(group: $0) }
    guard mayBeEmpty, groups.contains(where: isNarrowed), !isUnwanted(step) else { return false }
    if groups.contains(where: isEmptied) {
      return step.group.map { !isNarrowed($0) || mayHaveHostOutside(step) } ?? true
    }
    guard !hasHostInside(step), isPassed(step) || !isDecidedDuringRun(step),
      mayHaveHostOutside(step)
    else { return false }
    return !state.steps.contains { $0.key.path == step.path && !$0.value.isLeftOut }
  }

  /// Whether the step is selected, has a host within the limit, and is not ruled out by what is known so far.
  func mayRun(_ step: Step) -> Bool {
    !state.omits(step.path) && !isRuledOutByInputs(step) && !removes(step)
      && (isDecidedDuringRun(step)
        || state.selects(nil, for: Instance(step.path)) != false && hasHostInside(step))
  }

  /// Whether a `when`, or an alternative that has succeeded, keeps the step from running anyway.
  private func isUnwanted(_ step: Step) -> Bool {
    if state.omits(step.path) || isRuledOutByInputs(step) { return true }
    let isOver = isPassed(step) || state.outcome == .succeeded
    if !isOver, isDecidedDuringRun(step) {
      return nodes(around: step.path).contains { node in
        guard let (when, environment) = node.when else { return false }
        return isDecidedDuringRun(when, environment)
          ? state.leftOutScopes.contains(Instance(node.name))
          : state.evaluate(when, environment: environment, at: Instance(node.name)) == .bool(false)
      }
    }
    return state.selects(nil, for: Instance(step.path)) == false || isOver && !isPassed(step)
  }

  /// Whether a `when` or an `unless` that reads only inputs skips the step, with any hosts.
  func isRuledOutByInputs(_ step: Step) -> Bool {
    func value(_ expression: Expression, _ environment: Int) -> Value? {
      expression.evaluate { reference in
        guard case .name(let name) = reference else { return nil }
        return state.plan.environments[environment].meanings[name]?.value(
          given: state.binding.inputs)
      }
    }
    return nodes(around: step.path).compactMap(\.when).contains { value($0, $1) == .bool(false) }
      || step.requires.isEmpty
        && step.unless.contains {
          if case .expression(let expression) = $0.subject {
            value(expression, step.environment) == .bool(!$0.isNegated)
          } else {
            false
          }
        }
  }

  /// Whether the run has come to the step, or to a `rolling` around it that has no batch.
  func isPassed(_ step: Step) -> Bool {
    let first = Instance(
      step.path,
      batch: Array(
        repeating: 1, count: state.index.node(of: step.path).map(state.index.batchDepth) ?? 0))
    return state.steps[first] != nil || state.steps.keys.contains { $0.path == step.path }
      || nodes(around: step.path).contains { node in
        node.loop?.group != nil
          && state.iterations.contains { $0.key.path == node.name && $0.value.isEmpty }
      }
  }

  private func hasHostInside(_ step: Step) -> Bool {
    let place = Instance(step.path)
    return groups(of: step.path).allSatisfy { !state.names(in: $0, at: nil).isEmpty }
      && step.group.map {
        state.names(in: $0, at: nil).contains { state.selects($0, for: place) != false }
      } ?? true
  }

  private func mayHaveHostOutside(_ step: Step) -> Bool {
    groups(of: step.path).contains {
      !hostsOutside(of: $0, for: $0 == step.group ? step : nil, most: 1).isEmpty
    }
  }

  /// The hosts outside the limit that the group, and the step's `where`, select or might select.
  func hostsOutside(of group: GroupID, for step: Step?, most: Int) -> [String] {
    let lost = Set(state.binding.lost?[state.inventoryGroup(of: group)] ?? [])
    if lost.isEmpty { return [] }
    let lineage = state.lineage(of: group)
    let rows =
      state.binding.outside ?? state.binding.everyone?[state.inventoryGroup(of: group)] ?? []
    let selected = rows.lazy.filter { row in
      guard lost.contains(row.name) else { return false }
      if let step, rulesOut(row, step.condition, step.environment) { return false }
      return lineage.allSatisfy { group in
        switch group.selection {
        case .found(_, let output):
          let names = state.words(of: output, at: nil)
          return names.isEmpty || names.contains(row.name)
        case .filtered(_, let condition, _, _): return !rulesOut(row, condition, group.environment)
        case .condition, .names: return true
        }
      }
    }
    return selected.prefix(most).map(\.name)
  }

  /// A host outside the limit was never asked, so the default of its output says nothing.
  private func rulesOut(_ row: Host, _ condition: Expression?, _ environment: Int) -> Bool {
    guard let condition, !asksHosts(condition, environment) else { return false }
    return state.evaluate(
      condition, environment: environment, at: Instance(""), on: row.name, row.variables)
      == .bool(false)
  }

  /// Whether the condition reads an output of which each host has its own.
  func asksHosts(_ condition: Expression?, _ environment: Int) -> Bool {
    (condition?.names ?? []).contains {
      state.outputReference($0, environment: environment)?.isByHost == true
    }
  }

  /// The `rolling` around both steps that gives the first its hosts.
  func sharedRolling(of step: Step, and other: StepPath) -> Loop? {
    guard let own = step.group, let node = state.index.node(of: other) else { return nil }
    let lineage = state.lineage(of: own).map(\.id)
    return nodes(around: step.path).first {
      $0.loop?.group.map(lineage.contains) == true && state.index.contains($0.id, node)
    }?.loop
  }

  /// Whether the step concerns only the one host of its batch, and so is not missed for a batch that does not exist. In
  /// a larger batch, one host's step may be the guard of another.
  func servesOwnBatch(_ step: Step, beside other: StepPath) -> Bool {
    guard let loop = sharedRolling(of: step, and: other),
      case .batches(let group, let sizes) = loop.source
    else { return false }
    if step.group == group, step.condition == nil { return true }
    let total =
      state.pool(of: group).count
      + (state.binding.lost?[state.inventoryGroup(of: group)]?.count ?? 0)
    return state.counts(sizes, of: total, environment: loop.environment).allSatisfy { $0 <= 1 }
  }

  func isNarrowed(_ group: GroupID) -> Bool {
    state.binding.lost?[state.inventoryGroup(of: group)] != nil
  }

  func isEmptied(_ group: GroupID) -> Bool {
    isNarrowed(group) && state.pool(of: group).isEmpty
  }

  /// The group of the step, and those of the `rolling` blocks around it.
  func groups(of step: StepPath) -> [GroupID] {
    nodes(around: step).compactMap { node in
      if case .step(let step) = node.kind { step.group } else { node.loop?.group }
    }
  }

  /// Whether earlier steps decide if this one runs, and where: also by its group, its `where` or its `unless`.
  func isDecidedDuringRun(_ step: Step) -> Bool {
    groups(of: step.path).contains(where: { isDecidedDuringRun(group: $0) }) || !step.unless.isEmpty
      || isDecidedDuringRun(step.condition, step.environment) || isReachedOnCondition(step)
  }

  /// Whether earlier steps decide if the run comes to this one: by a `when`, a list or a failed alternative.
  func isReachedOnCondition(_ step: Step) -> Bool {
    nodes(around: step.path).contains { node in
      switch node.kind {
      case .step(let step): isDecidedDuringRun(step.when, step.environment)
      case .sequence(_, let when, let environment?): isDecidedDuringRun(when, environment)
      case .loop(let loop): isDecidedDuringRun(loop.items?.list, loop.environment)
      case .firstOf: true
      case .sequence, .parallel: false
      }
    }
  }

  private func isDecidedDuringRun(group: GroupID) -> Bool { state.plan.group(group)?.within != nil }

  private func isDecidedDuringRun(_ expression: Expression?, _ environment: Int) -> Bool {
    let meanings = state.plan.environments[environment].meanings
    return expression?.names.contains {
      meanings[$0]?.isKnownBeforeRun == false || $0.hasSuffix("_by_host")
    } ?? false
  }

  private func nodes(around step: StepPath) -> [PlanIndex.Node] {
    state.index.ids(around: step).map { state.index[$0] }
  }
}
