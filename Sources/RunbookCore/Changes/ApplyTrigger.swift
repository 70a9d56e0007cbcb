/// The file actions behind one `apply`, of a step or of a phase, on one host.
package struct ApplyTrigger {
  private let id: TaskID
  private let state: RunState
  private let writers: [TaskState]

  package init(of id: TaskID, in state: RunState) {
    self.id = id
    self.state = state
    guard state.index.step(id.step)?.isApply == true else {
      writers = [state.tasks[id]].compactMap(\.self)
      return
    }
    let paths = state.index.applies.filter { $0.value.contains(id.step) }.keys
    writers = Self.tasks(of: Set(paths), before: id, in: state)
  }

  private static func tasks(of paths: Set<StepPath>, before id: TaskID, in state: RunState)
    -> [TaskState]
  {
    let isFlat = paths.allSatisfy {
      state.index.node(of: $0).map(state.index.batchDepth) == id.batch.count
    }
    let ids =
      isFlat
      ? paths.map { TaskID($0, on: id.target, batch: id.batch) }
      : state.tasks(inBatch: id.batch).filter { $0.target == id.target && paths.contains($0.step) }
    return ids.compactMap { state.tasks[$0] }
  }

  /// The tasks of the phase that wrote files before an adoption replaced their action.
  private var formerWriters: [TaskState] {
    guard state.isUndone(id), state.index.step(id.step)?.isApply == true else { return [] }
    let paths = state.index.steps.filter {
      !$0.changesFiles && state.index.applies(around: $0.path).contains(id.step)
    }.map(\.path)
    return Self.tasks(of: Set(paths), before: id, in: state).filter(\.changeLog.hasFileRecords)
  }

  /// Whether no file action has been on the host. After some adoptions only the host can tell.
  var isIdle: Bool {
    writers.allSatisfy(\.attempts.isEmpty) && state.removedSteps.isEmpty
      && state.originalNames.isEmpty
  }

  /// Whether another user has changed a file since the `apply` last succeeded. The host's note of that is in the
  /// other user's directory, where the `apply` does not look.
  package var isDueToAnotherUser: Bool {
    let edited = writers.filter(\.changeLog.hasRecords) + formerWriters
    if edited.isEmpty, state.proposalEdits.isEmpty { return false }
    let user = state.user(of: id)
    let applied =
      state.tasks[id]?.attempts.last { state.attempts[$0]?.end?.status == 0 }?.ordinal ?? 0
    // A writer that was undone and then reopened has no record of its user any more.
    let forgotten = writers.filter { !$0.isTouched && !state.proposalEdits.isEmpty }.flatMap(
      \.attempts)
    if forgotten.contains(where: {
      $0.ordinal ?? 0 > applied && state.attempts[$0]?.attempt.purpose == .rollback
    }) {
      return true
    }
    return edited.contains { writer in
      let foreign = ChangeRecord.all(of: writer.id, in: state).filter { $0.user != user }.flatMap(
        \.attempts)
      let undoing = writer.attempts.filter { state.attempts[$0]?.attempt.purpose == .rollback }
      return !foreign.isEmpty
        && (foreign + undoing).contains {
          $0.ordinal ?? 0 > applied && state.attempts[$0]?.end?.isUnchanged != true
        }
    }
  }
}
