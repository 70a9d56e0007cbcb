/// A rollback that reaches changes of two versions: one that was kept although a correction has replaced what it ran
/// with, and one that was made since. If `name` is corrected here and `backup` is kept, the rollback of `migrate`
/// restores one database from the dump of another:
///
///     step backup { run `dump "$name" >saved` rollback `rm saved` }
///     step migrate { run `migrate "$name"` rollback `restore "$name" <saved` }
///
/// A script can read any input unseen, and can pass anything on in a file. So the code is not searched for a connection
/// between the two. An operator is asked, once for the whole rollback.
package struct MixedRollback: Hashable, Sendable {
  /// The step that ran before the correction.
  package let older: StepPath
  /// The step that ran after it. Nil if the rollback of `older` would itself use an edited `shell`.
  package let newer: StepPath?

  package init?(of id: TaskID, in state: RunState) {
    guard state.corrections.hasKept, let own = state.tasks[id],
      let step = UndoPlan(of: id, in: state).passes.first?.step, step.mayMixVersions
    else { return nil }
    let isOutdated: Bool = Self.isOutdated(own, in: state)
    for earlier in Self.changes(before: id, in: state) {
      if isOutdated, Self.ran(earlier, after: own) {
        (older, newer) = (id.step, earlier.id.step)
        return
      }
      if Self.ran(own, after: earlier), Self.isOutdated(earlier, in: state) {
        (older, newer) = (earlier.id.step, id.step)
        return
      }
    }
    guard isOutdated, state.corrections.hasEditedShell else { return nil }
    (older, newer) = (id.step, nil)
  }

  /// Nil also if the operator has already let such a rollback run.
  package static func needingConsent(_ id: TaskID, in state: RunState) -> MixedRollback? {
    state.corrections.mayMix ? nil : MixedRollback(of: id, in: state)
  }

  /// The kept steps that a rollback would ask about once the run has gone on.
  package static func foreseen(in state: RunState) -> [StepPath] {
    let kept: [TaskState] = state.tasks {
      $0.hasSucceeded && $0.isTouched && state.corrections.outdatedTasks.contains($0.id)
    }
    let outdated: [StepPath] = Dictionary(grouping: kept, by: \.id.step)
      .filter { isOutdated($0.value[0], in: state) }.map(\.key)
    let open: [Step] = state.index.steps.filter {
      ($0.isChange || $0.canBeUndone) && !state.tasksToCome(of: $0).isEmpty
    }
    return state.index.steps.filter { old in
      old.changesHost && old.isUndoneAtEnd != true && outdated.contains(old.path)
        && open.contains { new in
          let isLater: Bool = state.index.follows(Instance(new.path), Instance(old.path))
          return (isLater ? new : old).mayMixVersions
        }
    }.map(\.path)
  }

  private static func isOutdated(_ task: TaskState, in state: RunState) -> Bool {
    guard state.corrections.outdatedTasks.contains(task.id), let had = task.changeLog.pinned,
      let step = state.index.step(task.id.step)
    else { return false }
    let now: ChangeRecord = ChangeRecorder(step, in: state).presentArguments(of: task.id)
    return state.corrections.hasEditedShell || had.user != now.user
      || had.action?.source != now.action?.source
      || had.values.contains { name, value in now.values[name] ?? value != value }
  }

  /// Whether a correction lies between the task and a kept one. A step with only a rollback has no attempt to tell by.
  private static func ran(_ task: TaskState, after kept: TaskState) -> Bool {
    task.editsAtStart > kept.editsAtStart
      || task.attempts.isEmpty && task.changeLog.pinned == nil
  }

  /// Of each earlier step whose change stands, the task on the same host or else its first. A loop that only the
  /// earlier step is in counts by its first iteration, which is the oldest.
  private static func changes(before id: TaskID, in state: RunState) -> [TaskState] {
    let earlier: [Step] = state.index.steps.prefix { $0.path != id.step }.filter {
      $0.changesHost && $0.isUndoneAtEnd != true
    }
    return earlier.reversed().compactMap { step in
      let depth: Int = state.index.node(of: step.path).map(state.index.batchDepth) ?? 0
      let shared: [Int] = state.sharedBatch(of: id.instance, with: step.path)
      let place: Instance = Instance(
        step.path, batch: Array((shared + repeatElement(1, count: depth)).prefix(depth)))
      let targets: [Target] = [id.target] + (state.steps[place]?.hosts.prefix(1) ?? [])
      return targets.lazy.compactMap { state.tasks[TaskID(step.path, on: $0, batch: place.batch)] }
        .first { $0.hasSucceeded && $0.isTouched && !$0.isUndoneWell }
        .flatMap { state.index.follows(id.instance, place) ? $0 : nil }
    }
  }
}

extension Step {
  /// A file action is undone from its own backup, and a temporary change is taken back on the way forward too.
  fileprivate var mayMixVersions: Bool {
    rollbackText != nil && isUndoneAtEnd != true && isApply != true
  }
}
