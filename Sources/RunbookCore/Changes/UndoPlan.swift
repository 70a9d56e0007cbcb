/// The executions that undo one task: one for each distinct change, newest first. Two changes are distinct if their
/// rollbacks would get other values, or run as other users. Here `resume --adopt --input version=v2` after a failure
/// with `v3` makes two:
///
///     run `mkdir "rel/$version"`  check `healthy`  rollback `rm -r "rel/$version"`
package struct UndoPlan {
  package struct Pass {
    /// What the pass does about the step's own `apply`, which runs as the user that the step has now.
    package enum Apply {
      /// It follows the undo, if a file has changed.
      case follows
      /// A later pass runs it.
      case isPostponed
      /// An earlier pass has restored its files, so it runs although the host notes no change.
      case isDue
      /// The files are restored, and it is all that is left.
      case alone
    }

    /// With the action whose change is to be undone.
    package var step: Step
    /// Nil if the run's state has the values.
    package var record: ChangeRecord?
    package var apply: Apply = .follows
    /// The pass undoes the task's last action.
    var isNewest: Bool = true
    /// An output of that action that the rollback needs, and that the record lacks.
    var missingOutput: String?
    /// The pass undoes only attempts that failed, and that a later one has superseded. Its failure stops nothing.
    var isBestEffort: Bool = false
    /// For each pass that follows, the names whose values tell this one from it.
    var distinguishing: [Set<String>] = []
  }

  /// Those that have not succeeded yet, but for the last one of a rollback that has ended.
  package private(set) var passes: [Pass] = []
  /// The changes that can't be undone, each with the output that its rollback lacks.
  private(set) var lacking: [(record: ChangeRecord, output: String)] = []

  /// - Parameter isWhole: includes the passes that have succeeded.
  package init(of id: TaskID, in state: RunState, isWhole: Bool = false) {
    guard let step = state.index.step(id.step) else { return }
    let records = ChangeRecord.all(of: id, in: state)
    guard let task = state.tasks[id], !records.isEmpty else {
      passes = [Pass(step: step)]
      return
    }
    let table = state.plan.environments[step.environment]
    let user = state.user(of: id)
    let changes = Self.distinct(
      records, step, state.plan, as: step.isApply == true ? .some(user) : nil)
    let undone = isWhole ? [] : task.changeLog.undone
    for change in changes.reversed() where undone.isDisjoint(with: change.record.attempts) {
      add(change, of: changes, table, state)
    }
    if step.apply != nil, step.rollback == .byAction,
      changes.contains(where: { $0.record.user != user })
    {
      postponeApply(of: step, as: user, oldest: changes[0].record)
    } else if step.apply != nil || step.isApply == true {
      repeatApply(from: undone.isEmpty ? 1 : 0, state)
    }
    distinguishPasses()
  }

  /// If some passes are done, and the task had ended after the change that is next: its `endOrder` then. The tasks that
  /// have ended since are undone first.
  static func earlierEnd(of id: TaskID, in state: RunState) -> Int? {
    guard state.tasks[id]?.changeLog.undone.isEmpty == false,
      state.index.step(id.step)?.isApply != true
    else { return nil }
    return UndoPlan(of: id, in: state).passes.first?.record?.endOrder
  }

  private mutating func add(
    _ change: Change, of changes: [Change], _ table: NameTable, _ state: RunState
  ) {
    // For the last action, an operator may still know the value, or its host may.
    let mayBeDecided = change.isNewest && (changes.count == 1 || !change.record.unknown.isEmpty)
    // A default must not undo what a real value has restored.
    let missing =
      change.missingOutput(table)
      ?? change.identity.unset.filter { name in
        changes.contains { $0.record.hasRead(name) || $0.record.unknown.contains(name) }
      }.min()
    if !mayBeDecided, let missing { return lacking.append((change.record, missing)) }
    let hasFailed = change.record.attempts.allSatisfy { state.attempts[$0]?.end?.status ?? 0 != 0 }
    passes.append(
      Pass(
        step: change.step, record: change.record, isNewest: change.isNewest, missingOutput: missing,
        isBestEffort: hasFailed && !change.isNewest && !change.record.isBuiltIn
          && change.step.isApply != true))
  }

  /// Other users restore the files, so a last pass applies them as the step's present user.
  private mutating func postponeApply(of step: Step, as user: String?, oldest: ChangeRecord) {
    for position in passes.indices { passes[position].apply = .isPostponed }
    var record = oldest
    (record.attempts, record.user) = ([], user)
    passes.append(Pass(step: step, record: record, apply: .alone, isNewest: false))
  }

  /// One undo restores all files of the task, but each `apply` may be for another service.
  private mutating func repeatApply(from first: Int, _ state: RunState) {
    for position in passes.indices.dropFirst(first) {
      let attempts = passes[position].record?.attempts ?? []
      if attempts.contains(where: { state.attempts[$0]?.end?.isUnchanged != true }) {
        passes[position].apply = .isDue
      }
    }
  }

  private mutating func distinguishPasses() {
    for position in passes.indices.dropLast() {
      let own =
        passes[position].apply == .isPostponed ? [:] : passes[position].record?.values ?? [:]
      passes[position].distinguishing = passes[(position + 1)...].map { later in
        Set(own.keys.filter { own[$0] != later.record?.values[$0] })
      }
    }
  }

  /// Oldest first. Equal changes are undone in the place of the first, so that the oldest undo has the last word.
  ///
  /// - Parameter user: replaces the users of the records.
  private static func distinct(
    _ records: [ChangeRecord], _ step: Step, _ plan: Plan, as user: String??
  ) -> [Change] {
    let table = plan.environments[step.environment]
    let varying = Set(records.flatMap(\.values.keys)).filter { name in
      records.contains { $0.values[name] != records[0].values[name] }
    }
    let inScripts = StepReads(step, table, isRollback: true).readByScripts(varying, in: plan)
    var changes: [Change] = []
    for (position, var record) in records.enumerated() {
      if let user { record.user = user }
      guard var change = Change(record, step, table, alsoReading: inScripts) else { continue }
      change.isNewest = position == records.count - 1
      if let twin = changes.firstIndex(where: {
        $0.record.isBuiltIn == record.isBuiltIn && $0.identity.isAlike(change.identity)
      }) {
        change.record.endOrder = changes[twin].record.endOrder
        change.record.firstSuccess = changes[twin].record.firstSuccess ?? record.firstSuccess
        change.record.attempts.insert(contentsOf: changes[twin].record.attempts, at: 0)
        changes[twin] = change
      } else {
        changes.append(change)
      }
    }
    return changes
  }

  /// A record with the step that undoes it.
  private struct Change {
    var record: ChangeRecord
    var step: Step
    var isNewest: Bool = false
    /// The record, reduced to what the rollback reads.
    var identity: ChangeRecord

    /// Nil if neither the step nor its earlier version can undo the record.
    init?(
      _ record: ChangeRecord, _ current: Step, _ table: NameTable, alsoReading others: Set<String>
    ) {
      self.record = record
      step = current
      if record.isBuiltIn {
        (step.action, step.rollback) = (record.action, .byAction)
        if !current.changesFiles { step.apply = record.apply }
      } else if current.rollback == .byAction {
        (step.action, step.rollback) = (record.action, record.rollback)
      }
      guard step.canBeUndone else { return nil }
      // The host has one history for all that a task has written as one user.
      var reader = step
      if step.action?.file != nil { reader.action = nil }
      reader.user = nil
      let reads = StepReads(reader, table, isRollback: true)
      let tested = Set(step.rollbackChecks.flatMap(\.names))
      func isRead(_ name: String) -> Bool { reads.mentions(name) || tested.contains(name) }
      identity = ChangeRecord(
        user: record.user, action: reader.action, rollback: step.rollback,
        values: record.values.filter { isRead($0.key) || others.contains($0.key) },
        unset: record.unset.filter(isRead),
        unknown: record.unknown.filter(isRead))
    }

    func missingOutput(_ table: NameTable) -> String? {
      let reads = StepReads(step, table, isRollback: true)
      let tested = Set(step.rollbackChecks.flatMap(\.names))
      return identity.unknown.min()
        ?? identity.unset.filter {
          identity.values[$0] == nil && (reads.needs($0) || tested.contains($0))
        }.min()
    }
  }
}

extension UndoPlan.Pass {
  /// Whether the check judges this pass. It waits for the last pass that gives it the same values.
  package func isJudged(by check: Check, _ table: NameTable) -> Bool {
    if distinguishing.isEmpty { return true }
    var reader = step
    (reader.action, reader.user, reader.apply, reader.rollback) = (nil, nil, nil, .notNeeded)
    reader.builtInRollbackChecks = [check]
    let reads = StepReads(reader, table, isRollback: true)
    return distinguishing.allSatisfy {
      $0.contains { reads.mentions($0) || check.names.contains($0) }
    }
  }
}

extension RunState {
  /// The step as the task's present attempt runs it. A rollback may undo an action that an adoption has since replaced.
  package func step(of id: TaskID, _ purpose: Attempt.Purpose) -> Step? {
    switch purpose {
    case .forward: index.step(id.step)
    case .rollback: UndoPlan(of: id, in: self).passes.first?.step ?? index.step(id.step)
    }
  }
}
