/// Owns the state of the run that is being driven, and holds back work until its events are committed.
final class RunRecorder {
  private(set) var state: RunState
  /// Set once the driver has to stop.
  private(set) var end: DriveEnd?
  /// Waiting for the commit of this turn.
  private var entries: [JournalEntry]
  /// Work to do after that commit.
  private var deferred: [() -> Void] = []
  /// Events committed since the last snapshot.
  private var sinceSnapshot: Int = 0
  private let context: DriverContext

  init(_ opening: RunOpening, _ context: DriverContext) {
    state = opening.state
    entries = opening.facts.map { JournalEntry($0) }
    self.context = context
  }

  /// Applies an event and keeps it for the commit of this turn.
  func record(_ event: Event, output: [UInt8] = [], request: Int? = nil) {
    let fact = Fact(time: context.clock.now(), event: event)
    state.apply(fact)
    entries.append(JournalEntry(fact, output: output, request: request))
  }

  /// Records whatever follows from the state now. Schedules nothing once the driver is stopping.
  func advance() -> Decisions {
    guard end == nil else { return .nothing }
    let decisions = Scheduler.advance(&state, at: context.clock.now())
    for fact in decisions.facts { entries.append(JournalEntry(fact)) }
    return decisions
  }

  /// If the run has ended, keeps its final event out of the next commit and returns it.
  func withholdFinalEvent() -> JournalEntry? {
    end == nil && state.outcome != nil ? entries.popLast() : nil
  }

  nonisolated(nonsending) func commit(adding last: JournalEntry? = nil) async -> JournalError? {
    if let last { entries.append(last) }
    guard !entries.isEmpty else { return nil }
    let batch = entries
    entries = []
    do {
      try await context.journal.append(batch)
    } catch {
      return error
    }
    for entry in batch {
      if case .outputReceived(let key, let stream, _, _, _) = entry.fact.event,
        let task = state.attempts[key]?.task
      {
        context.observe(.output(task: task, stream, entry.output))
      }
    }
    context.observe(.facts(batch.map(\.fact)))
    sinceSnapshot += batch.count
    return nil
  }

  /// Snapshots get rarer as they get larger, so that their cost stays in proportion to the run.
  var isSnapshotDue: Bool { sinceSnapshot >= max(2000, state.tasks.count / 3) }

  /// Offers the state to the journal and the views, if all of it is committed. Call it only while no event is
  /// withheld.
  nonisolated(nonsending) func snapshot() async {
    guard entries.isEmpty else { return }
    sinceSnapshot = 0
    context.observe(.state(state))
    await context.journal.keepSnapshot(of: state)
  }

  func afterCommit(_ work: @escaping () -> Void) { deferred.append(work) }

  func performDeferredWork() {
    for work in deferred { work() }
    deferred = []
  }

  /// After a failed commit the work never runs, and it would keep the driver's parts alive.
  func discardDeferredWork() { deferred = [] }

  func leave(_ reason: StopReason) {
    record(.ownerLeft(reason))
    end = .stopped(reason)
  }

  func journalFailed(_ error: JournalError) { end = .journalFailed(error) }

  /// Stops because the host has seen a newer owner. That owner should have used another copy of the journal,
  /// since this process holds the run's lock. Recording the stop verifies the epoch once more, so if this
  /// journal does have a newer owner, the append reports that instead.
  func stopAsOutdated(_ host: String?, _ detail: String) {
    let detail = "\(host ?? "this machine") \(detail)"
    stop(.outdated(run: state.description?.id ?? "", detail: detail), detail)
  }

  /// Stops because this journal is unusable. Records that, so that standbys do not retry the run forever.
  func stop(_ error: JournalError, _ why: String) {
    if end == nil { record(.ownerLeft(.stateUnusable(why))) }
    end = .journalFailed(error)
  }
}
