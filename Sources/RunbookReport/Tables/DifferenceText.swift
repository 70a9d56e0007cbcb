import RunbookCore

/// What an edited runbook would change of a run, step by step, before it is adopted.
package struct DifferenceText {
  private let difference: PlanDifference
  private let state: RunState
  private let after: PlanIndex
  private let omitted: [StepPath]
  private let hosts: (added: [String], removed: [String])
  private let commands: Commands
  /// The most changed lines to show for one text.
  private static let mostLines = 12

  /// - Parameter plan: the edited one.
  package init(
    _ difference: PlanDifference, of state: RunState, to plan: Plan, _ binding: Binding,
    commands: Commands
  ) {
    let (old, new) = (Set(state.binding.groups.values.joined()), Set(binding.groups.values.joined()))
    let isListed: (String) -> Bool = { state.abandonedHosts[$0] == nil }
    hosts = (new.subtracting(old).filter(isListed).sorted(), old.subtracting(new).filter(isListed).sorted())
    self.difference = difference
    self.state = state
    after = PlanIndex(plan)
    omitted = binding.omitted ?? []
    self.commands = commands
  }

  package var lines: [Line] {
    guard !difference.isEmpty else {
      return [Line("The runbook is the same one that run \(state.runID) uses: nothing to adopt.")]
    }
    var lines = [Line("The edited runbook, compared with the one that run \(state.runID) uses:")]
    for host in hosts.added {
      lines.append(head("+ host", host, "gets every step of its groups, also those that have run"))
    }
    for host in hosts.removed {
      lines.append(head("- host", host, "gets no further step; a rollback still covers it"))
    }
    for step in difference.added {
      lines.append(
        head("+ added", step, omitted.contains(step) ? "not selected: it will not run" : isEarly(step) ? "later steps have already run: it runs next" : omitted.isEmpty ? "" : "joins the selected steps"))
    }
    for step in difference.removed { lines.append(head("- removed", step, standing(step))) }
    for names in difference.renamed {
      lines.append(head("= renamed", "\(names.old) is now \(names.new)", standing(names.old)))
    }
    // A change in shared code is one for every step that uses it.
    var shown: [PlanDifference.Part: StepPath] = [:]
    for change in difference.changed {
      lines.append(head("~ changed", change.step, standing(change.step)))
      for changed in change.parts {
        let all = part(changed)
        guard all.count > 1, let first = shown[changed] else {
          lines += all
          shown[changed] = change.step
          continue
        }
        var line = all[0]
        line.append("  as in " + first, .quiet)
        lines.append(line)
      }
    }
    if !difference.around.isEmpty {
      lines.append(head("~ changed", "settings outside the steps", ""))
      lines += difference.around.flatMap(part)
    }
    return lines
  }

  /// The temporary changes that will be made again, by their new names.
  package func repeated(_ tasks: [TaskID]) -> [Line] {
    Dictionary(grouping: tasks, by: \.step).sorted { $0.key < $1.key }.map { step, ids in
      head(
        "! repeats", step + Words.place(ids.map(\.host).withoutRepeats),
        "was undone at the end of its block, which starts again")
    }
  }

  package func kept(_ values: [KeptValues]) -> [Line] {
    values.map { head("! keeps", $0.step, "the rollback of what has run gets the old " + Words.list($0.names)) }
  }

  private func head(_ what: String, _ step: String, _ note: String) -> Line {
    var line = Line("  " + what)
    line.pad(to: 14)
    line.append(step, .strong)
    if !note.isEmpty { line.append("  " + note, .quiet) }
    return line
  }

  /// Whether a later step of the edited runbook has already run.
  private func isEarly(_ step: StepPath) -> Bool {
    let order = after.steps.map(\.path)
    guard let position = order.firstIndex(of: step) else { return false }
    let later = Set(order[(position + 1)...])
    return state.tasks.values.contains { later.contains($0.id.step) && $0.outcome != nil }
  }

  /// `done on db-1 and db-2, failed on db-3`
  private func standing(_ step: StepPath) -> String {
    let tasks = state.tasks.values.filter { $0.id.step == step && state.shown($0) != .toCome }
    guard !tasks.isEmpty else { return "has not run" }
    var hosts: [String: [String?]] = [:]
    for task in tasks.sorted(by: { $0.id.description < $1.id.description }) {
      hosts[word(state.shown(task)), default: []].append(task.id.host)
    }
    return hosts.sorted { $0.key < $1.key }.map { $0 + Words.place($1) }.joined(separator: ", ")
  }

  private func word(_ shown: ShownState) -> String {
    switch shown {
    case .done: "done"
    case .satisfied: "satisfied"
    case .running, .unwatched: "running"
    case .waiting: "waiting for approval"
    case .inDoubt: "in doubt"
    case .failed: "failed"
    case .rolledBack: "rolled back"
    case .leftOut: "skipped"
    case .toCome: "pending"
    case .abandoned: "abandoned"
    }
  }

  private func part(_ part: PlanDifference.Part) -> [Line] {
    let texts = [part.before, part.after].compactMap { $0 }
    var line = Line("      " + part.name)
    if texts.allSatisfy({ !$0.contains("\n") && $0.count < 60 }) {
      line.pad(to: 20, gap: 2)
      line.append(part.before ?? "none", part.before == nil ? .quiet : nil)
      line.append(" → ")
      line.append(part.after ?? "none", part.after == nil ? .quiet : nil)
      return [line]
    }
    let old = part.before?.split(separator: "\n", omittingEmptySubsequences: false) ?? []
    let new = part.after?.split(separator: "\n", omittingEmptySubsequences: false) ?? []
    var lines = [line]
    let changes = new.difference(from: old)
    for change in changes.removals + changes.insertions {
      guard lines.count <= Self.mostLines else {
        lines.append(Line("        … \(changes.count) lines in total", .quiet))
        break
      }
      switch change {
      case .remove(_, let text, _): lines.append(Line("        - " + text))
      case .insert(_, let text, _): lines.append(Line("        + " + text))
      }
    }
    return lines
  }
}
