/// What one run has on its hosts that another run could collide with, as far as the journal tells.
///
/// A run that has merely failed has no leftovers: its actions have ended, and its lasting changes are meant to stay.
package struct Leftovers: Sendable {
  package let run: RunState
  /// A process is driving the run, and may start an action at any moment.
  let isAtWork: Bool
  /// The attempts that may still be running: their end is not journaled, or processes have outlived it.
  private(set) var actions: [AttemptState] = []
  private(set) var temporaryChanges: [TaskID] = []

  /// - Parameter isDriven: whether the process that has last taken the run over is still alive.
  package init(of run: RunState, isDriven: Bool) {
    self.run = run
    let isPresent = isDriven && run.outcome == nil && run.owner.stopReason == nil
    isAtWork = isPresent && !run.onlyWaitsForAnswers
    // The state to which a run was copied is the only one that can settle it.
    guard run.copiedTo == nil else { return }
    actions = run.attempts.values.filter { attempt in
      let isChange: Bool =
        attempt.attempt.purpose == .rollback
        || run.index.step(attempt.task.step)?.changesHost != false
      return isChange && (attempt.end.map { !$0.survivors.isEmpty } ?? true)
    }
    // Closing a run is the decision to leave its changes as they are.
    if run.outcome?.isFinal != true { temporaryChanges = run.temporaryChanges }
  }

  package var isEmpty: Bool { !isAtWork && actions.isEmpty && temporaryChanges.isEmpty }

  /// Drops what a later, successful run of the same runbook has shown to be gone.
  ///
  /// That run could only work on a host where these actions had ended, unless either was allowed to overlap. And if it
  /// has made and undone the same temporary change, the host is back in service.
  package mutating func discount(after success: RunState) {
    guard let last = run.lastEventAt else { return }
    let later: [TaskState] = success.tasks { $0.startedAt.map { $0 > last } ?? false }
    func hosts(of tasks: [TaskState]) -> HostSet { HostSet(tasks.map(\.id.target), of: success) }
    if !success.laterRunsConsent.mayOverlap, !run.laterRunsConsent.mayOverlap {
      let changed = hosts(of: later.filter(success.hasChangedHost))
      actions.removeAll { [run] in changed.contains($0.task.target, of: run) }
    }
    let undone: [StepPath: [TaskState]] = Dictionary(
      grouping: later.filter(\.isUndoneWell), by: \.id.step)
    temporaryChanges.removeAll { [run] id in
      // A drain is over only on the delegates on which that run has ended it.
      let tasks: [TaskState] = (undone[id.step] ?? []).filter {
        id.target.delegate == nil && $0.id.target.delegate == nil
          || HostSet([success.site(of: $0.id)], of: success).contains(run.site(of: id), of: run)
      }
      guard !tasks.isEmpty, hosts(of: tasks).contains(id.target, of: run) else { return false }
      // A drain on a load balancer is for the hosts of its batch.
      let batches: [String] = tasks.flatMap {
        success.batchHosts(of: $0.id) ?? success.binding.hosts.map(\.name)
      }
      let served: HostSet = HostSet(batches.map(Target.host), of: success)
      return (run.batchHosts(of: id) ?? []).allSatisfy {
        $0 == id.host || served.contains(.host($0), of: run)
      }
    }
  }
}

extension RunState {
  /// The tasks with `rollback at end` whose change is in place, also because that rollback has failed or is unfinished.
  package var temporaryChanges: [TaskID] {
    tasks { task in
      guard let step = index.step(task.id.step), step.isUndoneAtEnd == true else { return false }
      return (task.needsRollback(of: step) || mayHaveChangedHost(task)) && !task.isUndoneWell
        && task.rollbackSkippedBy == nil
    }.map(\.id).sorted { $0.description < $1.description }
  }

  /// Like `hasChangedHost`, but also true for an action that is in flight: it goes on without its engine.
  func mayHaveChangedHost(_ task: TaskState) -> Bool {
    hasChangedHost(task)
      || task.phase == .inFlight && index.step(task.id.step)?.changesHost == true
  }

  /// Nothing starts before an answer, and an answer is admitted like a resume.
  fileprivate var onlyWaitsForAnswers: Bool {
    !questions.isEmpty && inFlight.isEmpty
      && unfinishedTasks.allSatisfy { $0.phase == .toCome || isUnanswered($0) }
  }
}
