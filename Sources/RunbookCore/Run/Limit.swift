/// `--limit`: a run, or one owner of it, works on some hosts only.
extension RunState {
  /// The members of the runbook's groups, as far as they are known, by the names that `--limit` takes.
  package var namedGroups: [String: [String]] {
    Dictionary(grouping: plan.groups, by: \.name)
      .mapValues { $0.flatMap { members(of: $0.id, at: nil) }.withoutRepeats }.filter { !$0.value.isEmpty }
  }

  /// The `--limit` arguments that select this owner's hosts: group names if that is shorter, else host names.
  package var limitWords: [String] {
    guard let only = owner.only else { return [] }
    var words: [String] = []
    var left = only
    let groups = Dictionary(grouping: plan.groups, by: \.name).sorted { $0.key < $1.key }
    // Skip groups that share a name with a host: that name would select both.
    for (name, all) in groups where !left.isEmpty && binding.host(name) == nil {
      let members = Set(all.flatMap { self.members(of: $0.id, at: nil) })
      guard members.isSubset(of: only), !members.isDisjoint(with: left) else { continue }
      words.append(name)
      left.subtract(members)
    }
    return left.isEmpty && words.count < only.count ? words : only.sorted()
  }

  /// The hosts outside the limit that have work left for a later resume, started or not.
  package var deferredHosts: [String] {
    guard let only = owner.only else { return [] }
    let isUndoing = rollbacks.values.contains(.underway)
    var waiting: Set<Target> = []
    var begun: [StepPath: Set<Target>] = [:]
    for task in tasks.values {
      begun[task.id.step, default: []].insert(task.id.target.subject)
      var isOver = task.outcome != nil
      if isUndoing {
        isOver = !task.isTouched
        if case .ended = task.undo { isOver = true }
      }
      if !isOver { waiting.insert(task.id.target.subject) }
    }
    // Add steps without tasks so far. A started step outside `rolling` already has a task for each host.
    for step in index.steps where !isUndoing && steps[Instance(step.path)] == nil {
      guard let group = step.group, mustCome(step), !omits(step.path) else { continue }
      waiting.formUnion(Set(members(of: group, at: nil).map(Target.host)).subtracting(begun[step.path] ?? []))
    }
    let putOff = binding.hosts.map(\.name).filter { !only.contains($0) && abandonedHosts[$0] == nil }
    let hosts = putOff.filter { waiting.contains(.host($0)) }
    return hosts.isEmpty ? putOff : hosts
  }

  /// Whether the step is sure to be reached: it is neither in a skipped scope nor in a `first of`.
  private func mustCome(_ step: Step) -> Bool {
    let leftOut = Set(leftOutScopes.map(\.path))
    var node = index.node(of: step.path)
    while let id = node {
      if case .firstOf = index[id].kind { return false }
      if leftOut.contains(index[id].name) { return false }
      node = index[id].parent
    }
    return true
  }

  /// The hosts of the innermost batch that a task belongs to; nil outside of any.
  package func batchHosts(of id: TaskID) -> [String]? {
    iteration(at: id.instance) { $0.group != nil }?.hosts
  }
}

extension Binding {
  /// Whether hosts or steps were left out at the start.
  package var isNarrowed: Bool { lost != nil || omitted != nil }

  /// A copy restricted to these hosts.
  package func limited(to only: Set<String>) -> Binding {
    var binding = self
    binding.hosts = hosts.filter { only.contains($0.name) || delegates?.contains($0.name) == true }
    binding.groups = groups.mapValues { $0.filter(only.contains) }
    let lost = groups.mapValues { $0.filter { !only.contains($0) } }.filter { !$0.value.isEmpty }
    guard !lost.isEmpty else { return binding }
    binding.lost = lost
    binding.outside = hosts.filter { !only.contains($0.name) }
    let addresses = Dictionary(hosts.map { ($0.name, $0.address) }) { first, _ in first }
    binding.everyone = groups.mapValues { names in
      names.map { Host(name: $0, address: addresses[$0] ?? "") }
    }
    return binding
  }
}
