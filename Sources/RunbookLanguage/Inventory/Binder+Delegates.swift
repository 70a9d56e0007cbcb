import RunbookPlan

extension Binder {
  /// The groups that run delegated steps.
  var delegateGroups: [GroupDeclaration] {
    var ids: Set<GroupID> = []
    plan.forEachStep { if let id = $0.delegate { ids.insert(id) } }
    return plan.groups.filter { ids.contains($0.id) }
  }

  mutating func checkDelegates() {
    for group in delegateGroups {
      guard members[group.id]?.isEmpty == true else { continue }
      report(
        .delegation, "group `\(group.name)` runs a delegated step, but it has no hosts",
        at: group.origin, help: "add a host to it")
    }
  }
}
