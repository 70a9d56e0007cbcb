import RunbookCore

/// Describes which hosts of each group remain under `--limit`.
package enum LimitText {
  /// What a run leaves out from its start.
  package static func lines(_ plan: Plan, _ binding: Binding) -> [Line] {
    let omitted = binding.omitted == nil ? [] : RunState(plan: plan, binding: binding).omittedSteps
    return hosts(plan, binding) + (omitted.isEmpty ? [] : [Line("Not selected: " + Words.list(omitted, most: 12), .attention)])
  }

  /// `Only on db-1: 1 of the 3 hosts of db, none of control`; nothing where nothing was limited.
  private static func hosts(_ plan: Plan, _ binding: Binding) -> [Line] {
    guard let lost = binding.lost else { return [] }
    let steps = binding.delegates == nil ? [] : PlanIndex(plan).steps
    func servesOnlyAsDelegate(_ group: GroupID) -> Bool {
      steps.contains { $0.delegate == group } && !steps.contains { $0.group == group }
    }
    let groups = plan.groups.compactMap { group -> String? in
      guard let gone = lost[group.id]?.count, !servesOnlyAsDelegate(group.id) else { return nil }
      let left = binding.groups[group.id]?.count ?? 0
      return left == 0
        ? "none of \(group.name)" : "\(left) of the \(left + gone) hosts of \(group.name)"
    }
    let members = Set(binding.groups.values.joined())
    return [
      Line(
        "Only on \(Words.list(binding.hosts.map(\.name).filter(members.contains))): " + groups.joined(separator: ", "),
        .attention)
    ]
  }

  /// Before the start: the steps that the limit is known to leave without hosts.
  package static func warning(_ state: RunState) -> [Line] {
    let steps = Narrowing(state).skippedSteps
    if steps.isEmpty { return [] }
    var line = Line("warning", .attention)
    line.append(": --limit leaves no host for \(Words.list(steps, most: 12))")
    return [line]
  }

  /// For a preview: what a run would be refused for, unless that is overridden.
  static func refusals(_ state: RunState) -> [Line] {
    let limited: String? = HostlessSteps(state).foreseen.map { steps, change in
      "`\(change)` would run without " + Words.list(steps.map { "`\($0)`" }, most: 12)
    }
    return [limited, omittedGuards(state)].compactMap(\.self).map { Line($0 + "; that needs the override skipped-guard", .attention) }
  }

  /// The guards that a selection of steps leaves out, as half a sentence.
  package static func omittedGuards(_ state: RunState) -> String? {
    OmittedGuards(state).all.map { guards, change in
      "`\(change)` would run without the \(guards.count == 1 ? "guard" : "guards") " + Words.list(guards.map { "`\($0)`" }, most: 20)
    }
  }

  /// ` only on db-1`, to append to a sentence; empty without a limit.
  static func only(_ words: [String]) -> String {
    words.isEmpty ? "" : " only on " + Words.list(words)
  }
}
