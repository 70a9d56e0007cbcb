/// Finds the guards that a `StepSelection` leaves out, while a change that they protect still runs. With
/// `--start-at purge`, that is `idle`:
///
///     step idle on web { require `no_clients` }
///     step purge on web { run `purge` no rollback "it is a cache" }
package struct OmittedGuards {
  private let narrowing: Narrowing
  private var state: RunState { narrowing.state }
  private var index: PlanIndex { state.index }

  package init(_ state: RunState) { narrowing = Narrowing(state) }

  /// Before the run: all such guards, and the first change that lacks one.
  package var all: (guards: [StepPath], change: StepPath)? {
    guard state.binding.omitted != nil else { return nil }
    let found = index.steps.filter { $0.isChange && mayRun($0) && !narrowing.removes($0) }
      .map { (guards: guards(of: $0), change: $0.path) }.filter { !$0.guards.isEmpty }
    return found.first.map { (found.flatMap(\.guards).withoutRepeats, $0.change) }
  }

  func guards(of change: Step) -> [StepPath] {
    (state.binding.omitted ?? []).compactMap(index.step).filter { step in
      guard !step.followsOthers, !narrowing.isRuledOutByInputs(step) else { return false }
      return step.answerers != nil || mayDecideApproval(step)
        || protects(step, change) && !state.isInRejectedAlternative(step.path)
    }.map(\.path)
  }

  private func protects(_ step: Step, _ change: Step) -> Bool {
    let shared = blocks(around: step, change)
    if shared.contains(where: { $0.undoneAtEnd.contains(step.path) }) { return true }
    guard precedes(step, change) else {
      return step.isReadOnlyGuard && shared.contains(where: rollsBack)
    }
    return step.isGuard || change.pointOfNoReturn != nil
  }

  private func rollsBack(_ block: PlanIndex.Node) -> Bool {
    if case .sequence(.rollback, _, _) = block.kind { true } else { index.isAlternative(block.id) }
  }

  private func mayRun(_ step: Step) -> Bool {
    !state.omits(step.path) && !narrowing.isRuledOutByInputs(step)
  }

  /// In a loop, a health check after the change guards the next iteration.
  private func precedes(_ step: Step, _ later: Step) -> Bool {
    index.follows(Instance(later.path), Instance(step.path))
      || blocks(around: step, later).contains { $0.loop != nil }
  }

  /// What a step does can reach the condition of a named approver in any way, also through a file.
  private func mayDecideApproval(_ step: Step) -> Bool {
    index.namedQuestions.compactMap { index.step(index[$0].name) }.contains {
      mayRun($0) && narrowing.isDecidedDuringRun($0) && precedes(step, $0)
    }
  }

  private func blocks(around step: Step, _ other: Step) -> [PlanIndex.Node] {
    index.ids(around: step.path).filter(index.ids(around: other.path).contains).map { index[$0] }
  }
}
