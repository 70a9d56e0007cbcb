@testable import RunbookCore

/// What must be true on the machines when the engine says that the run has ended.
extension Auditor {
  mutating func checkEnd(_ outcome: RunOutcome) {
    for execution in running.values.sorted(by: { $0.token < $1.token }) {
      if let host = execution.host, let member = members[host], leftBehind.contains(member.id) {
        continue
      }
      report(.running, "\(execution) is still running")
    }
    switch outcome {
    case .succeeded:
      for step in model.steps where step.undo != nil && step.conditions.allSatisfy(mustHold) {
        checkCoverage(of: step)
      }
      checkUndone([.atEnd])
    case .rolledBack: checkUndone([.atEnd, .onRollback])
    case .failed, .cancelled, .rollbackFailed, .closed: break
    }
  }

  /// Whether a step reads an output whose only host is not in the run. A default does not replace a
  /// value that was lost with its host.
  var lacksValue: Bool {
    guard members[RunbookModel.head].map(isSelected) != true else { return false }
    let isLost = members[RunbookModel.head].map { leftBehind.contains($0.id) } ?? true
    return model.steps.flatMap(\.sources).compactMap(model.step).contains {
      $0.place == .head && (!$0.hasDefault || $0.isLasting || isLost)
    }
  }

  /// A lasting output counts only if it never had another value.
  private func mustHold(_ condition: RunbookModel.Condition) -> Bool {
    switch condition {
    case .input(let value): model.input == value
    case .output(let step, let value):
      told[step] == [value] && model.step(step)?.hasDefault == false
    }
  }

  private mutating func checkCoverage(of step: Step) {
    let done = standing.union(keptWhileAway).union(step.undo == .atEnd ? undone : [])
    for item in step.itemLoop == nil ? [nil] : RunbookModel.items.map(Optional.some) {
      for choice in requiredMembers(of: step) {
        let shares = choice.map { Share(step: step.id, member: $0?.id, item: item) }
        guard done.isDisjoint(with: shares) else { continue }
        let hosts = choice.map { $0?.name ?? "local" }.joined(separator: " or ")
        report(.skipped, "it succeeded without \(step.name) on \(hosts) \(item ?? "")")
      }
    }
  }

  /// One of each list must have got the step. Nil is the engine's machine.
  private func requiredMembers(of step: Step) -> [[Member?]] {
    let selected = model.members.filter(isSelected)
    switch step.place {
    case .local: return step.isInRolling ? selected.map { [$0] } : [[nil]]
    case .all(let zone): return selected.filter { zone == nil || $0.zone == zone }.map { [$0] }
    case .head: return selected.filter { $0.name == RunbookModel.head }.map { [$0] }
    case .leader(let finder):
      let names = told[finder] ?? []
      let leaders = selected.filter { names.contains($0.name) }
      // In a `rolling`, a leader that moves may be in none of the batches when their turn comes.
      let isSure = leaders.count == names.count && (names.count == 1 || !step.isInRolling)
      return isSure && !leaders.isEmpty ? [leaders] : []
    }
  }

  private mutating func checkUndone(_ kinds: [RunbookModel.Undo]) {
    let left = standing.filter { share in
      model.step(share.step)?.undo.map(kinds.contains) ?? false
        && !(share.member.map(leftBehind.contains) ?? false)
    }
    for text in left.map({ "\($0.step) on \($0.member.map { "h\($0)" } ?? "local")" }).sorted() {
      report(.notUndone, "act \(text) was not undone")
    }
  }
}
