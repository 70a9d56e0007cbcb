import RunbookCore

/// An update for a live view. Facts are sent after their commit; the other updates are transient.
package enum RunUpdate: Sendable {
  /// Committed facts, in order; a view folds them into a `RunState` of its own.
  case facts([Fact])
  /// The state after all facts so far. A view that takes it in place of its own shares the driver's memory.
  case state(RunState)
  case connecting(host: Target)
  /// A connection failed or was lost. The next try comes in `after` milliseconds; the host is
  /// given up at `until`.
  case reconnecting(host: Target, reason: String, after: Int, until: Timestamp)
  /// A host that an earlier owner reached does not answer. It is tried again if a task needs it.
  case notMet(host: Target, reason: String)
  /// The host was given up; the error carries the remedy.
  case unreachable(host: Target, TransportError)
  /// A check is being asked (again), for progress.
  case asking(TaskID)
  /// Bytes of an action's output, already committed.
  case output(task: TaskID, OutputStream, [UInt8])
  /// The progress of an `upload`, in bytes.
  case bringing(TaskID, Int, of: Int)
  /// Something worth saying once, such as which transport serves a host.
  case notice(String)
}

/// Why this process stopped driving the run.
package enum DriveEnd: Hashable, Sendable {
  case ended(RunOutcome)
  case stopped(StopReason)
  /// The journal could not be written or is outdated. Nothing was done that it has not recorded.
  case journalFailed(JournalError)
}

/// What a person at the terminal can tell a driver while it drives.
package enum OperatorCommand: Hashable, Sendable {
  /// First Ctrl-C or SIGTERM: nothing new starts, and actions on the hosts keep running.
  case detach
  /// For an `ask`, `comment` is the value. With a `wording`, an answer counts only if the question still
  /// reads that way.
  case confirm(TaskID, by: String, comment: String? = nil, wording: String? = nil)
  case deny(TaskID, by: String, comment: String? = nil, wording: String? = nil)
  case cancel(by: String)
}

/// How a driver behaves where the runbook leaves a choice.
package struct DriveOptions: Sendable {
  /// Milliseconds until an unreachable host stops the run.
  package var reconnectFor = 300_000
  /// The most bytes to journal per stream of an attempt: half from its head, the rest from its tail.
  package var outputLimit = Limits.storedOutputBytes
  /// A `confirm` is answered with yes by this person.
  package var confirmsAll: String?
  package var answers: [PresetAnswer] = []
  /// An invitation's secret has proved the identity of `confirmsAll`.
  package var isKnown = false
  /// A person is at the terminal: a `confirm` waits instead of stopping the run.
  package var isAttended = false
  /// This process is a standby. If it detaches or lacks something, it leaves the run to other machines.
  package var isStandby = false
  /// Take the run over only if it still has this many events, apart from later annotations.
  package var expectedEvents: Int?
  /// Asked after each answer, since another run may have started while the question was open. If the run has waited for
  /// a person, a window may also have closed.
  package var blackout: (@Sendable (RunState, _ hasWaited: Bool) async -> Blackout?)?
  /// Asked before each step's first action.
  package var pause: (@Sendable (Instance, RunState) async -> PauseAnswer)?

  package init() {}
}
