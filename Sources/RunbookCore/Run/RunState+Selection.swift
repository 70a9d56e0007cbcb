/// Groups whose hosts are selected by outputs, during the run.
extension RunState {
  /// Those of the hosts that the group's own output or condition selects now. A host that lacks a value is not
  /// selected.
  package func selected(by group: GroupID, among hosts: [String], at place: Instance?) -> [String] {
    guard let declaration = plan.group(group) else { return [] }
    switch declaration.selection {
    case .found(_, let output): return hosts.filter(Set(words(of: output, at: place)).contains)
    case .filtered(_, let condition, _, _):
      let (environment, place) = (declaration.environment, place ?? Instance(""))
      // The text of another group is costly, and the same for all hosts.
      let filled: Expression = condition.replacingNames { name in
        outputReference(name, environment: environment) == nil
          ? value(of: name, environment: environment, at: place) : nil
      }
      return hosts.filter {
        evaluate(filled, environment: environment, at: place, on: $0) == .bool(true)
      }
    case .condition, .names: return hosts
    }
  }

  /// The group, the group that it is selected from, and so on.
  func lineage(of group: GroupID) -> [GroupDeclaration] {
    plan.group(group).map { Array(sequence(first: $0) { $0.within.flatMap(plan.group) }) } ?? []
  }

  /// The hosts that a group may have: its members or, if it is found at run time, those it is found among.
  package func pool(of group: GroupID) -> [String] {
    binding.groups[inventoryGroup(of: group)] ?? []
  }

  /// The group itself or, if it is found at run time, the one from the inventory that it is found in.
  func inventoryGroup(of group: GroupID) -> GroupID {
    plan.group(group)?.within.map(inventoryGroup) ?? group
  }

  /// The outputs that select a group's hosts, from the group outwards.
  func selectors(of group: GroupID) -> [OutputReference] {
    guard let own = plan.group(group) else { return [] }
    return own.within.map { own.selectors + selectors(of: $0) } ?? own.selectors
  }

  /// Whether a condition has selected too many or too few hosts from values that a resume does not read again.
  package var hasFinalMisselection: Bool {
    let failures: [Failure] =
      steps.values.compactMap(\.failure)
      + tasks.values.compactMap {
        if case .failed(let failure)? = $0.outcome { failure } else { nil }
      }
    return failures.contains { failure in
      guard case .group(let id, _) = failure, case .filtered? = plan.group(id)?.selection else {
        return false
      }
      let writers: Set<StepPath> = Set(selectors(of: id).flatMap(\.writers))
      let outputs: [OutputDeclaration] = writers.compactMap(index.step).flatMap(\.outputs)
      return !outputs.contains { $0.isLasting == true || $0.isFresh == true }
        && !tasks.values.contains { $0.hasFailed && writers.contains($0.id.step) }
    }
  }

  func lastingSelector(of group: GroupID) -> OutputReference? {
    selectors(of: group).first { output in
      output.writers.contains { writer in
        index.step(writer)?.outputs.contains { $0.name == output.name && $0.isLasting == true }
          ?? false
      }
    }
  }
}

extension Expression {
  fileprivate func replacingNames(with value: (String) -> Value?) -> Expression {
    switch self {
    case .literal, .column: self
    case .name(let name): value(name).map(Expression.literal) ?? self
    case .not(let operand): .not(operand.replacingNames(with: value))
    case .and(let left, let right):
      .and(left.replacingNames(with: value), right.replacingNames(with: value))
    case .or(let left, let right):
      .or(left.replacingNames(with: value), right.replacingNames(with: value))
    case .compare(let comparison, let left, let right):
      .compare(comparison, left.replacingNames(with: value), right.replacingNames(with: value))
    }
  }
}
