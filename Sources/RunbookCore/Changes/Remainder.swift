/// Something that the rollback of a task has left on its host, although it has ended.
package struct Remainder: Hashable, Sendable {
  package enum Cause: Hashable, Sendable {
    /// The rollback's code has exited with `$reprise_partly` in this attempt. Its last lines say what remains.
    case admitted(AttemptKey)
    /// This attempt of the rollback has failed to undo an action that had failed too.
    case failedToo(AttemptKey)
    /// The change of the attempt with this number was not undone, because the rollback needs that output of it.
    case lacksOutput(String, attempt: Int)
  }

  /// `$reprise_partly`. It has this meaning only for built-in actions, and for code that names the variable.
  package static let status: Int = 197

  package var task: TaskID
  package var cause: Cause

  /// The attempt of the rollback whose output says more.
  package var attempt: AttemptKey? {
    switch cause {
    case .admitted(let key), .failedToo(let key): key
    case .lacksOutput: nil
    }
  }

  package static func all(in state: RunState) -> [Remainder] {
    state.tasks { $0.isUndoneWell && $0.changeLog != ChangeLog() }
      .sorted { $0.id.description < $1.id.description }
      .flatMap { task in
        let lacking = UndoPlan(of: task.id, in: state).lacking.map { record, output in
          Cause.lacksOutput(
            output,
            attempt: record.attempts.first.flatMap { state.attempts[$0] }?.attempt.number ?? 1)
        }
        let ran: [Cause] = task.changeLog.admissions.map {
          state.attempts[$0]?.end?.status == status ? .admitted($0) : .failedToo($0)
        }
        // What an operator has skipped is named as such.
        return (ran + (task.rollbackSkippedBy == nil ? lacking : [])).map {
          Remainder(task: task.id, cause: $0)
        }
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
  }
}
