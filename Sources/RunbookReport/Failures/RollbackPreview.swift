import RunbookCore

/// What a rollback of the whole run would undo, and what it would leave. Made from the journal alone.
package struct RollbackPreview: Hashable, Sendable {
  package enum Verdict: String, Hashable, Sendable {
    case wouldUndo
    /// The step says `no rollback`, or what its rollback needs is gone.
    case cannotUndo
    /// The rollback stops at this step.
    case pointOfNoReturn
    /// The step has a rollback, but does not follow the point of no return.
    case protected
    /// An operator has skipped its rollback, or left its host behind.
    case skipped
    /// The rollback would stop for an operator's decision.
    case inDoubt
  }

  /// Tasks of one step that have the same verdict.
  package struct Entry: Hashable, Sendable {
    package var verdict: Verdict
    package var tasks: [TaskID]
    /// `install on db-1 and db-2`
    package var name: String
    /// How the tasks would be undone, or why not.
    package var detail: String
    /// For a rollback that waits because its action did not succeed: the code that a person would let run.
    package var code: [String] = []
  }

  /// A task as `rollback --dry-run --json` and the API describe it.
  package struct Record: JSONRecord {
    let run: String
    let step: StepPath
    let host: String?
    let delegate: String?
    let batch: [Int]?
    let verdict: String
    let detail: String
    let code: String?
  }

  /// Entries that would be undone are in the order of the rollback.
  package private(set) var entries: [Entry] = []
  /// The temporary changes that it would make again, and then take back.
  private var reinstated: [String] = []

  package static let lostBackup: Phrase = Phrase(
    english: "its backup is gone, so the rollback first stops for a decision",
    french: "sa sauvegarde a disparu : le retour arrière s'arrête d'abord pour une décision")

  package init(_ state: RunState) {
    let tasks = Dictionary(grouping: state.tasks.values, by: \.id.step)
    let skipped = Set(state.skippedRollbacks)
    for step in state.index.steps {
      let own = (tasks[step.path] ?? []).sorted { $0.id.description < $1.id.description }
      if let point = step.pointOfNoReturn, !state.isNoReturnOverridden {
        add(.pointOfNoReturn, own.filter(state.hasCrossed).map(\.id), point.reason, state)
      } else if let reason = step.reasonForNoRollback {
        add(
          .cannotUndo, own.filter { $0.isTouched || state.mayBeActing($0) }.map(\.id), reason, state
        )
      }
      for task in own {
        if let by = task.rollbackSkippedBy, skipped.contains(task.id) {
          add(.skipped, [task.id], "skipped by \(by)", state)
        }
        if let doubt = task.doubt, doubt != .backupLost, doubt != .actionUnfinished,
          task.undo != .none || step.rollbackText == nil && !step.isSafeToRepeat
            || doubt.mayBeRunning
        {
          add(
            .inDoubt, [task.id], FailureWords.of(doubt, host: state.site(of: task.id).name), state)
        }
      }
    }
    for (id, what) in StillChanged(state, isRunning: false, nil).remainders {
      add(.cannotUndo, [id], what.english, state)
    }
    for step in state.removedSteps {
      let changed = (tasks[step.path] ?? []).filter { $0.isTouched && !$0.isUndoneWell }
      add(.cannotUndo, changed.map(\.id), "the adopted runbook no longer has this step", state)
    }
    let orphaned = ChangeRecord.orphaned(in: state)
    for step in orphaned.map(\.step).withoutRepeats {
      add(.cannotUndo, orphaned.filter { $0.step == step }, ChangeRecord.reasonForOrphans, state)
    }
    let barrier = state.barrier()
    let protected = state.undoOrder(state.index.root, Instance(""), isForecast: true) {
      !state.mayUndo($0, despite: barrier)
    }
    for group in protected where state.index.step(group[0].step)?.isApply != true {
      let pending = group.filter { state.tasks[$0]?.isUndoneWell != true }
      add(.protected, pending, "protected by the point of no return", state)
    }
    for group in state.permittedUndoOrder(state.index.root, Instance(""), isForecast: true) {
      var pending = group.filter { state.tasks[$0]?.isUndoneWell != true }
      add(
        .skipped, pending.filter { state.isLeftBehind($0) },
        "its host is left behind", state)
      pending.removeAll { state.isLeftBehind($0) }
      let lost: [TaskID] = pending.filter { state.tasks[$0]?.isBackupGone == true }
      add(.cannotUndo, lost, Self.lostBackup.english, state)
      pending.removeAll(where: Set(lost).contains)
      guard let step = pending.first.flatMap({ state.index.step($0.step) }) else { continue }
      var how = "revert " + (step.action?.line ?? step.name)
      if case .code(let code, _) = step.rollback { how = "`\(code.firstLine)`" }
      if let block = step.undoneBy {
        how = "undone by " + block
        for id in pending {
          guard let reason = state.reasonThatBlockLeaves(id) else { continue }
          add(.cannotUndo, [id], reason, state)
          pending.removeAll { $0 == id }
        }
      }
      let mixed = pending.compactMap { id in MixedRollback(of: id, in: state).map { (id, $0.text) }
      }
      add(
        .inDoubt, mixed.map(\.0).filter { state.tasks[$0]?.doubt == nil }, mixed.first?.1 ?? "",
        state)
      let waiting: [(id: TaskID, code: [String])] = pending.filter(state.rollbackLacksReason).map {
        ($0, RollbackCode(of: $0, in: state).lines)
      }
      for alike in ReportPage.grouped(waiting, by: \.code) {
        add(
          .inDoubt, alike.map(\.id), FailureWords.of(.actionUnfinished, host: nil), state,
          code: alike[0].code)
      }
      add(.wouldUndo, pending, how, state)
    }
    let again = state.reinstatements(
      toUndo: entries.filter { $0.verdict == .wouldUndo }.flatMap(\.tasks))
    reinstated = ReportPage.grouped(again, by: \.step).map { $0[0].step + state.place($0) }
  }

  /// The entries that are not only about hosts that the run has left behind.
  func onRemainingHosts(of state: RunState) -> RollbackPreview {
    var preview = self
    preview.entries.removeAll {
      $0.tasks.allSatisfy { state.isLeftBehind($0) }
    }
    return preview
  }

  /// Whether the rollback would leave none of the run's changes in place.
  package var isComplete: Bool {
    entries.allSatisfy { $0.verdict == .wouldUndo || $0.verdict == .inDoubt }
  }

  /// The changes that would stay; empty if the rollback is complete.
  package var warning: [Line] {
    section("This rollback stops at the point of no return:", .pointOfNoReturn)
      + section("This rollback cannot undo:", .cannotUndo, .skipped, .protected)
  }

  /// The tasks at which the rollback would wait for a person.
  package var decisions: [Line] { section("In doubt, to be decided first:", .inDoubt) }

  package var lines: [Line] {
    let undone = section("It would undo, in this order:", .wouldUndo)
    return warning + decisions
      + (undone.isEmpty ? [Line("There is nothing to undo.")] : undone)
      + (reinstated.isEmpty
        ? []
        : [
          Line(
            "To do so, it would repeat \(Words.list(reinstated, most: 8)), and take that back afterwards."
          )
        ])
  }

  /// The entries with these verdicts under a heading; empty if there are none.
  func section(_ heading: String, _ verdicts: Verdict...) -> [Line] {
    let chosen = entries.filter { verdicts.contains($0.verdict) }
    guard let width = chosen.map({ Printable.width($0.name) }).max() else { return [] }
    return [Line(heading)]
      + chosen.flatMap { entry -> [Line] in
        var line = Line("    ")
        line.append(entry.name, .strong)
        line.pad(to: 4 + width)
        line.append("  " + entry.detail)
        return [line] + entry.code.map { Line("        " + $0) }
      }
  }

  /// One JSON object per task, each on its own line.
  package func records(run: String) -> [Record] {
    entries.flatMap { entry in
      entry.tasks.map {
        Record(
          run: run, step: $0.step, host: $0.host, delegate: $0.target.delegate,
          batch: $0.batch.unlessEmpty,
          verdict: entry.verdict.rawValue, detail: entry.detail,
          code: entry.code.unlessEmpty?.joined(separator: "\n"))
      }
    }
  }

  private mutating func add(
    _ verdict: Verdict, _ ids: [TaskID], _ detail: String, _ state: RunState, code: [String] = []
  ) {
    guard let step = ids.first?.step else { return }
    let ids = ids.count > 1 ? state.inInventoryOrder(ids, by: \.host) : ids
    entries.append(
      Entry(verdict: verdict, tasks: ids, name: step + state.place(ids), detail: detail, code: code)
    )
  }
}
