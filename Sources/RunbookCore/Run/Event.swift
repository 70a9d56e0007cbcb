/// What happened. A run is the fold over its events; they are only ever appended.
///
/// An enum is as large as its largest case, so large and rare cases are `indirect`, here and in the run's state.
package enum Event: Hashable, Sendable {
  // The run and the processes that drive it.
  indirect case runStarted(RunDescription)
  /// A process took the run over. Only that process appends events until the next `ownerTook`.
  ///
  /// - Parameter only: `resume --limit`: nothing starts on other hosts until the next owner.
  case ownerTook(
    epoch: Int, process: Int, operator: String, only: [String]? = nil, isStandby: Bool = false)
  /// The owner stopped before the end of the run. Actions on the hosts keep running.
  case ownerLeft(StopReason)
  /// - Parameter without: the hosts that the run has left behind.
  case runEnded(RunOutcome, without: [String] = [])
  /// Nothing more goes forward. The run undoes its changes with `or failure`, and then ends or stops.
  indirect case endingBegan(RunEnding)
  /// The run, which had reached a final outcome, was copied to another state. Only that copy may roll it back.
  case runCopied(to: String)
  /// A clean-up has removed backups that these tasks' rollbacks need. It repeats the `without` of `runEnded`, because a
  /// summary reads only the last events.
  case backupsRemoved([TaskID], without: [String] = [])
  /// A stored event of a kind that is no longer written, with its fields. It has the effect of the events in `meaning`.
  indirect case retired(fields: [String: String], meaning: [Event])
  /// An operator asked the owner to detach. `ownerLeft` follows in the same commit.
  case stopRequested(by: String)
  case cancelRequested(by: String)
  /// An operator is closing the run: running actions are terminated, and the run can't be resumed.
  case closeRequested(by: String)
  /// The names of the run's locks; the journal refuses them where another run holds one. They are
  /// released by `runEnded`.
  case locksTaken([String])

  // Hosts.
  /// What these hosts' names mean from here on: that was unknown at the start, or an operator has changed it.
  case placesResolved([PlacedHost])
  case hostGreeted(host: Target, bootID: String, directoryID: String, freeBytes: Int)
  /// The run's locks are held on that host too.
  case hostLocked(host: String)
  /// The run's locks on the host were released or, if `problem` is set, could not be released.
  case hostUnlocked(host: String, problem: String?)
  /// Another run, perhaps from another state file, holds one of this run's locks on the host.
  case hostLockRefused(host: String, holder: String)
  case hostLost(host: Target, reason: String)
  /// The run needs a host that does not answer, and will give it up at about that time. Only views read this event.
  case hostAwaited(host: Target, reason: String, until: Timestamp)
  /// That host has answered on its old connection, or is no longer needed.
  case hostNoLongerAwaited(host: Target)
  /// The owner stopped trying to reach the host: the time limit passed, or retrying is useless.
  ///
  /// - Parameters:
  ///   - remedy: what the operator can do, if the transport knows. Nil in older runs.
  ///   - cause: what `reason` says, for code that has to tell the cases apart.
  case hostGivenUp(
    host: Target, reason: String, remedy: String? = nil, cause: GiveUpCause = .unreachable)
  /// `--without`: the run never contacts the host again. Its tasks are abandoned, and its locks are not needed.
  case hostAbandoned(host: String, by: String)

  // Progress through the plan.
  /// The scope's `when` holds. Not recorded for scopes without a `when`.
  case scopeEntered(Instance)
  case scopeLeftOut(Instance)
  case stepLeftOut(Instance)
  /// The run has passed over a step or a block that the operator did not select.
  case omitted(Instance)
  case stepStarted(Instance, hosts: [Target])
  case stepFailed(Instance, Failure)
  case groupResolved(GroupID, batch: [Int], members: [String])
  case batchesFixed(Instance, batches: [[String]])
  /// A `for` loop started. `body` has the paths inside it, so that history can name items without the plan.
  case itemsFixed(Instance, items: [String], body: [String])
  /// Pins the local file of an `upload` when its first task starts. Every host must get this content; see
  /// `FileSlot` for `batch`.
  indirect case fileFixed(StepPath, path: String, FileDigest, batch: [Int] = [])
  case rollbackStarted(Instance)
  /// Before a rollback, the host checked whether the task's files are still as the task left them.
  indirect case compared(TaskID, ExchangeEnd, answers: [ProbeAnswer])
  case rollbackEnded(Instance, succeeded: Bool)
  /// The rollback has undone everything after a point of no return, and goes no further.
  case rollbackHalted(Instance, at: StepPath)
  /// Past a point of no return, a resume runs a rolled back scope forward again. See `ScopeReopening`.
  case scopeReopened(Instance)
  /// The run goes back. It replaces a rewind that is underway.
  indirect case rewindStarted(Rewind)
  /// Everything from the rewind's places on is undone, and the run forgets it.
  case rewindEnded
  /// The run goes back without undoing anything, to do these steps and some conditions again. See `Keeping`.
  case wentBack(repeating: [StepPath])
  /// The results from these places on predate a correction, and stay. Further uploads of `files` take their new content.
  case resultsKept(from: [Instance], files: [String] = [])

  // Tasks and attempts.
  case attemptStarted(TaskID, Attempt)
  /// Fingerprints of the attempt's secrets, so that a later owner can tell whether a secret has changed.
  case secretsSealed(key: AttemptKey, SecretSeal)
  case outputReceived(key: AttemptKey, OutputStream, generation: Int, offset: Int, length: Int)
  /// Bytes of an attempt's output that are not in the journal, and why.
  case outputSkipped(
    key: AttemptKey, OutputStream, generation: Int, offset: Int, length: Int, reason: SkipReason)
  case probeAnswered(key: AttemptKey, ProbeAnswer, logOffset: Int)
  case exchangeEnded(key: AttemptKey, ExchangeEnd, mayLackOutput: Bool)
  /// The checks of a task were asked again, without an action.
  indirect case polled(TaskID, ExchangeEnd, answers: [ProbeAnswer])
  /// For checks that read the outputs of their own step: what the task's next polls ask for.
  case roundBegun(TaskID, PollRound)
  /// An attempt failed; `retry` allows another one at that time.
  case retryScheduled(TaskID, at: Timestamp, after: Failure)
  case outputSet(TaskID, name: String, value: Value)
  /// A secret output got its value, which is kept only in this owner's memory. `check` is its fingerprint, as in
  /// `SecretSeal`; nil in older runs.
  case outputHeld(TaskID, name: String, check: Int? = nil)
  /// This owner can't get the value of a secret output again.
  case outputLost(TaskID, name: String, problem: String)
  /// The printed text is not a valid value for the output.
  case outputUnreadable(TaskID, name: String, problem: String)
  case taskEnded(TaskID, TaskOutcome)
  case rollbackTaskEnded(TaskID, TaskOutcome)
  /// The rollback that has just ended undid only these attempts. It runs again for the task's other changes.
  case rollbackContinued(TaskID, undone: [AttemptKey])
  /// A rollback makes a temporary change again, to undo others inside it. See `Reinstatement`.
  case taskReinstated(TaskID)
  /// A change with `or failure` is undone although its block has work left. See `Lifting`.
  case taskLifted(TaskID)
  /// A failed task has its checks asked again, without its action; likewise for a rollback.
  ///
  /// - Parameter by: who says that the action is done; nil if it has exited with 0, or was accepted earlier.
  case checksRetried(TaskID, by: String?)
  /// The outcome can't be known, or a rollback needs a decision.
  case doubtRaised(TaskID, Doubt)
  /// A resume repeated the lasting checks of a task that had succeeded.
  indirect case rechecked(TaskID, ExchangeEnd, answers: [ProbeAnswer])
  /// A lasting output was read again and has changed.
  case rediscovered(TaskID, name: String, value: Value)
  /// The task's `fresh` outputs were read again. Those that could not be read are missing.
  case refreshed(TaskID, values: [String: Value])

  // People.
  /// A question with a `timeout` is open.
  case questionAsked(TaskID, until: Timestamp)
  /// - Parameter comment: the person's remark on the answer.
  case confirmed(TaskID, by: String, comment: String? = nil)
  case denied(TaskID, by: String, comment: String? = nil)
  /// Also `--rerun` for a task that has failed.
  case doubtSettled(TaskID, DoubtDecision, by: Decider)
  /// An operator gave up on the task's rollback. Its change stays, and earlier steps are undone regardless.
  case rollbackSkipped(TaskID, by: String)
  /// The task will run again: a resume retries it, or it was undone by `rollback at end` and another task of
  /// its block is starting again.
  case taskReopened(TaskID, by: String)
  /// A skipped step or scope has its condition evaluated again, since retried tasks may change the result.
  case conditionReopened(Instance)
  case overridden(Safeguard, by: String)
  /// Later changes may do without these steps, which have no host left or are about to lose the last.
  case stepsWaived([StepPath], by: String)
  /// A person has seen the edit with this mark, and has chosen to go on without it.
  case originalKept(mark: String, by: String)
  /// The SHA-256 of local files that the run has yet to upload, by path; empty for a file that can't be read. Only
  /// those that are new or have changed are listed.
  case filesRead([String: String], FileReading)
  /// The owner has waited for a person, so what it knew before may no longer hold.
  case waitEnded
  /// The proposal has changed since the task's question was answered. It is asked again, without the step's checks.
  case approvalLapsed(TaskID)
  case answered(TaskID, name: String, value: Value, by: String)
  /// - Parameter file: the `overridden by` file that existed; nil if the operator gave the flag.
  case noReturnOverridden(by: String, file: String? = nil)
  /// From here on the run follows an edited runbook.
  indirect case adopted(Adoption)
  /// It may follow any event but the mark of a copy, also `runEnded`.
  indirect case annotated(Annotation)
}

/// The run's identity and settings, recorded in its first event.
package struct RunDescription: Codable, Hashable, Sendable {
  package var id: String
  /// A random word that tells the run from those with its id in other states and archives. Nil in older runs.
  package var tag: String?
  /// The name of all that the run keeps on a host: its directory, backups and stashes.
  package var nameOnHosts: String { id + (tag.map { "-" + $0 } ?? "") }
  package var runbook: String
  package var title: String?
  package var `operator`: String
  package var machine: String
  /// The absolute directory of the runbook's file, the base for relative `upload` paths. Nil in older runs.
  package var directory: String?
  /// The absolute path of the inventory that was given instead of the declared one.
  package var inventory: String?
  /// The command-line options for reaching the hosts, with absolute paths. A later owner uses them unless it
  /// is given others. Empty in older runs.
  package var connection: [String]
  /// Local steps start in `directory`. False in older runs and for runbooks built into the program: their
  /// local steps start in the home directory.
  package var startsInDirectory: Bool
  package var localDirectory: String? { startsInDirectory ? directory : nil }
  /// The arguments of `--limit`. Empty in older runs.
  package var limit: [String]
  /// `run --queue --for`: only a standby that serves this place may take the run.
  package var place: String?
  /// The runbook's name in `reprise list`, such as `patroni/diagnose`, if that is not `runbook`.
  package var listedName: String?
  /// The digest of the idempotency key with which the run was started; see `StartKey`.
  package var startKey: String?
  /// The name of the environment that it runs in.
  package var environment: String?
  /// The absolute path of the configuration that defines that environment.
  package var configuration: String?
  /// That of the runbook in effect; nil if it is not in a git repository.
  package var provenance: Provenance?
  /// The machine whose SSH configuration a `placesResolved` has recorded. Not stored: that event sets it.
  package var resolvedOn: String?
  /// Set if this is only the record of a start that did not happen.
  package var notStarted: NotStarted?
  /// Why it was started, in the starter's words.
  package var reason: String?

  package init(
    id: String, runbook: String, title: String?, operator: String, machine: String,
    directory: String? = nil, inventory: String? = nil, connection: [String] = [],
    startsInDirectory: Bool = false, limit: [String] = [],
    place: String? = nil, listedName: String? = nil, startKey: String? = nil
  ) {
    self.place = place
    self.listedName = listedName
    self.startKey = startKey
    self.limit = limit
    self.startsInDirectory = startsInDirectory
    self.id = id
    self.runbook = runbook
    self.title = title
    self.operator = `operator`
    self.machine = machine
    self.directory = directory
    self.inventory = inventory
    self.connection = connection
  }
}

/// How a run ended. A failed or cancelled run can be resumed; a rolled back one cannot.
package enum RunOutcome: String, Codable, Hashable, Sendable {
  case succeeded, failed, cancelled, rolledBack
  /// A rollback of the whole run failed; `resume` continues the rollback.
  case rollbackFailed
  /// An operator ended the run permanently, however much of it was left.
  case closed

  /// The run can't be resumed.
  package var isFinal: Bool {
    switch self {
    case .succeeded, .rolledBack, .closed: true
    case .failed, .cancelled, .rollbackFailed: false
    }
  }
}

/// Why an owner gave up on a host. The raw values are stored in the journal.
package enum GiveUpCause: String, Codable, Hashable, Sendable {
  /// No connection or no login, for any reason but the following.
  case unreachable
  case unknownHostKey
  /// The host answered, but violated the supervisor protocol.
  case distrusted
  /// A cancelled or closed run skips the host, because it has no state of the run left.
  case stateMissing
}

/// Why an owner stopped before the end.
package enum StopReason: Codable, Hashable, Sendable {
  case detached
  case inDoubt
  case waitingForPerson
  case denied
  case drifted
  case hostUnreachable([Target])
  /// - Parameter isForgotten: the cause is a host that has nothing left of the run.
  case stateUnusable(String, isForgotten: Bool = false)
  /// Another run holds a lock on a host. This run has released all its own locks.
  case lockHeld(host: String, holder: String)
  /// A newer owner exists: this process was out of date.
  case superseded
  /// The run waits for a standby: after `run --queue`, or because its standby was shut down.
  case queued
  /// The standby lacks something that the run needs, such as a secret's file. Another machine may have it.
  case lacking(String)
  /// The run was copied to another store and continues there.
  case copied(to: String)
  /// Its last open question was answered while no process drove it. `serve` or `standby` continues it.
  case answered
  /// A rewind has undone its steps. The next owner adopts the edited runbook.
  case rewound
  /// It would have continued outside its environment's windows, or during a freeze.
  indirect case blackout(Blackout)
  /// `run --at`: the run has not begun. `serve` or `standby` starts it at that time.
  case deferred(until: Timestamp)
}

/// Why bytes that an action printed are not in the journal. The raw values are stored in the journal.
package enum SkipReason: String, Codable, Hashable, Sendable {
  /// The output exceeds `--output-limit`.
  case limit
  /// A secret has changed since the attempt started, so its old value can't be masked.
  case secretChanged
  /// The host has less than was printed: its disk was full, or its files were removed.
  case lost
  /// Nothing is missing yet, but a process that the action started still holds the stream open. Anything that
  /// process prints from now on is not kept.
  case stillWritten
  /// The runbook says so: `keep nothing`.
  case unwanted
}

/// Short fingerprints of secrets: enough to detect a change, while revealing almost nothing of the values.
package struct SecretSeal: Codable, Hashable, Sendable {
  /// The same for all attempts of a run: each further salt would reveal more about the values.
  package var salt: Int
  /// A 16-bit hash of each secret.
  package var checks: [SecretID: Int]

  package init(salt: Int, checks: [SecretID: Int]) {
    self.salt = salt
    self.checks = checks
  }
}

/// One execution of an action, or of its rollback.
package struct Attempt: Codable, Hashable, Sendable {
  package enum Purpose: String, Codable, Hashable, Sendable {
    case forward, rollback
  }
  package var key: AttemptKey
  /// Numbers the task's attempts from 1, over the whole run.
  package var number: Int
  package var purpose: Purpose

  package init(key: AttemptKey, number: Int, purpose: Purpose) {
    self.key = key
    self.number = number
    self.purpose = purpose
  }
}

/// How a task ended.
package enum TaskOutcome: Codable, Hashable, Sendable {
  case done
  /// The outcome was in doubt, but the checks held. Only stored runs from before 2.0 have this.
  case doneByCheck
  /// The outcome was in doubt, and a person accepted the task as done.
  indirect case accepted(by: String)
  /// `unless` held: the action was not needed.
  case satisfied
  case failed(Failure)
  /// The run has left the task's host behind, or an adopted runbook no longer has the task.
  case abandoned
  /// A rollback has done what it could, and says that something remains.
  case partlyUndone

  /// The run may continue after the task. See also `TaskState.hasSucceeded`.
  package var isGood: Bool {
    switch self {
    case .done, .doneByCheck, .accepted, .satisfied, .abandoned, .partlyUndone: true
    case .failed: false
    }
  }
}

/// Why a task or step failed.
package indirect enum Failure: Codable, Hashable, Sendable {
  case require(Int)
  case unlessCannotTell(Int)
  case action(status: Int, timedOut: Bool)
  case check(Int)
  case output(String, String)
  case notStarted(String)
  case download(String)
  case group(GroupID, String)
  case unreachable(String)
  case cancelled
  /// A question's `timeout` has passed.
  case unanswered
  /// The action did not succeed, and now `unless` holds.
  case unfinished
}

/// For what the engine has read the files of `upload` steps. The raw values are stored in the journal.
package enum FileReading: String, Codable, Hashable, Sendable {
  /// All of them, as the preview from which the run starts has shown them.
  case preview
  /// All of them, before a question or after a wait.
  case approval
  /// One, to upload it.
  case upload
}

/// The raw values are stored in the journal.
package enum PollRound: String, Codable, Hashable, Sendable {
  /// The other checks, and then the outputs.
  case outputs
  /// The checks that read the outputs.
  case checks
}

/// Why an outcome can't be known.
package enum Doubt: String, Codable, Hashable, Sendable {
  /// The host rebooted while the action ran.
  case rebooted
  /// The host rebooted, and whether the frame had arrived can't be known.
  case rebootedBeforeClaim
  /// The host's state directory has been replaced since the attempt started.
  case directoryReplaced
  /// The supervisor's wrapper ended without writing a status.
  case wrapperDied
  /// The claim file exists but is incomplete.
  case claimTorn
  /// The action's printed text is the value of an output, and the host has lost part of it.
  case outputLost
  /// The `timeout` is long past and the host reports no end. The action may still be running.
  case overdue
  /// Under `on failure continue`, the host became unreachable while the action may be running.
  case unreachable
  /// Found before a rollback: someone has changed the files that the task left.
  case changed
  /// Found before a rollback: a backup of the task's files is gone.
  case backupLost
  /// Found before a further attempt: someone has changed the files that it would replace.
  case edited
  /// Found before a rollback: it reads an output whose original value is not known, or is a `MixedRollback`.
  case valueLost
  /// The action exited with 0 after a cancel, so it may have finished or given up.
  case cancelled
  /// The action was cut off, and now `unless` holds.
  case unlessHolds
  /// Found before a rollback: the action did not succeed, so the rollback may destroy what was there before.
  case actionUnfinished
  /// Found before a `rollback at end`: it would put a host that was left behind back into service, along with others.
  case undrainsLostHost

  /// The action has ended, but nobody knows how far it got.
  var isInterruption: Bool {
    [.rebooted, .rebootedBeforeClaim, .directoryReplaced, .wrapperDied, .claimTorn, .outputLost, .cancelled].contains(self)
  }

  /// The action may still be running. It is not restarted, and the next owner asks the host again before
  /// anyone decides.
  package var mayBeRunning: Bool { self == .unreachable || self == .overdue }
}

/// What a person decided about a doubt.
package enum DoubtDecision: String, Codable, Hashable, Sendable {
  case accept, rerun
}

/// An event with its time.
package struct Fact: Hashable, Sendable {
  package var time: Timestamp
  package var event: Event
  /// What was decided together with the event. Nil if there was nothing to decide, or if a release before 2.0 wrote it.
  package var adjustments: [Adjustment]?

  package init(time: Timestamp, event: Event, adjustments: [Adjustment]? = nil) {
    self.time = time
    self.event = event
    self.adjustments = adjustments
  }
}
