import RunbookPlan

/// The hosts and groups that a `HostPattern` can name.
package struct HostCatalog: Sendable {
  /// In the order of the inventory.
  let hosts: [String]
  /// Those that a pattern may select. The others can only be excluded, or counted for a position.
  package var eligible: Set<String>
  /// The groups of a runbook or a site. No wildcard matches their names, since an author may add any.
  package var declared: [String: [String]] = [:]
  /// False for the hosts of a run, whose groups have lost members or their order.
  package var hasPositions: Bool = true
  private let known: Set<String>
  private var groupNames: [String] = []
  private var groups: [String: [String]] = [:]

  /// With the groups in the hosts' column `groups`.
  package init(_ rows: [Host]) {
    var seen: Set<String> = []
    let rows = rows.filter { seen.insert($0.name).inserted }
    (hosts, known, eligible) = (rows.map(\.name), seen, seen)
    for row in rows {
      for group in (row.columns["groups"] ?? "").split(separator: " ").map(String.init) {
        if groups[group] == nil { groupNames.append(group) }
        groups[group, default: []].append(row.name)
      }
    }
  }

  /// Also with Ansible's empty groups, and its order within each.
  package init(_ inventory: Inventory) {
    self.init(inventory.rows.map(\.host))
    guard let ansible = inventory.ansibleGroups else { return }
    let names = Dictionary(inventory.rows.map { ($0.ansibleName, $0.host.name) }) { first, _ in
      first
    }
    groupNames = ansible.names
    for group in groupNames where group != "all" {
      groups[group] = ansible.hosts(of: group).compactMap { names[$0] }
    }
  }

  /// The names to suggest for one that matches nothing.
  package var candidates: [String] {
    let useful = groups.filter { $0.key != "all" && !eligible.isDisjoint(with: $0.value) }.keys
    return Set(declared.keys).union(useful).sorted() + eligible.sorted()
  }

  func has(_ name: String) -> Bool { members(of: name) != nil }

  func members(of name: String) -> [String]? {
    let own = known.contains(name) ? [name] : nil
    return declared[name].map { (own ?? []) + $0 } ?? own ?? (name == "all" ? hosts : groups[name])
  }

  /// `a*` does not match the group `all`.
  func members(where matches: (String) -> Bool) -> [String] {
    var seen: Set<String> = []
    let grouped = groupNames.filter { $0 != "all" && $0 != "ungrouped" && matches($0) }.flatMap {
      groups[$0] ?? []
    }
    return (grouped + hosts.filter(matches)).filter { seen.insert($0).inserted }
  }
}
