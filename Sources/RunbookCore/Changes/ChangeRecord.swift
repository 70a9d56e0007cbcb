/// What a task has acted with. Its rollback works from this, whatever the runbook and its values say by then.
package struct ChangeRecord: Codable, Hashable, Sendable {
  /// The attempts that made the change, oldest first. A step without an action numbers its records instead.
  package var attempts: [AttemptKey] = []
  /// Nil is the account of the connection.
  package var user: String?
  var action: Action?
  var rollback: Rollback
  /// The step's own. It loads the restored files if an adoption has left the step without any.
  var apply: Code?
  /// Each `apply` of a phase that the action has triggered.
  var phaseApplies: [StepPath: Code]?
  /// The task's `endOrder` after these attempts, if it has run again since.
  var endOrder: Int?
  /// The same, for the first time that the task had succeeded with this change.
  var firstSuccess: Int?
  /// By the name under which the step reads them. No secret is among them.
  var values: [String: Value] = [:]
  /// The step's own outputs that were not set, because the action failed. `values` has their defaults.
  var unset: Set<String> = []
  /// The step's own outputs that may have a value, which was never read or is not stored.
  var unknown: Set<String> = []

  /// The record's word on a name: nil if it has none, and `.some(nil)` if the name has no value.
  subscript(name: String) -> Value?? {
    if let value = values[name] { return value }
    return unset.contains(name) ? .some(nil) : nil
  }

  func hasRead(_ output: String) -> Bool { values[output] != nil && !unset.contains(output) }

  /// Whether the action undoes itself.
  var isBuiltIn: Bool { action?.kind.rollback != nil }

  /// Whether an adoption has replaced the action by one whose rollback, if it has any, can't undo this change.
  func isOrphan(of step: Step) -> Bool {
    switch (step.rollback, rollback) {
    case (.code, _), (.refused, _), (.noReturn, _), (_, .notNeeded): false
    case (.notNeeded, _): action != nil
    case (.byAction, .refused), (.byAction, .noReturn): !isBuiltIn
    case (.byAction, .code), (.byAction, .byAction): false
    }
  }

  /// The `apply`s that would load the restored files, but that the step has lost along with its action.
  func lostApplies(of step: Step, in state: RunState) -> [String] {
    guard let phaseApplies, !step.changesFiles,
      attempts.contains(where: { state.attempts[$0]?.end?.isUnchanged != true })
    else { return [] }
    let present = state.index.applies(around: step.path)
    // One with another path may be the same, in a phase that was renamed.
    let codes = present.map { state.index.step($0)?.action?.code?.text }
    return phaseApplies.filter { !present.contains($0.key) && !codes.contains($0.value.text) }
      .map(\.value.firstLine).sorted()
  }

  /// Whether both stand for the same work, wherever their code is written. An unknown value is like no other.
  func isAlike(_ other: ChangeRecord) -> Bool {
    (user, values, unset) == (other.user, other.values, other.unset) && unknown.isEmpty
      && other.unknown.isEmpty && (rollback == .notNeeded) == (other.rollback == .notNeeded)
      && isBuiltIn == other.isBuiltIn && (!isBuiltIn || action?.source == other.action?.source)
  }
}

/// The records of one task. Most tasks have none: while nothing has changed, the run's state is their record.
struct ChangeLog: Codable, Hashable, Sendable {
  /// The records of the attempts before the last one, oldest first.
  var earlier: [ChangeRecord] = []
  /// The record of the last attempt, once the run's values have moved on. It has only those outputs that have moved.
  var pinned: ChangeRecord?
  /// The attempts whose change is undone, while that of others is not.
  var undone: Set<AttemptKey> = []
  /// What rollbacks of the task have left behind. It is still there if the task runs again.
  var remainders: [Remainder.Cause] = []
  /// The task's `endOrder` when it was reopened, until its next attempt starts.
  var lastEnd: Int?
  /// The same, if it had succeeded.
  var lastSuccess: Int?
  /// How many attempts the task had when it was last found done.
  var provenAttempts: Int = 0
  /// The task had succeeded without an action before it was reopened.
  var wasPassed: Bool = false
  /// The attempts that only ran the `apply` of an action in doubt, whose checks held.
  var applying: Set<AttemptKey> = []
  /// Why the text that an attempt has printed is no value.
  var unreadable: [AttemptKey: String] = [:]
  /// The run's values of the task's outputs may be those of an older attempt, another `on any` host or another alternative.
  var sharesOutputs: Bool = false
  /// A command has removed a backup that the rollback needs, or the host has said that one is missing.
  var isBackupGone: Bool = false

  var hasRecords: Bool { pinned != nil || !earlier.isEmpty || sharesOutputs }

  /// Whether a change was made to files, whatever the step's action is now.
  var hasFileRecords: Bool {
    pinned?.action?.changesFiles == true || earlier.contains { $0.action?.changesFiles == true }
  }

  /// Some changes are undone, and one of the others may be to files.
  var isAmidFiles: Bool {
    !undone.isEmpty && (pinned?.isBuiltIn == true || earlier.contains(where: \.isBuiltIn))
  }

  /// The value of `sharesOutputs` for an attempt that is about to start.
  static func sharesOutputs(of id: TaskID, in state: RunState) -> Bool {
    state.index.part(of: id.step) { step in
      step.canBeUndone && step.changesHost
        && step.outputs.contains { output in
          let slot = state.slot(of: output.name, by: id)
          let writers = state.outputReference(output.name, environment: step.environment)?.writers
          return step.isOnAnyHost == true || writers?.count ?? 0 > 1 || state.outputs[slot] != nil
            || state.secretWriters[slot] != nil
        }
    } == true
  }

  mutating func leave(_ causes: [Remainder.Cause]) {
    remainders += causes.filter { !remainders.contains($0) }
  }

  /// Replaces the records when a further attempt starts.
  mutating func close(_ records: [ChangeRecord]) {
    var records = records
    if let newest = records.indices.last, records[newest].firstSuccess == nil {
      records[newest].firstSuccess = lastSuccess
    }
    let standing = records.filter { undone.isDisjoint(with: $0.attempts) }
    defer { (lastEnd, lastSuccess) = (nil, nil) }
    (earlier, pinned, undone) = ([], nil, [])
    for var record in standing {
      record.endOrder = record.endOrder ?? lastEnd
      if earlier.last?.isAlike(record) == true {
        earlier[earlier.count - 1].attempts += record.attempts
        earlier[earlier.count - 1].firstSuccess = earlier.last?.firstSuccess ?? record.firstSuccess
      } else {
        earlier.append(record)
      }
    }
  }
}

extension AttemptState {
  /// The action has started, or may have.
  var mayHaveActed: Bool { attempt.purpose == .forward && (end == nil || end?.status != nil) }
}

extension Step {
  /// A change that is to stay needs its record too: an adoption may give it a rollback.
  var keepsRecords: Bool { canBeUndone || changesHost }

  var canBeUndone: Bool {
    switch rollback {
    case .code, .byAction: true
    case .notNeeded, .refused, .noReturn: false
    }
  }
}

extension TaskState {
  /// It has ended well by its own action, checks or `unless`, or by an operator's word. No condition has skipped it.
  var isProven: Bool {
    outcome == .satisfied
      ? lastAnswers.contains { $0.stage == .unless && $0.answer == .holds } : hasSucceeded
  }

  /// Whether a rollback of the step applies to this task. Without an action, it does once the run has passed the step.
  package func needsRollback(of step: Step) -> Bool {
    isTouched
      || step.action == nil && (hasSucceeded || changeLog.wasPassed && outcome != .abandoned)
  }

  /// Its last attempt has the run's present values, and the change of an earlier one was not undone.
  package var hasChangedAgain: Bool { changeLog.pinned == nil && !changeLog.earlier.isEmpty }

  package var hasRemainder: Bool { !changeLog.remainders.isEmpty }

  package func problem(ofTextPrintedBy attempt: AttemptKey) -> String? {
    changeLog.unreadable[attempt]
  }
}
