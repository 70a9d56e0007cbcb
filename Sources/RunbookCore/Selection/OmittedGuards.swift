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
    let found = index.steps.filter {
      ($0.changesHost || $0.pointOfNoReturn != nil) && mayRun($0) && !narrowing.removes($0)
    }
    .map { (guards: guards(of: $0), change: $0.path) }.filter { !$0.guards.isEmpty }
    return found.first.map { (found.flatMap(\.guards).withoutRepeats, $0.change) }
  }

  func guards(of change: Step) -> [StepPath] {
    (state.binding.omitted ?? []).compactMap(index.step).filter { step in
      guard !step.followsOthers, precedes(step, change), !narrowing.isRuledOutByInputs(step) else {
        return false
      }
      if step.answerers != nil || mayDecideApproval(step, before: change) { return true }
      let protects =
        step.isGuard || step.pointOfNoReturn != nil
        || step.action == nil && !step.rollbackCodes.isEmpty
      return (protects || change.pointOfNoReturn != nil) && !isInRejectedAlternative(step)
    }.map(\.path)
  }

  private func mayRun(_ step: Step) -> Bool {
    !state.omits(step.path) && !narrowing.isRuledOutByInputs(step)
  }

  /// In a loop, a health check after the change guards the next iteration.
  private func precedes(_ step: Step, _ later: Step) -> Bool {
    index.follows(Instance(later.path), Instance(step.path))
      || blocks(around: step).contains {
        index[$0].loop != nil && blocks(around: later).contains($0)
      }
  }

  /// What a step does can reach the condition of a named approver in any way, also through a file.
  private func mayDecideApproval(_ step: Step, before change: Step) -> Bool {
    index.namedQuestions.compactMap { index.step(index[$0].name) }.contains {
      mayRun($0) && narrowing.isDecidedDuringRun($0) && precedes(step, $0) && precedes($0, change)
    }
  }

  /// Another alternative of its `first of` runs instead, as it would after a failure.
  private func isInRejectedAlternative(_ step: Step) -> Bool {
    blocks(around: step).contains {
      index.isAlternative($0) && state.omits(node: $0)
        && index[$0].parent.map(state.omits(node:)) == false
    }
  }

  private func blocks(around step: Step) -> [Int] {
    Array(sequence(first: index.node(of: step.path) ?? index.root) { index[$0].parent })
  }
}
