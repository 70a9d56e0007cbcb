import RunbookCore
import RunbookReport

/// What a run has left that a new run must not build on: a temporary change, a failed rollback, or part of a rollout.
///
/// A failed backup leaves none of these, so it is simply tried again.
package struct HalfDone: Sendable {
  /// `has left drain on db-1 in place`
  package let text: String

  init?(_ state: RunState) {
    if state.outcome?.isFinal == true { return nil }
    func names(_ ids: [TaskID]) -> String { Words.list(state.inWords(ids), most: 3) }
    let stuck = state.tasks(where: \.isUndoneBadly).map(\.id)
    if let temporary = state.owedAtEnd.unlessEmpty {
      text = "has left \(names(temporary)) in place"
    } else if !stuck.isEmpty {
      text = "has failed to undo \(names(stuck))"
    } else if let unfinished = (Self.brokenRollout(in: state) + Self.unproven(in: state))
      .withoutRepeats.unlessEmpty
    {
      text = "has left a rollout half done at \(names(unfinished))"
    } else {
      return nil
    }
  }

  /// The changes that have failed their checks, and that a new run would skip because of their `unless`.
  private static func unproven(in state: RunState) -> [TaskID] {
    state.tasks {
      $0.hasFailed && !$0.isUndoneWell && ByHand.hasActed($0.id, in: state)
        && state.index.step($0.id.step).map { $0.changesHost && !$0.unless.isEmpty } == true
    }.map(\.id)
  }

  /// The unfinished tasks of a `rolling` that has changes in place. Work without a rollback, such as a dump, is none.
  private static func brokenRollout(in state: RunState) -> [TaskID] {
    func rollouts(_ task: TaskState) -> [Int] {
      let loops = state.index.node(of: task.id.step).map { state.index.loops[$0] } ?? []
      return loops.filter { $0.loop?.items == nil }.map(\.id)
    }
    let standing = state.tasks { task in
      state.hasChangedHost(task) && !task.isUndoneWell && !state.isUnchanged(task)
        && state.index.step(task.id.step)?.reasonForNoRollback == nil
    }
    let changed = Set(standing.flatMap(rollouts))
    if changed.isEmpty { return [] }
    return state.tasks {
      !$0.hasSucceeded && $0.outcome != .abandoned && !changed.isDisjoint(with: rollouts($0))
    }.map(\.id)
  }
}
