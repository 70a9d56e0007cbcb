import RunbookPlan

/// The group hierarchy of an Ansible inventory, with Ansible's order of hosts and variables.
struct AnsibleGroups: Sendable {
  private struct Group: Sendable {
    var hosts: [String] = []
    var children: [String] = []
    var parents: [String] = []
    var variables: [String: JSON] = [:]
    /// The longest distance from `all`.
    var depth: Int = 1
  }

  private var groups: [String: Group] = [:]
  /// In the order of the file.
  private(set) var names: [String] = []
  /// The groups that list each host themselves.
  private(set) var direct: [String: [String]] = [:]

  /// Nil if the groups form a cycle or exceed `Limits.groupDepth`.
  init?(_ members: [JSON.Member]) {
    for member in members where member.key != "_meta" {
      let (name, content) = (member.key, member.value)
      declare(name)
      // An inventory script may give a group as a bare list of hosts.
      let hosts = Self.words(content["hosts"] ?? content)
      let children = Self.words(content["children"])
      groups[name]?.hosts += hosts
      groups[name]?.children += children
      groups[name]?.variables = content["vars"]?.members ?? [:]
      for host in hosts { direct[host, default: []].append(name) }
      for child in children {
        declare(child)
        groups[child]?.parents.append(name)
      }
    }
    guard assignDepths() else { return nil }
  }

  /// The hosts of a group as `ansible --list-hosts` orders them: its own, then those of its
  /// descendants, level by level.
  func hosts(of name: String) -> [String] {
    var start = [name]
    if name == "all" { start += (groups[name]?.children ?? []) + roots }
    var seen: Set<String> = []
    return reachable(from: start, by: \.children).flatMap { groups[$0]?.hosts ?? [] }
      .filter { seen.insert($0).inserted }
  }

  /// These groups and all that contain them.
  func withAncestors(_ names: [String]) -> [String] {
    reachable(from: names + ["all"], by: \.parents)
  }

  /// The merged variables. A deeper group wins, then a higher priority, then the later name.
  func variables(of names: [String]) -> [String: JSON] {
    names.sorted { precedence($0) < precedence($1) }.reduce(into: [:]) { result, name in
      result.merge(groups[name]?.variables ?? [:]) { $1 }
    }
  }

  /// Whether `ansible-inventory` seems to have written it. Only with `--export` do its groups have variables.
  var isExport: Bool { groups["all"]?.children.contains("ungrouped") ?? false }

  /// Those to which the groups give different values. Any file in group_vars/ wins over the inventory's own
  /// sections, and an export does not say where a value came from.
  func contestedVariables(of names: [String]) -> [String] {
    let all = names.flatMap { groups[$0]?.variables ?? [:] }.filter {
      $0.key != "ansible_group_priority"
    }
    return Dictionary(grouping: all, by: \.key).filter { Set($1.map(\.value)).count > 1 }.keys
      .sorted()
  }

  private var roots: [String] { names.filter { groups[$0]?.parents.isEmpty ?? false } }

  private func precedence(_ name: String) -> (Int, Int, String) {
    let priority = groups[name]?.variables["ansible_group_priority"]?.text.flatMap { Int($0) }
    return (groups[name]?.depth ?? 1, priority ?? 1, name)
  }

  private func reachable(from start: [String], by edges: (Group) -> [String]) -> [String] {
    var queue = start[...]
    var seen: Set<String> = []
    var found: [String] = []
    while let name = queue.popFirst() {
      guard seen.insert(name).inserted, let group = groups[name] else { continue }
      found.append(name)
      queue += edges(group)
    }
    return found
  }

  private mutating func declare(_ name: String) {
    guard groups[name] == nil else { return }
    groups[name] = Group(depth: name == "all" ? 0 : 1)
    names.append(name)
  }

  /// Visits parents before children. A group in a cycle is never reached.
  private mutating func assignDepths() -> Bool {
    var waiting = groups.mapValues(\.parents.count)
    var ready = roots
    while let name = ready.popLast(), let group = groups[name] {
      if group.depth > Limits.groupDepth { return false }
      for child in group.children {
        let depth = max(groups[child]?.depth ?? 0, group.depth + 1)
        groups[child]?.depth = depth
        waiting[child]? -= 1
        if waiting[child] == 0 { ready.append(child) }
      }
    }
    return waiting.values.allSatisfy { $0 == 0 }
  }

  private static func words(_ list: JSON?) -> [String] {
    (list?.elements ?? []).compactMap { ($0["__ansible_unsafe"] ?? $0).text }
  }
}
