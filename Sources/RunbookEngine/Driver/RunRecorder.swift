import RunbookCore

/// Owns the state of the run that is being driven, and holds back work until its events are committed.
final class RunRecorder {
  /// The owner is about to leave a question unanswered.
  var isPausing: Bool = false
  private(set) var state: RunState
  /// Set once the driver has to stop.
  private(set) var end: DriveEnd?
  /// Waiting for the commit of this turn.
  private var entries: [JournalEntry]
  /// Work to do after that commit.
  private var deferred: [() -> Void] = []
  /// How many events this owner has committed, and had when it last shared the state and made a snapshot.
  private var committed: Int = 0
  private var lastShared: Int = 0
  private var lastSnapshot: Int = 0
  private let context: DriverContext

  init(_ opening: RunOpening, _ context: DriverContext) {
    state = opening.state
    entries = opening.facts.map { JournalEntry($0) }
    self.context = context
  }

  /// Applies an event and keeps it for the commit of this turn.
  func record(_ event: Event, output: [UInt8] = [], request: Int? = nil) {
    let fact = state.deciding(event, at: context.clock.now())
    state.apply(fact)
    entries.append(JournalEntry(fact, output: output, request: request))
  }

  func record(_ annotation: Annotation, request: Int) {
    let fact = Fact(time: state.lastEventAt ?? annotation.time, event: .annotated(annotation))
    state.apply(fact)
    entries.append(JournalEntry(fact, request: request))
  }

  /// Records whatever follows from the state now. Schedules nothing once the driver is stopping.
  func advance(allowing changes: Set<Instance>?) -> Decisions {
    guard end == nil else { return .nothing }
    let decisions = Scheduler.advance(
      &state, at: context.clock.now(), isPausing: isPausing, allowedChanges: changes)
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
    committed += batch.count
    return nil
  }

  /// Hands the state to the views now and then, and more rarely to the journal. Both intervals grow with the
  /// run, so that the cost stays in proportion. Call it only while no event is withheld.
  nonisolated(nonsending) func shareState(isLeaving: Bool = false) async {
    guard entries.isEmpty else { return }
    if committed - lastShared >= max(2000, state.tasks.count / 16) {
      lastShared = committed
      context.observe(.state(state))
    }
    if isLeaving || committed - lastSnapshot >= max(2000, state.tasks.count / 3) {
      lastSnapshot = committed
      await context.journal.keepSnapshot(of: state)
    }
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
  func stopAsOutdated(_ host: Target, _ detail: String) {
    let detail = "\(host.name ?? "this machine") \(detail)"
    stop(.outdated(run: state.description?.id ?? "", detail: detail), .stateUnusable(detail))
  }

  /// Stops because this journal is unusable. Records that, so that standbys do not retry the run forever.
  func stop(_ error: JournalError, _ reason: StopReason) {
    if end == nil { record(.ownerLeft(reason)) }
    end = .journalFailed(error)
  }
}
