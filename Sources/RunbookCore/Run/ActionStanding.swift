/// What has become of the last action that a task has started.
///
/// An action is done when it has exited with 0, or when a person says so. Nothing else counts: a check that looks for a
/// backup also finds half of one. A done action starts again only after a `Ruling`, or if its step is safe to repeat.
package enum ActionStanding: Sendable {
  /// No action has started since the task was last undone, or was reopened after a success.
  case none
  case done
  /// It has ended by itself, with another status.
  case failed
  /// A timeout, a cancel or a signal has ended it.
  case stopped
  /// It has left no exit status.
  case unknown

  package init(of id: TaskID, in state: RunState) {
    guard let action = state.standingAction(of: id) else {
      self = .none
      return
    }
    if action.end?.status == 0 || state.ruling(on: id) == .accepted {
      self = .done
    } else if let end = action.end, !action.wasInDoubt {
      self = end.timedOut || end.cancelled || end.status ?? 0 > 128 ? .stopped : .failed
    } else {
      self = .unknown
    }
  }
}

/// A decision about one attempt's action. It lapses when the action starts again.
struct Ruling: Codable, Hashable, Sendable {
  enum Kind: Codable, Hashable, Sendable {
    case accepted
    case rerun
    /// The operator has seen that `unless` holds, and wants the action all the same.
    case rerunDespiteUnless
  }

  let attempt: AttemptKey
  let kind: Kind
}

extension RunState {
  /// The attempt that `ActionStanding` judges. One that is in flight does not count yet.
  package func standingAction(of id: TaskID) -> AttemptState? {
    guard let task = tasks[id], task.isTouched else { return nil }
    for key in task.attempts.dropFirst(task.attemptsBeforeRerun).reversed()
    where !inFlight.contains(key) {
      guard let attempt = attempts[key] else { continue }
      if attempt.mayHaveActed { return attempt }
      if attempt.attempt.purpose == .rollback, attempt.end?.status == 0 { return nil }
    }
    return nil
  }

  func ruling(on id: TaskID) -> Ruling.Kind? {
    guard let ruling = tasks[id]?.ruling, ruling.attempt == standingAction(of: id)?.id else {
      return nil
    }
    return ruling.kind
  }

  /// Whether a retry of the task leaves its action out, and repeats only its checks and outputs.
  ///
  /// An `upload` compares checksums again. That repeats nothing, and notices a local file that has been corrected.
  package func keepsAction(of id: TaskID) -> Bool {
    guard ActionStanding(of: id, in: self) == .done, let step = index.step(id.step),
      step.changesHost
    else { return false }
    return !step.rerunIfInterrupted && step.action?.transfer == nil
      && [nil, .accepted].contains(ruling(on: id))
  }

  /// Whether a retry of the task's rollback repeats only its checks. Its code has exited with 0, and is not edited.
  package func keepsRollback(of id: TaskID) -> Bool {
    guard let done = tasks[id]?.uncheckedRollback, let step = step(of: id, .rollback) else {
      return false
    }
    return step.isUndoneAnytime != true && step.rollbackText?.first == done
  }

  /// The failed tasks whose action or rollback starts again only with `--rerun`.
  package var leftOutByResume: [TaskID] {
    let forward = (reopenable + retriedWithTheirScopes).withoutRepeats.filter { id in
      tasks[id]?.hasFailed == true
        && (keepsAction(of: id) || tasks[id]?.outcome == .failed(.unfinished))
    }
    return forward + tasks { $0.isUndoneBadly && keepsRollback(of: $0.id) }.map(\.id)
  }

  /// The step's `unless`, for the task's next attempt or the one in flight.
  package func unless(of id: TaskID, _ step: Step) -> [Check] {
    step.unless.isEmpty || ruling(on: id) == .rerunDespiteUnless ? [] : step.unless
  }

  /// Whether the task's rollback has to wait for a person. An action that did not succeed may have failed because its
  /// result was already there, and then its rollback destroys what the run has never made:
  ///
  ///     run `createdb app`  rollback `dropdb app`
  ///
  /// A failure that an operator has accepted is no success here: it may have had that very cause.
  package func rollbackLacksReason(_ id: TaskID) -> Bool {
    guard let task = tasks[id], !task.isDecided, !task.ignoresLostOutputs,
      task.isTouched || task.changeLog.hasRecords,
      task.changeLog.hasRecords || lastAction(of: id)?.end?.status != 0,
      let undo = UndoPlan(of: id, in: self).passes.first, undo.step.needsReasonToUndo
    else { return false }
    let actions =
      undo.record?.attempts.compactMap { attempts[$0] } ?? lastAction(of: id).map { [$0] } ?? []
    let guards = undo.step.requires + undo.step.unless
    return !actions.isEmpty
      && !actions.contains { action in
        guard let end = action.end else {
          return !guards.isEmpty || task.ruling == Ruling(attempt: action.id, kind: .accepted)
        }
        // A guard that an adoption has added since says nothing about this attempt.
        return end.status == 0 || guards.contains { !$0.isAskedOnHost }
          || action.answers.contains { [.require, .unless].contains($0.stage) && $0.survey == nil }
      }
  }
}
