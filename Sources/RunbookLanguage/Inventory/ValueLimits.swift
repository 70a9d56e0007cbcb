import RunbookPlan

/// Finds, before a run starts, the values that are too long for the steps that read them.
struct ValueLimits {
  struct Excess {
    let variable: String
    let length: Int
    let step: Step
  }

  private let plan: Plan
  private let binding: Binding
  /// For each group: the lengths of `$group` and `$group_addresses`, by suffix, if too long.
  private var longLists: [GroupID: [String: Int]] = [:]
  /// For each group: the lengths of its hosts' `$host_COLUMN`, if too long.
  private var longColumns: [GroupID: [String: Int]] = [:]

  init(_ plan: Plan, _ binding: Binding) {
    self.plan = plan
    self.binding = binding
    let hosts = Dictionary(binding.hosts.map { ($0.name, $0) }) { first, _ in first }
    for (group, members) in binding.groups {
      var (names, addresses) = (-1, -1)
      for host in members.lazy.compactMap({ hosts[$0] }) {
        names += host.name.utf8.count + 1
        addresses += host.address.utf8.count + 1
        for (column, text) in host.columns where text.utf8.count > Limits.valueBytes {
          longColumns[group, default: [:]]["host_" + column] = text.utf8.count
        }
      }
      if names > Limits.valueBytes { longLists[group, default: [:]][""] = names }
      if addresses > Limits.valueBytes { longLists[group, default: [:]]["_addresses"] = addresses }
    }
  }

  /// A long value that no code mentions does no harm: it is left out of the environment.
  var firstExcess: Excess? {
    let hasLongInput = binding.inputs.values.contains {
      $0.environmentText.utf8.count > Limits.valueBytes
    }
    guard hasLongInput || !longLists.isEmpty || !longColumns.isEmpty else { return nil }
    let index = PlanIndex(plan)
    for step in index.steps {
      let shell =
        step.codes.contains(where: \.isShell) ? plan.environments[step.environment].shell : ""
      var words = SecretFlow.words(of: ([shell] + step.codes.map(\.text)).joined(separator: "\n"))
      if let action = step.action, action.changesFiles {
        words.formUnion(action.templates.flatMap(\.names))
      }
      let long = lengths(for: step, index).filter {
        $0.value > Limits.valueBytes && words.contains($0.key)
      }
      if let (variable, length) = long.min(by: { $0.key < $1.key }) {
        return Excess(variable: variable, length: length, step: step)
      }
    }
    return nil
  }

  private func lengths(for step: Step, _ index: PlanIndex) -> [String: Int] {
    var lengths = step.group.flatMap { longColumns[$0] } ?? [:]
    for (name, meaning) in plan.environments[step.environment].meanings {
      if case .input(let input) = meaning {
        lengths[name] = binding.inputs[input]?.environmentText.utf8.count
      } else if case .group(let group) = meaning, !isBatched(group, at: step, index) {
        for (suffix, length) in longLists[group] ?? [:] { lengths[name + suffix] = length }
      }
    }
    return lengths
  }

  /// Inside a `rolling` over a group, its variables list only the batch.
  private func isBatched(_ group: GroupID, at step: Step, _ index: PlanIndex) -> Bool {
    guard let node = index.node(of: step.path) else { return false }
    return sequence(first: node) { index[$0].parent }.contains {
      index[$0].loop?.group == group
    }
  }
}
