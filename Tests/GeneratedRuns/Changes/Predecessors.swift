/// Judges that no action follows an action that has run nowhere, although the runbook gives it a host.
struct Predecessors {
  /// By action, the unconditional actions that have come before it, unedited, in every version of the runbook.
  private var earlier: [Int: [RunbookModel.Step]] = [:]
  /// The hosts that have been in every version of the inventory.
  private var members: [RunbookModel.Member]
  private var succeeded: Set<Int> = []
  /// The operator has overridden a missed step.
  var isOverridden: Bool = false

  init(_ model: RunbookModel) {
    members = model.members
    for step in model.steps { earlier[step.id] = Self.actions(before: step, in: model) }
  }

  mutating func adopt(_ edited: RunbookModel) {
    members = members.filter(edited.members.contains)
    for (id, steps) in earlier {
      let now: [RunbookModel.Step] =
        edited.step(id).map { Self.actions(before: $0, in: edited) } ?? []
      earlier[id] = steps.filter(now.contains)
    }
  }

  /// Takes note of an action. Returns an earlier one that it should have waited for.
  mutating func missed(by execution: Execution) -> RunbookModel.Step? {
    if execution.succeeds { succeeded.insert(execution.step) }
    if isOverridden { return nil }
    return earlier[execution.step]?.first { !succeeded.contains($0.id) && hasHost($0) }
  }

  private func hasHost(_ step: RunbookModel.Step) -> Bool {
    switch step.place {
    case .head: members.contains { $0.name == RunbookModel.head }
    case .all(let zone): members.contains { zone == nil || $0.zone == zone }
    case .local, .leader: false
    }
  }

  /// A batch or an item may go on without the steps of another, and so may the hosts of a block that was rolled back.
  private static func actions(before step: RunbookModel.Step, in model: RunbookModel)
    -> [RunbookModel.Step]
  {
    model.steps.prefix { $0.id != step.id }.filter {
      $0.undo != nil && $0.conditions.isEmpty && !$0.isInLoop
        && !$0.blocks.contains { $0.policy == .rollback }
    }
  }
}
