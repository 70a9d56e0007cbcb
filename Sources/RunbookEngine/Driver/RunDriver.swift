import RunbookCore

/// Drives a run: the one loop of the engine. Record, apply, act.
///
/// All input is queued in the mailbox. One turn drains the mailbox, applies the input, asks the scheduler
/// what follows, journals everything in one transaction, and only then acts. The driver is an actor because
/// its state belongs to that loop alone.
///
/// The driver only routes input and effects. Each of its parts owns the state of one job, and never leaves
/// the actor.
package actor RunDriver {
  private let context: DriverContext
  private let run: RunRecorder
  private let secrets: SecretKeeper
  private let hosts: HostConnections
  private let inquiries: InquiryTracker
  private let uploads: UploadTracker
  private let files: ProposedFiles
  private let output: OutputCollector
  private let attempts: AttemptTracker
  private let inbox: OperatorInbox
  private let reports: ReportWriter
  private let pause: ChangePause
  private let commands: AsyncStream<OperatorCommand>
  private var watch: HostWatch
  private var timer: DriverTimer
  private var pacer: TurnPacer = .init()

  package var state: RunState { run.state }

  package init(
    opening: RunOpening, journal: any Journal, transport: any Transport, clock: any RunClock,
    secrets: (any SecretReader)? = nil, known: SecretVault? = nil,
    reporter: (any Reporter)? = nil, files: (any LocalFiles)? = nil,
    options: DriveOptions = DriveOptions(), commands: AsyncStream<OperatorCommand>,
    observe: @escaping @Sendable (RunUpdate) -> Void = { _ in }
  ) {
    self.commands = commands
    context = DriverContext(
      journal: journal, transport: transport, clock: clock, files: files, options: options,
      observe: observe)
    timer = DriverTimer(context)
    pause = ChangePause(context)
    run = RunRecorder(opening, context)
    let vault = known ?? SecretVault(opening.state.plan.secrets, reader: secrets)
    self.secrets = SecretKeeper(context, run, vault: vault, earlier: opening.earlierRenderings)
    hosts = HostConnections(context, run)
    inquiries = InquiryTracker(context, run, self.secrets, hosts)
    uploads = UploadTracker(context, run, inquiries)
    self.files = ProposedFiles(context, run)
    output = OutputCollector(context, run, self.secrets, hosts)
    attempts = AttemptTracker(context, run, self.secrets, hosts, uploads, output)
    inbox = OperatorInbox(context, run, hosts, attempts, inquiries)
    watch = HostWatch(run, hosts, inquiries)
    reports = ReportWriter(context, run, self.secrets, hosts, inquiries, reporter: reporter)
    hosts.onLoss = { [weak attempts, weak inquiries] host in
      attempts?.forget(on: host)
      inquiries?.forget(on: host)
    }
  }

  /// Drives the run until it ends or has to stop. Closes all links before returning; actions on
  /// the hosts keep running.
  package func drive() async -> DriveEnd {
    // A discarding group, because a long run starts thousands of small tasks that must not pile up.
    let end = await withDiscardingTaskGroup(returning: DriveEnd.self) { group in
      group.addTask { [context, commands] in
        for await command in commands { context.mailbox.put(.command(command)) }
      }
      defer { group.cancelAll() }
      context.requestTurn()
      if run.state.owner.epoch > 1 {
        // A host remembers who greeted it with this epoch. Unless the journal has the epoch first, the next owner
        // would get the same one, and be taken for the owner of a copy.
        if !hosts.knownHosts.isEmpty, let failed = await run.commit() {
          return .journalFailed(failed)
        }
        hosts.reconnectKnownHosts(&group)
        secrets.tellChangedSecrets()
      }
      while true {
        let inputs = await context.mailbox.takeAll()
        if let end = await turn(inputs, &group) { return end }
      }
    }
    run.discardDeferredWork()
    if case .stopped = end { await reports.write(after: end) }
    await hosts.close(after: end)
    if case .journalFailed = end { return end }
    await run.shareState(isLeaving: true)
    return end
  }

  private func turn(_ inputs: [DriverContext.Input], _ group: inout DiscardingTaskGroup) async
    -> DriveEnd?
  {
    for input in inputs { take(input) }
    if inbox.needsAdmission { await inbox.admit() }
    timer.tick(at: context.clock.now())
    if run.end == nil, let later = pacer.pause(after: inputs, at: context.clock.now()) {
      timer.wake(at: later, &group)
      return nil
    }
    if hosts.awaitsKnownHosts, run.end == nil {
      if let failed = await run.commit() { return .journalFailed(failed) }
      checkDeadlines(&group)
      return nil
    }
    let decisions = run.advance(allowing: pause.allowed)
    attempts.isBarred = decisions.isBarred
    // Attempts started in this turn can't be on a host yet, so they are sent without a status request.
    var fresh: Set<AttemptKey> = []
    for fact in decisions.facts {
      if case .attemptStarted(_, let attempt) = fact.event { fresh.insert(attempt.key) }
    }
    if run.end == nil {
      await secrets.read(for: decisions.effects, fresh: fresh, isTracked: attempts.isTracked)
      await secrets.maskEarlierRenderings()
    }
    if run.end == nil, let stop = stopReason(decisions) { leave(stop) }
    if run.end == nil, run.state.outcome == nil {
      watch.update(for: decisions.effects, at: context.clock.now(), awakeSince: timer.awakeSince)
    }
    let last = run.withholdFinalEvent()
    if let failed = await run.commit() { return .journalFailed(failed) }
    if let failed = await inbox.refuseRequests() { return .journalFailed(failed) }
    run.performDeferredWork()
    if let end = run.end { return end }
    if let outcome = run.state.outcome { return await finish(outcome, last) }
    act(on: decisions.effects, fresh: fresh, &group)
    hosts.expectComingHosts(after: decisions.facts)
    if let step = decisions.heldChange { pause.ask(about: step, in: run.state, &group) }
    pacer.turned(effects: decisions.effects.count, at: context.clock.now())
    checkDeadlines(&group)
    await run.shareState()
    return nil
  }

  /// A denial that comes while no process drives the run could not release its `yielding` locks.
  private func leave(_ reason: StopReason) {
    guard reason == .waitingForPerson, !run.isPausing, run.state.yieldsLocks(at: reason) else {
      return run.leave(reason)
    }
    run.isPausing = true
    context.requestTurn()
  }

  /// Writes the reports before it journals the end, so that an ended run has its reports no matter when the
  /// engine was killed.
  private func finish(_ outcome: RunOutcome, _ last: JournalEntry?) async -> DriveEnd {
    await reports.write(after: .ended(outcome), last: last?.fact)
    if let failed = await run.commit(adding: last) { return .journalFailed(failed) }
    return .ended(outcome)
  }

  private func take(_ input: DriverContext.Input) {
    switch input {
    case .timer(let deadline): timer.fired(for: deadline)
    case .command(let command): inbox.handle(command, request: nil)
    case .requests(let requests): for request in requests { inbox.handle(request) }
    case .paused(let step, let answer): pause.take(answer, about: step)
    case .connected(let host, let link, let facts, let number):
      hosts.connected(host, link, facts, number: number)
    case .notConnected(let host, let error): hosts.notConnected(host, error)
    case .report(let host, let number, let report):
      if hosts.isCurrent(number, to: host) { take(report, from: host) }
    case .printed(let key, let bytes): output.printed(key, bytes)
    case .stamped(let key, let stamp): uploads.stamped(key, stamp)
    case .hashed(let path, let result): uploads.hashed(path, result)
    case .filesRead(let checksums): files.take(checksums)
    case .uploadChecked(let key, let verdict, let answer): uploads.asked(key, verdict, answer)
    case .packed(let key, let result): uploads.packed(key, result)
    case .brought(let key, let problem): uploads.brought(key, problem)
    case .rendered(let key, let result): attempts.rendered(key, result)
    case .downloaded(let key, let result): attempts.downloaded(key, result)
    case .journalFailed(let error): run.journalFailed(error)
    }
  }

  private func take(_ report: HostReport, from host: Target) {
    // Accept reports only about this host's own exchanges, whatever the transport lets through.
    if let key = report.key {
      if let asked = inquiries.host(of: key) {
        if asked == host { inquiries.answered(key, report) }
        return
      }
      guard run.state.site(ofAttempt: key) == host else { return }
    }
    switch report {
    case .pong: break
    case .lost(let error): hosts.lost(host, error)
    case .stale(let known):
      run.stopAsOutdated(host, "has seen a newer owner of it")
      hosts.lost(host, .stale(knownEpoch: known))
    case .notStarted(let key, let reason):
      attempts.ended(key, ExchangeEnd(verdict: .notStarted(reason)), isRead: true)
    case .ended(let key, let end, let hasOutput, let hasLog):
      attempts.ended(key, end, isRead: !hasOutput && !hasLog)
    case .status(let statusReport):
      attempts.received(statusReport)
    }
  }

  /// - Parameter fresh: attempts whose intent was committed just now.
  private func act(
    on effects: Set<Effect>, fresh: Set<AttemptKey>, _ group: inout DiscardingTaskGroup
  ) {
    // An answer from the options causes another turn, which asks for the timers that are still needed.
    let isAnswered: Bool = inbox.answersSome(of: effects)
    for effect in effects {
      switch effect {
      case .connect(let host): hosts.connect(host, &group)
      case .follow(let key): attempts.follow(key, isFresh: fresh.contains(key))
      case .poll(let id): inquiries.ask(.poll(id))
      case .recheck(let id):
        inquiries.ask(.recheck(id, on: StandIn(for: id, in: run.state).task.target))
      case .refresh(let id): if !inbox.answersSome(of: effects) { inquiries.ask(.refresh(id)) }
      case .reloadSecretOutputs(let id): inquiries.ask(.reloadSecretOutputs(id))
      case .compare(let id): inquiries.ask(.compare(id))
      case .lock(let host): inquiries.ask(.lock(host))
      case .unlock(let host): inquiries.ask(.unlock(host))
      case .readOutput(let key): output.read(key, &group)
      case .readFiles: files.read(&group)
      case .ask(let id): inbox.answerFromOptions(id)
      case .wake(let time): if !isAnswered { timer.wake(at: time, &group) }
      }
    }
  }

  /// Why the run has to stop now; nil if it can continue.
  private func stopReason(_ decisions: Decisions) -> StopReason? {
    guard let reason = decisions.stop ?? (isHeldBack(decisions) ? barrier(decisions) : nil) else {
      return nil
    }
    if reason == .waitingForPerson,
      context.options.isAttended || inbox.answersSome(of: decisions.effects)
    {
      return nil
    }
    if case .hostUnreachable = reason, hosts.isMeetingHosts { return nil }
    return reason
  }

  /// A host outside `--limit` is no barrier to the scheduler, but its lock or its lasting output may be needed.
  private func barrier(_ decisions: Decisions) -> StopReason? {
    let state = run.state
    let lacksHost =
      state.owner.only != nil && state.cancelledBy == nil && !state.abandonable.isEmpty
    return decisions.barrier ?? (lacksHost ? .detached : nil)
  }

  /// Whether the only work left, apart from `confirm` questions, is attempts that may not start.
  private func isHeldBack(_ decisions: Decisions) -> Bool {
    var isHeldBack = false
    for effect in decisions.effects {
      switch effect {
      case .ask: break
      case .follow(let key):
        guard attempts.isHeldBack(key) else { return false }
        isHeldBack = true
      default: return false
      }
    }
    return isHeldBack
  }

  /// Handles the deadlines of links, status requests and operator requests.
  private func checkDeadlines(_ group: inout DiscardingTaskGroup) {
    let now = context.clock.now()
    timer.tick(at: now)
    inbox.pollRequests(&group)
    dropSilentHosts(at: now)
    attempts.endOverdueAttempts(awakeSince: timer.awakeSince)
    attempts.requestDueStatuses()
    inquiries.requestDueStatuses()
    uploads.startDueWork(&group)
    attempts.downloads.startDueWork(&group)
    attempts.renderings.startDueWork(&group)
    let deadlines = [
      attempts.nextDeadline, inquiries.nextDeadline, uploads.nextDeadline,
      hosts.nextRetry(after: now),
    ]
    timer.wake(at: deadlines.reduce(inbox.nextPoll) { min($0, $1 ?? $0) }, &group)
  }

  /// Treats a host that does not answer a status request as lost. The driver reconnects, and gives the host
  /// up after a few times.
  private func dropSilentHosts(at now: Timestamp) {
    guard now >= timer.awakeSince + Follower.patience else { return }
    let silent = attempts.silentHosts(at: now).union(inquiries.silentHosts(at: now))
    for host in silent { hosts.misbehaved(host, "it responds only to pings") }
  }
}
