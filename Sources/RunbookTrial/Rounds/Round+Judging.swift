import RunbookCore
import RunbookEngine

/// What a round has left on the hosts, once its rollback has ended.
extension Round {
  /// Compares until nothing differs, or for some seconds: a rollback may end before its service has followed it.
  func judge(_ state: RunState, reported: Set<String>) async throws(TrialError) {
    let start = ContinuousClock.now
    let hasCrossedPoint = outcome.hasCrossedPoint
    var isFirst = true
    while true {
      await noteWhatIsCovered()
      outcome.verdict = outcome.timeline.verdict(excuses) {
        isSetAside($0, by: state.runID)
      } stays: { task in
        stays(.init(task: task, isRollback: false))
          || hasCrossedPoint && state.tasks[task]?.undo == TaskState.RollbackProgress.none
      }
      if hasUndoable, isFirst || !outcome.checks.isEmpty {
        judge(await run.askChecks(as: answers.first))
      }
      let changes = outcome.verdict.leftovers.filter { !$0.isUncompared }.map(\.change).filter {
        !reported.contains($0.item.name)
      }
      let checks = outcome.checks.filter { !reported.contains($0.key.name) }
      let isDown =
        changes.contains { $0.item.isActivity && $0.after == nil } || checks.values.contains(false)
      if changes.isEmpty && checks.isEmpty
        || ContinuousClock.now - start > .seconds(isDown ? 10 : 2)
      {
        return
      }
      try? await Task.sleep(for: .milliseconds(500))
      // What the checks have written is no work of the runbook.
      let known = Set(outcome.verdict.leftovers.map(\.change.item))
      let late = try await run.hosts.look().filter { known.contains($0.item) }
      outcome.timeline.periods.append(Timeline.Period(work: [], changes: late))
      isFirst = false
    }
  }

  func noteWhatIsCovered() async {
    for survey in run.hosts.surveys {
      let covered: Set<String> = await survey.covered
      let isBooted: Bool = covered.contains("redis") && run.hosts.boot != nil
      excuses.covered[survey.host] = covered.union(isBooted ? [Excuses.bootedRedis] : [])
    }
  }

  /// What is named after the run, and the directory of a `stash`.
  private func isSetAside(_ leftover: Timeline.Leftover, by run: String) -> Bool {
    if case .stash? = leftover.step.flatMap(index.step)?.action {
      return leftover.change.after?.isDirectory == true
    }
    return leftover.isByRollback && leftover.change.item.name.contains(run)
  }

  /// Repeats each `no rollback` action that has left no data. If that restores something, it had put an earlier change
  /// into effect, which is still there.
  func findStale() async throws(TrialError) {
    let firsts = Dictionary(outcome.timeline.periods.flatMap(\.changes).map { ($0.item, $0) }) {
      first, _ in first
    }
    var turned = Array(outcome.doubtfulChecks.keys)
    for path in outcome.done.map(\.path).withoutRepeats {
      let kept = outcome.verdict.kept.filter { $0.value == path }.keys
      guard let step = index.step(path), case (.run?, .refused) = (step.action, step.rollback),
        kept.allSatisfy({
          $0.isActivity || $0.name.hasSuffix(":settings") || $0.name.hasPrefix("/run/")
        }),
        !kept.isEmpty || !turned.isEmpty
      else { continue }
      // It may wait for a change that is gone now.
      for (task, key) in progression.attempts where task.step == path {
        _ = try await run.repeatAction(key, seconds: 20)
      }
      let restored = try await run.hosts.lookUntilQuiet(for: .seconds(1), excuses).filter {
        kept.contains($0.item) && $0.after == firsts[$0.item]?.before
      }
      let now = await run.askChecks(as: answers.first)
      let checks = turned.filter { now.holds[$0] == answers.first.holds[$0] }
      turned.removeAll(where: checks.contains)
      if restored.isEmpty, checks.isEmpty { continue }
      let changes = restored.map { HostChange(item: $0.item, before: $0.after, after: $0.before) }
      outcome.stale.append(
        Stale(step: path, changes: changes.sorted { $0.item < $1.item }, checks: checks))
    }
  }

  /// In a mixed round, only the checks that the last step's action and rollback have left turned can be blamed.
  private func judge(_ now: CheckAnswers) {
    let changed = now.changes(since: answers.first).filter {
      excuses.reason(for: $0.key.name) == nil
    }
    let own = answers.beforeLast.flatMap { answers.afterUndo?.changes(since: $0) } ?? [:]
    outcome.checks = changed.filter { !outcome.isMixed || own[$0.key] == $0.value }
    outcome.unasked = Set(outcome.firstAnswers.holds.keys).subtracting(now.holds.keys)
    outcome.doubtfulChecks = changed.filter { outcome.checks[$0.key] == nil }
  }
}
