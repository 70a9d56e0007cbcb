import RunbookCore
import RunbookReport

/// What a run has left that a new run must not build on: a temporary change, a failed rollback, or part of a rollout.
///
/// A failed backup leaves none of these, so it is simply tried again.
package struct HalfDone: Sendable {
  /// `has left drain on db-1 in place`
  package let text: String
  private let tasks: [TaskID]
  /// Nil if the run is over, so that only another run can mend it.
  private let inputs: [String: Value]?

  /// - Parameter mindsTemporaryChanges: false if a person has allowed new runs to pass those. All else still counts.
  init?(_ state: RunState, mindsTemporaryChanges: Bool = true) {
    if [.succeeded, .closed].contains(state.outcome) || state.copiedTo != nil { return nil }
    func names(_ ids: [TaskID]) -> String { Words.list(state.inWords(ids), most: 3) }
    let isOver = state.outcome == .rolledBack
    let stuck = state.tasks(where: \.isUndoneBadly).map(\.id)
    inputs = isOver ? nil : state.binding.inputs
    if !isOver, mindsTemporaryChanges, let temporary = state.temporaryChanges.unlessEmpty {
      (text, tasks) = ("has left \(names(temporary)) in place", temporary)
    } else if !isOver, !stuck.isEmpty {
      (text, tasks) = ("has failed to undo \(names(stuck))", stuck)
    } else {
      tasks =
        ((isOver ? [] : Self.brokenRollout(in: state)) + Self.unproven(in: state)).withoutRepeats
      if tasks.isEmpty { return nil }
      text = "has left a rollout half done at \(names(tasks))"
    }
  }

  /// Whether a later run has done the same steps on the same hosts, with the same inputs.
  func isMended(by success: RunState) -> Bool {
    let done = Set(
      success.tasks(where: \.hasSucceeded).map { TaskID($0.id.step, on: $0.id.target) })
    let isRenamed = { (id: TaskID) in success.index.step(id.step) == nil }
    let (isWhole, hosts) = (
      success.binding.selection == nil, Set(success.binding.hosts.map(\.name))
    )
    return inputs?.allSatisfy { success.binding.inputs[$0.key] ?? $0.value == $0.value } ?? true
      && tasks.allSatisfy { id in
        done.contains(TaskID(id.step, on: id.target))
          || isWhole
            && (isRenamed(id) && id.host.map(hosts.contains) ?? true || success.hasDropped(id.host))
      }
  }

  /// The failed changes that a new run may skip because of their `unless`, and go on to other hosts.
  private static func unproven(in state: RunState) -> [TaskID] {
    state.tasks { task in
      guard task.hasFailed, !task.isUndoneWell, let step = state.index.step(task.id.step),
        step.changesHost, !step.unless.isEmpty
      else { return false }
      return ByHand.hasActed(task.id, in: state)
        || task.isTouched && !rollouts(of: task, in: state).isEmpty
    }.map(\.id)
  }

  /// The unfinished tasks of a `rolling` that has changes in place. Work without a rollback, such as a dump, is none.
  private static func brokenRollout(in state: RunState) -> [TaskID] {
    let standing = state.tasks { task in
      state.hasChangedHost(task) && !task.isUndoneWell && !state.isUnchanged(task)
        && state.index.step(task.id.step)?.isUndoneAtEnd != true
        && state.index.step(task.id.step)?.reasonForNoRollback == nil
    }
    let changed = Set(standing.flatMap { rollouts(of: $0, in: state) })
    if changed.isEmpty { return [] }
    return state.tasks {
      !$0.hasSucceeded && $0.outcome != .abandoned
        && !changed.isDisjoint(with: rollouts(of: $0, in: state))
    }.map(\.id)
  }

  private static func rollouts(of task: TaskState, in state: RunState) -> [Int] {
    let loops = state.index.node(of: task.id.step).map { state.index.loops[$0] } ?? []
    return loops.filter { $0.loop?.items == nil }.map(\.id)
  }
}

extension RunState {
  /// Whether the host is no longer in the run's inventory.
  fileprivate func hasDropped(_ host: String?) -> Bool {
    host != nil && !(binding.hosts + (binding.outside ?? [])).contains { $0.name == host }
  }
}
