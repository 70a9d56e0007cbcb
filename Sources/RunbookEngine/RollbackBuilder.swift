import RunbookCore

/// Makes the frames of the next pass of a task's rollback, with the values and the user of the change that it undoes.
struct RollbackBuilder {
  private let id: TaskID
  private let pass: UndoPlan.Pass
  /// Has the run's present state.
  private let present: ExchangeBuilder
  /// Has the values of the pass.
  private let past: ExchangeBuilder

  var step: Step { pass.step }

  /// Nil if no change of the task can be undone.
  init?(of id: TaskID, _ builder: ExchangeBuilder) {
    guard let pass = UndoPlan(of: id, in: builder.state).passes.first else { return nil }
    self.init(of: id, pass, builder)
  }

  init(of id: TaskID, _ pass: UndoPlan.Pass, _ builder: ExchangeBuilder) {
    self.id = id
    self.pass = pass
    present = builder
    past = ExchangeBuilder(builder.state.asSeen(by: id, in: pass), builder.vault)
  }

  func exchange(_ attempt: Attempt, now: Timestamp) -> Exchange? {
    var step = step
    // The empty `apply` still clears the host's notes of what is pending.
    if pass.apply == .isPostponed { step.apply = Code(text: ":", origin: step.origin) }
    let isAlone = pass.apply == .alone
    guard let action = isAlone ? past.applyAlone(id, step) : past.action(id, step, .rollback) else {
      return nil
    }
    let fileGuard = isAlone ? [] : past.fileGuard(id, step, .rollback)
    var exchange = past.exchange(
      attempt.key, fileGuard + [action] + checks(all: false), id, step, attempt: attempt.number,
      isUndoing: true)
    exchange.environment = present.state.keepingDrained(exchange.environment, of: id)
    // Only the action itself hands over to the engine.
    exchange.environment["reprise_handover"] = nil
    if !fileGuard.isEmpty {
      exchange.environment.merge(LaterWork(after: id, in: present.state, now: now).variables) { $1 }
    }
    exchange.environment["reprise_siblings"] = SiblingLines.checksums(
      for: id, step, in: present.state)
    if step.rollback == .byAction {
      exchange.environment["reprise_done"] = hasLeftSomething(before: attempt.key) ? "yes" : ""
      if let task = present.state.tasks[id], task.isBackupGone, task.isDecided {
        exchange.environment["reprise_leave"] = "yes"
      }
    }
    if isAlone || pass.apply == .isDue
      || step.isApply == true && ApplyTrigger(of: id, in: present.state).isDueToAnotherUser
    {
      exchange.environment["reprise_due"] = "yes"
    }
    if Remainder.mayBeAdmitted(by: step, table) {
      exchange.environment["reprise_partly"] = String(Remainder.status)
    }
    return exchange
  }

  func poll(_ task: TaskState, key: String) -> Exchange {
    let isSettling = if case .settling = task.undo { true } else { false }
    var exchange = past.exchange(
      key, checks(all: isSettling), id, step, attempt: task.attempts.count, isUndoing: true)
    exchange.environment = present.state.keepingDrained(exchange.environment, of: id)
    return exchange
  }

  /// One probe of the files that the change has left or kept.
  func exchange(_ key: String, limit: Int, probing select: (BuiltInRollback) -> ActionProgram?)
    -> Exchange?
  {
    guard let program = step.action?.kind.rollback.flatMap(select) else { return nil }
    let probe = Exchange.Probe(
      stage: .require, index: 0, script: past.script(for: program, id, step), limit: limit)
    var exchange = past.exchange(key, [.probe(probe)], id, step, attempt: 1)
    exchange.environment["reprise_done"] = hasLeftSomething(before: nil) ? "yes" : ""
    return exchange
  }

  private var table: NameTable { present.state.plan.environments[step.environment] }

  private func checks(all: Bool) -> [Exchange.Item] {
    past.probes(.check, step.rollbackChecks, id, step) { all || pass.isJudged(by: $0, table) }
  }

  /// Whether the host must still have the change's backup: the action made a change, and no earlier rollback was
  /// interrupted or failed only its check (either may have finished and removed the backup).
  private func hasLeftSomething(before current: AttemptKey?) -> Bool {
    let state = present.state
    // Even an action that failed has left something, if a clean-up has removed it.
    if state.tasks[id]?.isBackupGone == true { return true }
    let attempts = (state.tasks[id]?.attempts ?? []).compactMap { state.attempts[$0] }.filter {
      $0.attempt.purpose == .rollback || pass.record?.attempts.contains($0.id) != false
    }
    let earlier = attempts.filter { $0.id != current }
    // An attempt that ran only `apply` has left no note if none was pending, or if another user wrote the file.
    let mayOnlyApply = step.apply != nil && !step.unless.isEmpty
    if mayOnlyApply, pass.apply == .isPostponed { return false }
    let withoutFile =
      state.tasks[id].map { PendingApply(step, $0, in: state).attemptsWithoutFile } ?? []
    let succeeded = earlier.filter { !withoutFile.contains($0.id) }.last {
      $0.end?.status == 0 && $0.end?.isUnchanged != true
    }
    return succeeded?.attempt.purpose == .forward
      && !earlier.contains {
        $0.attempt.purpose == .rollback
          && ($0.end?.status == nil || $0.wasInDoubt || $0.end?.cancelled == true)
          && !$0.isStoppedByGuard
      }
  }
}
