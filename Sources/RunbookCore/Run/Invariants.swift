/// What holds after every event, whatever came before it. The scheduler and the views rely on this without checking.
/// It takes a scan of all tasks, so only the simulation does, after each event of our own tests.
extension RunState {
  /// The first invariant that does not hold; nil if all do.
  package var brokenInvariant: String? {
    let invariants: KeyValuePairs<String, Bool> = [
      "an attempt in flight is the last one of a task that the run has": inFlight.allSatisfy {
        key in
        attempts[key].flatMap { tasks[$0.task] }?.attempts.last == key
      },
      "a task's attempts are its own": tasks.values.allSatisfy { task in
        task.attempts.allSatisfy { attempts[$0]?.task == task.id }
      },
      "each host of a step that has started has a task": steps.allSatisfy { place, step in
        step.hosts.allSatisfy { tasks.contains(TaskID(place.path, on: $0, batch: place.batch)) }
      },
      "the unfinished tasks are those without an outcome":
        Set(unfinishedTasks.map(\.id)) == Set(tasks { $0.outcome == nil }.map(\.id)),
      "the doubts are those of the tasks":
        Set(doubts.map(\.task)) == Set(tasks { $0.doubt != nil }.map(\.id)),
      "no phase is both entered and skipped": enteredScopes.isDisjoint(with: leftOutScopes),
      "only a task that the run has is made again for a rollback": reinstated.allSatisfy(
        tasks.contains),
      "only a task that the run has is lifted": lifted.allSatisfy(tasks.contains),
      "a run that has succeeded has no rewind": outcome != .succeeded
        || corrections.rewind == nil && corrections.pendingAdoption == nil,
      "a run that has succeeded awaits no attempt": outcome != .succeeded
        || !inFlight.compactMap { attempts[$0]?.task }.contains(where: isAwaited),
    ]
    return invariants.first { !$0.value }?.key
  }

  /// Nobody waits for a host that was given up, or for a local read in a batch that has lost all of its hosts.
  private func isAwaited(_ id: TaskID) -> Bool {
    !isLeftBehind(id)
      && (index.step(id.step)?.changesHost == true || !Participation(of: id, in: self).isGone)
  }
}
