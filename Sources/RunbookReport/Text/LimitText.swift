import RunbookCore

/// Describes which hosts of each group remain under `--limit`.
package enum LimitText {
  /// `Only on db-1: 1 of the 3 hosts of db, none of control`; nothing where nothing was limited.
  package static func lines(_ plan: Plan, _ binding: Binding) -> [Line] {
    guard let lost = binding.lost else { return [] }
    let groups = plan.groups.compactMap { group -> String? in
      guard let gone = lost[group.id]?.count else { return nil }
      let left = binding.groups[group.id]?.count ?? 0
      return left == 0
        ? "none of \(group.name)" : "\(left) of the \(left + gone) hosts of \(group.name)"
    }
    return [
      Line(
        "Only on \(Words.list(binding.hosts.map(\.name))): " + groups.joined(separator: ", "),
        .attention)
    ]
  }

  /// ` only on db-1`, to append to a sentence; empty without a limit.
  static func only(_ words: [String]) -> String {
    words.isEmpty ? "" : " only on " + Words.list(words)
  }
}
