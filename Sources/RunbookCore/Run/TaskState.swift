/// What is known of a task. Data of a phase lives in its case.
package struct TaskState: Codable, Hashable, Identifiable, Sendable {
  package enum Phase: Codable, Hashable, Sendable {
    case toCome
    /// The last attempt's exchange is on its way, or on the host.
    case inFlight
    /// The checks are polled until they hold or their time runs out.
    indirect case polling(since: Timestamp, Polling)
    /// A further attempt starts at that time, unless the run is undone before.
    indirect case pausing(until: Timestamp, after: Failure)
    case inDoubt(Doubt)
    case ended(TaskOutcome)
  }

  /// Why checks are polled and what their end means.
  package enum Polling: Codable, Hashable, Sendable {
    /// The action succeeded. The check with this index determines how long to poll.
    case afterAction(check: Int)
    /// The action succeeded, but not all of its checks ran: they were interrupted, or read its outputs.
    case interrupted
    /// The outcome is in doubt. The checks are asked once, as evidence for the person who decides.
    case settling(Doubt)
    /// A person has said that the action is done. Its checks and outputs follow as usual.
    case accepted(by: String)
  }

  package enum RollbackProgress: Codable, Hashable, Sendable {
    case none
    case inFlight
    indirect case polling(since: Timestamp, check: Int)
    /// The rollback's outcome is in doubt. Its checks are asked once, as evidence.
    indirect case settling(since: Timestamp, Doubt)
    case inDoubt(Doubt)
    case ended(TaskOutcome)
  }

  package var id: TaskID
  package var phase: Phase = .toCome
  package var undo: RollbackProgress = .none
  /// Keys of all attempts, forward and rollback, oldest first.
  package var attempts: [AttemptKey] = []
  /// Forward attempts since the task was last reopened.
  package var attemptsInSeries = 0
  /// The number of attempts at the time when the task was last reopened after a success.
  var attemptsBeforeRerun: Int = 0
  /// The order in which this task ended among all tasks of the run. Rollback goes in reverse order.
  package var endOrder: Int?
  package var startedAt: Timestamp?
  package var endedAt: Timestamp?
  // The flags follow an optional, whose padding they fill.
  /// The task's action has or may have started, so a rollback must include the task.
  package var isTouched = false
  /// In preparation for a rollback, the host has checked whether the task's files have changed since.
  package var isCompared = false
  /// A person has settled a doubt about the rollback, for example to undo the task despite changed files.
  package var isDecided = false
  /// An operator has chosen to run the rollback although it reads a `LostOutput`.
  var ignoresLostOutputs: Bool = false
  /// The task failed after the run was cancelled. Such a failure does not trigger `on failure`.
  package var wasCancelled = false
  /// The last answer of each question of the step.
  package var lastAnswers: [ProbeAnswer] = []
  /// Answers counted while polling, for screens.
  package var pollCount = 0
  var details: TaskDetails = .usual

  package init(_ id: TaskID) { self.id = id }

  /// What `retry` counts: the attempts, and the repeats of their checks.
  package var tries: Int { attemptsInSeries + rechecks }

  package var outcome: TaskOutcome? {
    if case .ended(let outcome) = phase { return outcome }
    return nil
  }

  /// The open doubt about the action or its rollback, for a person to settle.
  package var doubt: Doubt? {
    switch (undo, phase) {
    case (.inDoubt(let doubt), _), (.none, .inDoubt(let doubt)): return doubt
    case (.none, _), (.inFlight, _), (.polling, _), (.settling, _), (.ended, _): return nil
    }
  }

  /// The same, also while the checks are asked for evidence.
  package var openDoubt: Doubt? {
    switch (undo, phase) {
    case (.settling(_, let doubt), _), (.none, .polling(_, .settling(let doubt))): doubt
    default: doubt
    }
  }

  /// The task is in doubt, and its action may still be running.
  var mayBeRunning: Bool { openDoubt?.mayBeRunning == true }

  /// Neither the action nor its checks are underway, and the rollback has not begun.
  package var isAtRest: Bool {
    switch phase {
    case .toCome, .pausing, .inDoubt, .ended: undo == .none
    case .inFlight, .polling: false
    }
  }

  /// Its rollback has begun and has not ended.
  package var isBeingUndone: Bool {
    switch undo {
    case .inFlight, .polling, .settling, .inDoubt: true
    case .none, .ended: false
    }
  }

  package var isUndoneWell: Bool {
    if case .ended(let outcome) = undo { outcome.isGood } else { false }
  }

  package var isUndoneBadly: Bool {
    if case .ended(let outcome) = undo { !outcome.isGood } else { false }
  }

  /// The checks of its rollback are being asked.
  package var isAskingUndo: Bool {
    switch undo {
    case .polling, .settling: true
    case .none, .inFlight, .inDoubt, .ended: false
    }
  }

  package var hasSucceeded: Bool { outcome?.isGood == true && outcome != .abandoned }

  package var hasFailed: Bool { outcome.map { !$0.isGood } ?? false }
}

/// What is known of an attempt: how much of its output is journaled, and how it ended.
package struct AttemptState: Codable, Hashable, Identifiable, Sendable {
  package var task: TaskID
  package var attempt: Attempt
  package var startedAt: Timestamp
  package var endedAt: Timestamp?
  /// The ids that the host reported before the attempt's frame was sent.
  package var bootID: String?
  package var directoryID: String?
  package var answers: [ProbeAnswer] = []
  package var end: ExchangeEnd?
  package var mayLackOutput = false
  /// An owner cancelled the attempt and gave up waiting. The next owner requests its status, but does not
  /// wait for the `timeout` again.
  package var isOverdue = false
  /// A doubt was raised about its outcome, whether or not that has been settled since.
  package var wasInDoubt: Bool = false
  /// Nil if the attempt receives no secrets.
  package var seal: SecretSeal?
  /// Output and error. Empty, and so without memory of its own, while the attempt has printed nothing.
  var streams: [StreamState] = []
  package var logOffset = 0

  package var id: AttemptKey { attempt.key }
  package var isInFlight: Bool { end == nil }

  package subscript(stream: OutputStream) -> StreamState {
    get { streams.isEmpty ? StreamState() : streams[stream == .output ? 0 : streams.count - 1] }
    set {
      if streams.isEmpty { streams = [StreamState(), StreamState()] }
      streams[stream == .output ? 0 : streams.count - 1] = newValue
    }
  }

  package var output: StreamState { self[.output] }
  package var error: StreamState { self[.error] }
}

/// How far one stream of an attempt is in the journal.
package struct StreamState: Codable, Hashable, Sendable {
  /// Incremented each time the action truncates its own output.
  package var generation = 0
  /// The first raw byte of this generation that is neither journaled nor skipped.
  package var offset = 0
  /// Bytes in the journal, of all generations.
  package var kept = 0
  /// Bytes that were printed and are not in the journal.
  package var skipped = 0
  /// The host has lost some of what was printed.
  package var isCut = false
  /// The next bytes follow a gap, so they may start in the middle of a secret.
  package var followsGap = false

  package init() {}
}

/// What is known of a host.
package struct HostState: Codable, Hashable, Sendable {
  package var bootID: String?
  package var directoryID: String?
  /// The machine from which it was last reached. A later owner may run on another.
  package var machine: String?
  /// The run has since reached a final outcome, and the host was told to remove the state directory.
  package var isCleanedUp = false
  /// An adopted inventory has changed its address or login, so it may be another machine.
  package var isReaddressed: Bool = false
  /// As reported in the last handshake.
  package var freeBytes: Int?

  package init() {}

  /// The error message, with remedy, if the host has too little free space.
  package var lackOfSpace: String? {
    guard let freeBytes, freeBytes < Limits.leastFreeBytes else { return nil }
    return "only \(freeBytes >> 10) KiB are free where its state is kept ($XDG_STATE_HOME or "
      + "~/.local/state): free up at least \(Limits.leastFreeBytes >> 20) MiB"
  }
}
