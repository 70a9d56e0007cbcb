/// A run in one line, as `runs` shows it.
package struct RunSummary: Hashable, Sendable {
  package enum State: Hashable, Sendable {
    /// An owner is driving the run.
    case running
    /// The owner died without recording why.
    case interrupted
    /// Its owner stopped before the end.
    case stopped(StopReason)
    case ended(RunOutcome)
  }
  package var id: String
  package var runbook: String
  /// These three are those of its `RunDescription`.
  package var listedName: String?
  package var environment: String?
  package var notStarted: NotStarted?
  package var title: String?
  package var state: State
  package var started: Timestamp
  /// nil until it ended; again nil while it is resumed after that.
  package var ended: Timestamp?
  /// Time of its newest event.
  package var lastEvent: Timestamp
  /// Who started it, and where.
  package var `operator`: String
  package var machine: String
  /// Hosts of the inventory that it was bound to.
  package var hostCount: Int
  package var eventCount: Int
  /// How many of those are annotations that no other event follows.
  package var trailingAnnotations: Int = 0
  /// The number of the last event that has changed the run.
  package var position: Int { eventCount - trailingAnnotations }
  /// The process that owns it now.
  package var owner: RunOwner?
  /// The run has an owner and waits for a person's answer.
  package var isWaiting = false
  /// A rollback was in progress.
  package var isRollingBack = false
  /// The failed part was rolled back, and nothing after it may start.
  package var isDeadEnd = false
  /// The run is rolled back, except for tasks that an operator has skipped.
  package var isPartlyRolledBack: Bool = false
  /// The hosts that the run has left behind.
  package var without: [String] = []
  /// The state to which the run was copied after its final outcome. Only that copy can roll it back.
  package var copiedTo: String?
  /// It has events that only a later release knows. This one must leave it alone.
  package var needsNewerVersion: Bool = false
  /// The `--limit` arguments of the last owner.
  package var limit: [String] = []

  package init(
    id: String, runbook: String, title: String? = nil, state: State, started: Timestamp,
    ended: Timestamp? = nil, lastEvent: Timestamp, `operator`: String, machine: String,
    hostCount: Int, eventCount: Int, owner: RunOwner? = nil, isWaiting: Bool = false,
    isRollingBack: Bool = false, isDeadEnd: Bool = false, limit: [String] = []
  ) {
    self.id = id
    self.runbook = runbook
    self.title = title
    self.state = state
    self.started = started
    self.ended = ended
    self.lastEvent = lastEvent
    self.`operator` = `operator`
    self.machine = machine
    self.hostCount = hostCount
    self.eventCount = eventCount
    self.owner = owner
    self.isWaiting = isWaiting
    self.isRollingBack = isRollingBack
    self.isDeadEnd = isDeadEnd
    self.limit = limit
  }

  /// Whether `resume` would continue the run.
  package var isResumable: Bool {
    if case .stopped(.copied) = state { return false }
    return owner == nil && !isOver && !isDeadEnd && !needsNewerVersion && dueAt == nil
  }

  /// The outcome is final: the run succeeded, was rolled back completely, or was closed.
  package var isOver: Bool {
    if case .ended(let outcome) = state { outcome.isFinal } else { false }
  }
}

/// The process that owns a run.
package struct RunOwner: Hashable, Sendable {
  package var process: Int
  /// Stopped by SIGSTOP or Ctrl-Z: it owns the run but does nothing.
  package var isStopped: Bool
  /// nil for this machine.
  package var machine: String?

  package init(process: Int, isStopped: Bool, machine: String? = nil) {
    self.process = process
    self.isStopped = isStopped
    self.machine = machine
  }
}
