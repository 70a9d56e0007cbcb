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
      guard let hosts = members[group.id], hosts.count != 1 else { continue }
      report(
        .delegation,
        "group `\(group.name)` runs a delegated step, so it needs one host, but it has \(hosts.count)",
        at: group.origin,
        help: hosts.isEmpty
          ? "add a host to it"
          : "declare a group for each of them, and write the step once for each")
    }
  }
}
