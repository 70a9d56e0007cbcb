import RunbookCore

/// A run's `StillChanged`, for a terminal.
struct StillChangedText {
  let changed: StillChanged
  let state: RunState

  /// The steps that a rollback did not undo, with the runbook's reasons.
  var notUndone: [Line] {
    let isDeclared = changed.irreversible.allSatisfy {
      state.index.step($0.step)?.reasonForNoRollback == $0.reason
    }
    return remainders + skipped
      + table(
        changed.irreversible,
        under: isDeclared ? "Not undone, as declared in the runbook:" : "Not undone:")
  }

  var remainders: [Line] {
    list(
      changed.dropped,
      under: "Perhaps left half done, because the step was dropped after its action had run:"
    ) { _ in nil }
      + outdated
      + list(
        changed.mixed,
        under: "Undone across two versions, so check the result:"
      ) { $0.rollbackCodes.first }
      + table(
        changed.remaining(in: state, ReportWords(.en)).map { ($0, $1) },
        under: state.rollbacks.isEmpty && !state.corrections.remainders.isEmpty
          ? "Still there after going back:" : "Still there after the rollback:")
  }

  private var outdated: [Line] {
    func hasRunAgain(_ id: TaskID) -> Bool { state.tasks[id]?.hasChangedAgain ?? false }
    let kept = Dictionary(grouping: changed.outdated.filter { !hasRunAgain($0) }, by: \.step)
    let rows: [(String, String)] = kept.sorted { $0.key < $1.key }.map { step, ids in
      let late: [StepPath] = state.stepsOvertaking(ids[0])
      return (
        step + state.place(ids), late.isEmpty ? "" : "\(Words.list(late)) ran after it, not before"
      )
    }
    return table(rows, under: "From before the correction, so a fresh run may differ:")
      + list(
        changed.outdated.filter(hasRunAgain),
        under: "Ran again after the correction, but the earlier attempt was not undone:"
      ) { _ in nil }
  }

  private func table(_ kept: [(step: String, reason: String)], under head: String) -> [Line] {
    if kept.isEmpty { return [] }
    let column = 4 + (kept.map { Printable.width($0.step) }.max() ?? 0)
    return [Line(head)]
      + kept.map { step, reason in
        var line = Line("    ")
        line.append(step, .strong)
        if reason.isEmpty { return line }
        line.pad(to: column)
        line.append("  " + reason)
        return line
      }
  }

  /// The changes that were to be undone even after a failure, and are not.
  var exposed: [Line] {
    ReportPage.grouped(changed.exposed) { [$0.task.step, $0.why.english] }.map { alike in
      let ids: [TaskID] = state.inInventoryOrder(alike.map(\.task), by: \.host)
      var line: Line = Line()
      line.append(ShownState.failed.glyph)
      line.append(" " + ids[0].step + state.place(ids) + " is still in effect", .strong)
      line.append(": " + alike[0].why.english)
      return line
    }
  }

  /// Outstanding work: steps that are undone at the end of a block that has not ended on their hosts, and
  /// changed files whose `apply` has not run.
  var owed: [Line] {
    let isClosed = state.closedBy != nil
    let told: Set<TaskID> = Set(changed.exposed.map(\.task))
    return inOwnWords(changed.lifted, under: "Undone for now; a resume makes it again:")
      + inOwnWords(
        (changed.temporary + awaitingRollback).withoutRepeats.filter { !told.contains($0) },
        under: isClosed ? "Not undone yet, as the run was closed first:" : "Not undone yet:")
      + list(
        changed.unapplied,
        under: "Files changed, but not applied yet"
          + (isClosed ? "; the next run of \(state.plan.name) applies them:" : ":")
      ) { $0.apply ?? $0.action?.code }
  }

  /// The changes that a failed rollback has not reached, and the one at which it has failed.
  private var awaitingRollback: [TaskID] {
    guard state.outcome == .rollbackFailed, state.rollbacks[Instance("")] != nil else { return [] }
    return RollbackPreview(state).entries.filter { $0.verdict == .wouldUndo }.flatMap(\.tasks)
  }

  /// For a run that has succeeded: temporary changes in a block that a correction has ruled out, and file actions
  /// that an operator has accepted, whose `apply` may not have run.
  var afterSuccess: [Line] {
    let ids = changed.unapplied.filter { state.tasks[$0]?.hasSucceeded == true }
    return inOwnWords(changed.temporary, under: "Still in effect, as their block was skipped:")
      + list(ids, under: "Accepted as done, but perhaps not applied:") { $0.apply }
  }

  /// Each step with its title, which says what is in effect. The code of its rollback would say the opposite.
  private func inOwnWords(_ ids: [TaskID], under head: String) -> [Line] {
    if ids.isEmpty { return [] }
    let byStep: [StepPath: [TaskID]] = Dictionary(grouping: ids, by: \.step)
    return [Line(head)]
      + (state.index.steps + state.removedSteps).flatMap { step in
        withSameItems(state.inInventoryOrder(byStep[step.path] ?? [], by: \.host)).map {
          row(step, $0)
        }
      }
  }

  /// Hosts share a row only if they have the same items and delegates.
  private func withSameItems(_ ids: [TaskID]) -> [[TaskID]] {
    ReportPage.grouped(ReportPage.grouped(ids, by: \.host)) {
      [state.itemSuffix($0)] + $0.compactMap(\.target.delegate).sorted()
    }.map {
      $0.flatMap(\.self)
    }
  }

  /// `web-2: Take out of the balancer`
  private func row(_ step: Step, _ ids: [TaskID]) -> Line {
    let hosts: [String] = ids.flatMap { id in id.host.map { [$0] } ?? state.batchHosts(of: id) ?? []
    }
    var line: Line = Line("    ")
    if !hosts.isEmpty { line.append(Words.list(hosts.withoutRepeats, most: 6) + ": ", .strong) }
    line.append((step.title ?? step.path) + state.itemSuffix(ids))
    let delegates: [String] = ids.compactMap(\.target.delegate).withoutRepeats.sorted()
    if !delegates.isEmpty { line.append(" (on \(Words.list(delegates)))") }
    return line
  }

  /// Tasks by their steps, each with its code.
  private func list(_ ids: [TaskID], under head: String, _ code: (Step) -> Code?) -> [Line] {
    if ids.isEmpty { return [] }
    let steps = Dictionary(grouping: ids, by: \.step).sorted { $0.key < $1.key }
    return [Line(head)]
      + steps.map { step, ids in
        var line = Line("    ")
        line.append(step + state.place(ids), .strong)
        if let declared = state.index.step(step), let code = code(declared) {
          let known: KnownValues = KnownValues(of: ids, declared, in: state)
          line.append("  `\(known.filled(code.firstLine, of: code))`")
        }
        return line
      }
  }

  private var skipped: [Line] {
    if changed.skipped.isEmpty { return [] }
    return RollbackPreview(state).onRemainingHosts(of: state).section(
      "Not undone, by an operator's decision:", .skipped)
  }
}
