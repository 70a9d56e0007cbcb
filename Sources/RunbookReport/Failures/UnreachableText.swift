import RunbookCore

/// Unreachable hosts, grouped if their messages are the same.
///
///     ✗ db-2 and db-3 can't be reached: connection refused
///         Not run  gather/facts and gather/logs
///         To do    see whether sshd runs there
struct UnreachableText {
  struct Entry {
    var host: Target
    var reason: String
    /// What to do about it, where that is known.
    var remedy: String?
    /// The steps that it had to be left out of.
    var missed: [StepPath] = []
  }

  let state: RunState
  /// More blocks than these are only counted.
  private static let most = 12

  private struct GroupKey: Hashable {
    var reason: String
    var remedy: String?
    var missed: [StepPath]
  }

  /// - Parameter entries: one for each host.
  func lines(_ entries: [Entry]) -> [Line] {
    var order: [GroupKey] = []
    var groups: [GroupKey: [Entry]] = [:]
    for entry in state.inInventoryOrder(entries, by: \.host.name) {
      let likeness = likeness(entry)
      if groups[likeness] == nil { order.append(likeness) }
      groups[likeness, default: []].append(entry)
    }
    var lines = order.prefix(Self.most).flatMap { block($0, groups[$0] ?? []) }
    let left = order.dropFirst(Self.most).reduce(0) { $0 + (groups[$1]?.count ?? 0) }
    if left > 0 { lines.append(Line("and \(Words.count(left, "other host")) can't be reached")) }
    return lines
  }

  private func block(_ likeness: GroupKey, _ entries: [Entry]) -> [Line] {
    let isAlone = entries.count == 1
    var line = Line()
    line.append(ShownState.failed.glyph)
    line.append(" " + Words.list(entries.map { Words.host($0.host) }), .strong)
    line.append(" can't be reached: " + (isAlone ? entries[0].reason : likeness.reason))
    var lines = [line]
    if !likeness.missed.isEmpty {
      // A step in a loop is missed once for each item.
      var named: Set<StepPath> = []
      lines.append(Detail.notRun.line(Words.list(likeness.missed.filter { named.insert($0).inserted })))
    }
    if let remedy = isAlone ? entries[0].remedy : likeness.remedy {
      lines.append(Detail.toDo.line(remedy))
    }
    return lines
  }

  /// The grouping key: reason and remedy without the host's address, which the inventory has anyway. A remedy
  /// that contains a command keeps the address.
  private func likeness(_ entry: Entry) -> GroupKey {
    let likeness = GroupKey(reason: entry.reason, remedy: entry.remedy, missed: entry.missed)
    guard let address = entry.host.name.flatMap({ state.binding.host($0) })?.address else {
      return likeness
    }
    var bare = likeness
    bare.reason = state.withoutPlace(entry.reason, of: entry.host)
    if let remedy = entry.remedy, !remedy.contains("`") {
      bare.remedy = remedy.replacing(address, with: "each of them")
    }
    return bare
  }
}

extension RunState {
  /// `root@10.0.0.1 port 22: connection refused` as `connection refused`: the inventory has the rest.
  func withoutPlace(_ reason: String, of host: Target) -> String {
    guard let address = host.name.flatMap({ binding.host($0) })?.address,
      let mark = reason.firstRange(of: "@\(address) port "),
      !reason[..<mark.lowerBound].contains(" ")
    else { return reason }
    let rest = reason[mark.upperBound...].drop(while: \.isNumber)
    return rest.hasPrefix(": ") ? String(rest.dropFirst(2)) : "the host" + rest
  }

  /// Sorts by the inventory's order of hosts; the local machine comes first.
  func inInventoryOrder<Element>(
    _ elements: [Element], by host: (Element) -> String?
  ) -> [Element] {
    let places = hostPositions
    func place(_ element: Element) -> Int { host(element).map { places[$0] ?? .max } ?? -1 }
    return elements.enumerated()
      .sorted { (place($0.element), $0.offset) < (place($1.element), $1.offset) }
      .map(\.element)
  }
}
