/// Something that the rollback of a task has left on its host, although it has ended.
package struct Remainder: Codable, Hashable, Sendable {
  package enum Cause: Codable, Hashable, Sendable {
    /// The rollback's code has exited with `$reprise_partly` in this attempt. Its last lines say what remains.
    case admitted(AttemptKey)
    /// This attempt of the rollback has failed to undo an action that had failed too.
    case failedToo(AttemptKey)
    /// The change of the attempt with this number was not undone, because the rollback needs that output of it.
    case lacksOutput(String, attempt: Int)
    /// Someone has changed the task's files since, and an operator has chosen to leave them.
    case keptAsChanged
    /// A backup of the task's files is gone, and an operator has chosen to leave them.
    case keptWithoutBackup
    /// The files are restored, but the `apply` with this first line no longer follows the step.
    case notApplied(String)
    /// An operator has accepted the rollback in doubt, and nobody knows if the `apply` with this first line ran.
    case perhapsNotApplied(String)
    /// The run has gone back behind the task without undoing it, for this reason.
    case beforeRewind(String)
  }

  /// `$reprise_partly`. It has this meaning only for built-in actions, and for code that names the variable.
  package static let status: Int = 197

  package var task: TaskID
  package var cause: Cause
  /// The items that a forgotten task had. Its number may stand for others by now.
  package var items: [String]?

  /// The attempt of the rollback whose output says more.
  package var attempt: AttemptKey? {
    switch cause {
    case .admitted(let key), .failedToo(let key): key
    case .lacksOutput, .keptAsChanged, .keptWithoutBackup, .notApplied, .perhapsNotApplied,
      .beforeRewind:
      nil
    }
  }

  package static func all(in state: RunState) -> [Remainder] {
    state.corrections.remainders
      + state.tasks { !$0.changeLog.remainders.isEmpty }.sorted {
        $0.id.description < $1.id.description
      }
      .flatMap { task in task.changeLog.remainders.map { Remainder(task: task.id, cause: $0) } }
  }

  /// What the pass of a rollback that is about to end well leaves behind.
  ///
  /// - Parameter outcome: `accepted` if an operator ends it.
  static func causes(of id: TaskID, endingAs outcome: TaskOutcome, in state: RunState) -> [Cause] {
    guard outcome.isGood, let task = state.tasks[id] else { return [] }
    var causes: [Cause] = task.undo == .inDoubt(.changed) ? [.keptAsChanged] : []
    if task.undo == .inDoubt(.backupLost) { causes = [.keptWithoutBackup] }
    if case .accepted = outcome, causes.isEmpty, task.undo != .inDoubt(.valueLost),
      let apply = state.step(of: id, .rollback)?.apply
    {
      causes.append(.perhapsNotApplied(apply.firstLine))
    }
    if outcome == .partlyUndone, task.undo != .none, let key = task.attempts.last {
      causes.append(state.attempts[key]?.end?.status == status ? .admitted(key) : .failedToo(key))
    }
    guard task.changeLog.hasRecords else { return causes }
    let plan = UndoPlan(of: id, in: state)
    if task.doubt?.isOfComparison != true, let step = state.index.step(id.step),
      let record = plan.passes.first?.record
    {
      causes += record.lostApplies(of: step, in: state).map(Cause.notApplied)
    }
    return causes
      + plan.lacking.map { record, output in
        .lacksOutput(
          output, attempt: record.attempts.first.flatMap { state.attempts[$0] }?.attempt.number ?? 1
        )
      }
  }

  /// Whether the step's rollback can report that something remains.
  package static func mayBeAdmitted(by step: Step, _ table: NameTable) -> Bool {
    guard case .code(let code, _) = step.rollback, step.isApply != true else {
      return step.rollback == .byAction
    }
    return SecretFlow.words(of: code.text).contains("reprise_partly")
      || code.isShell && SecretFlow.words(of: table.shell).contains("reprise_partly")
  }
}

extension RunState {
  /// Whether a rollback has left any change of the run in place.
  package var hasLeftChanges: Bool {
    !skippedRollbacks.isEmpty || !notUndone.isEmpty || !Remainder.all(in: self).isEmpty
      || !corrections.mixed.isEmpty
  }
}
