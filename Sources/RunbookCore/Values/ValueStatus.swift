/// Whether a value can be used now. A task that reads several has the status of the first that is not current.
///
/// If the leader changes after the answer, `$leader` is stale for `fence`, and the question is asked again:
///
///     step find on any db { output leader from `who-leads` lasting }
///     step approve { confirm "Fence $leader?" }
///     step fence { run `fence "$leader"` no rollback "it stays fenced" }
package enum ValueStatus: Hashable, Sendable {
  case current
  /// It has changed since it was read, or may have.
  case stale(Staleness)
  /// Nothing has set it. This is the failure of a task that needs it.
  case absent(Failure)
  /// It had a value, which is no longer known.
  case lost([LostOutput])

  /// What rests on the old value.
  package enum Staleness: Hashable, Sendable {
    /// Only the reading itself, which can be repeated.
    case reading
    /// The choice of the task's host, or of a way without a question. The text says which.
    case decision(String)
    /// These answers. None if they are already being asked for again.
    case approval([TaskID])
    /// These approvals, which were for the proposal before an edit. None if they are already being asked for again.
    case proposal([TaskID])
    /// The answers to these questions, which are open in an iteration that the scheduler has left.
    case unanswered([TaskID])
  }
}

extension ValueStatus {
  /// Of an output of the task itself. One that the task's last action may have set is never `absent`.
  init(ofOutput name: String, of id: TaskID, in state: RunState) {
    let task = state.tasks[id]
    // An adoption may have moved a secret output, or another host of an `on any` step may have replaced it.
    lazy var isForgotten =
      state.index.secretFlow.contains(id.step, name)
      && state.secretWriters[state.slot(of: name, by: id)] != id
    // A new owner reloads a secret output for masking, even if the action has run again since and failed.
    if let task, task.changeLog.sharesOutputs, !task.hasSucceeded,
      let last = state.lastForwardAttempt(of: task), last.end?.verdict == .actionFailed,
      last.end?.status != 0, !last.wasInDoubt, state.index.secretFlow.contains(id.step, name)
    {
      self = .absent(.output(name, "it has no value"))
    } else if task?.changedSecrets.contains(name) == true
      || task?.outputsSet.contains(name) == true && isForgotten
    {
      self = .lost([LostOutput(writer: id, name: name, cause: .changed)])
    } else if task?.outputsSet.contains(name) == true {
      self = .current
    } else if task?.isTouched == true, let action = state.lastAction(of: id),
      action.end?.status == 0 || action.wasInDoubt
    {
      self = .lost([LostOutput(writer: id, name: name, cause: .unread)])
    } else {
      self = .absent(.output(name, "it has no value"))
    }
  }

  /// The action has or may have succeeded, but the value was never read.
  var isUnread: Bool {
    switch self {
    case .lost(let outputs): outputs.contains { $0.cause == .unread }
    case .current, .stale, .absent: false
    }
  }
}
