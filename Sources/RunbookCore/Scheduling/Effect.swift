/// Something that ought to be underway now, not something to begin: the same state gives the same effects,
/// and the driver starts those that are missing.
package enum Effect: Hashable, Sendable {
  /// A link to a host that a task needs.
  case connect(Target)
  /// Take the run's locks on that host.
  case lock(String)
  /// Release the run's locks on that host, before the final event.
  case unlock(String)
  /// Send an attempt, or find it on its host, and follow it to its end.
  case follow(AttemptKey)
  /// Run a task's checks now, without the action.
  case poll(TaskID)
  /// Repeat the lasting checks of a task that had succeeded.
  case recheck(TaskID)
  /// Read the `fresh` outputs of a task again.
  case refresh(TaskID)
  /// Before a rollback, check whether the task's files are still as the task left them.
  case compare(TaskID)
  /// Fetch the task's secret outputs again.
  case reloadSecretOutputs(TaskID)
  /// Read what the attempt's action printed, as the value of an output.
  case readOutput(AttemptKey)
  /// Read the checksums of the local files that the run has yet to upload.
  case readFiles
  /// A person has to decide a `confirm`.
  case ask(TaskID)
  /// Run the scheduler again at that time.
  case wake(Timestamp)
}

/// What follows from a state at a time.
package struct Decisions: Sendable {
  /// Already applied; to be journaled before any effect is acted on.
  package var facts: [Fact]
  package var effects: Set<Effect>
  /// Set when nothing is underway, nothing can start, and the run has not ended.
  package var stop: StopReason?
  /// `isBarred`: no attempt may start now, even if its `attemptStarted` is journaled. `barrier`: why the run
  /// must stop, if waiting will not lift the bar.
  package var isBarred = false
  package var barrier: StopReason?
  /// A step that would start an action now, if it were among the allowed ones.
  package var heldChange: Instance?

  package static let nothing = Decisions(facts: [], effects: [], stop: nil)
}
