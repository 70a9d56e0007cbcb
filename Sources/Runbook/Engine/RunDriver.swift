import Synchronization

/// Drives a run: the one loop of the engine. Record, apply, act.
///
/// All input is queued in the mailbox. One turn drains the mailbox, applies the input, asks the scheduler
/// what follows, journals everything in one transaction, and only then acts. The driver is an actor because
/// its state belongs to that loop alone.
package actor RunDriver {
  enum Input: Sendable {
    case connected(host: String?, link: any HostLink, HostFacts, number: Int)
    case notConnected(host: String?, TransportError)
    case report(host: String?, link: Int, HostReport)
    case command(OperatorCommand)
    case requests([OperatorRequest])
    case printed(key: AttemptKey, [UInt8])
    case hashed(path: String, Result<FileDigest, LocalFileProblem>)
    case brought(key: AttemptKey, UploadProblem?)
    case journalFailed(JournalError)
    /// A deadline has come; nil: there is something to do at once.
    case timer(Timestamp?)
  }

  /// A connection to a host, with its per-connection state.
  struct Link {
    var link: any HostLink
    var number: Int
    var directoryID: String
    /// Keys of ended exchanges whose files the host may discard.
    var finished: [String] = []
  }

  /// The driver's state for an attempt that still needs work.
  enum AttemptInFlight {
    /// The file is being transferred; the exchange has not been sent yet.
    case uploading(Upload)
    /// The exchange was sent, or the driver is finding out what became of it.
    case following(Follower)
    /// The attempt has ended. Its printed text is being read from the journal as an output's value.
    case readingOutput
  }

  let journal: any Journal
  let transport: any Transport
  let clock: any RunClock
  let options: DriveOptions
  let observe: @Sendable (RunUpdate) -> Void
  let commands: AsyncStream<OperatorCommand>
  let reporter: (any Reporter)?
  let files: (any LocalFiles)?
  let mailbox = Mailbox<Input>()

  package private(set) var state: RunState
  var vault: SecretVault
  /// Waiting for the commit of this turn.
  var entries: [JournalEntry]
  /// Work to do after that commit.
  var afterCommit: [() -> Void] = []
  var links: [String?: Link] = [:]
  var connecting: [String?: Reconnection] = [:]
  /// Links that are no longer used and only need closing: the host misbehaved or has lost the run's state.
  var retiredLinks: [any HostLink] = []
  /// Hosts that an earlier owner reached and that have not answered yet. Awaited until `handshakeDeadline`.
  var hostsToMeet: Set<String?> = []
  var handshakeDeadline = Timestamp(milliseconds: 0)
  var linkCount = 0
  /// Distinguishes this owner from an owner with the same epoch that drives a copy of the journal.
  let word = String(UInt64.random(in: .min ... .max), radix: 36)
  var attemptsInFlight: [AttemptKey: AttemptInFlight] = [:]
  var isBarred = false
  var questions: [String: Question] = [:]
  var questionCount = 0
  /// Attempts that the driver cancelled because their `timeout` had passed.
  var overdue: Set<AttemptKey> = []
  /// When `checkDeadlines` last ran.
  var lastCheck: Timestamp
  /// The end of the driver's last stall (a suspended laptop, an unreachable database). Reports from that time
  /// may still be unread, so a stall does not count towards the hosts' deadlines.
  var awakeSince: Timestamp
  /// The number of protocol violations per host.
  var violations: [String?: Int] = [:]
  /// Operator requests to refuse, because the run is not waiting for them.
  var refusedRequests: [Int] = []
  var armed: Timestamp?
  var end: DriveEnd?
  var nextRequests: Timestamp

  package init(
    opening: RunOpening, journal: any Journal, transport: any Transport, clock: any RunClock,
    secrets: (any SecretReader)? = nil, known: SecretVault? = nil,
    reporter: (any Reporter)? = nil, files: (any LocalFiles)? = nil,
    options: DriveOptions = DriveOptions(), commands: AsyncStream<OperatorCommand>,
    observe: @escaping @Sendable (RunUpdate) -> Void = { _ in }
  ) {
    state = opening.state
    vault = known ?? SecretVault(opening.state.plan.secrets, reader: secrets)
    entries = opening.facts.map { JournalEntry($0) }
    self.journal = journal
    self.transport = transport
    self.clock = clock
    self.options = options
    self.commands = commands
    self.reporter = reporter
    self.files = files
    self.observe = observe
    let now = clock.now()
    nextRequests = now + 1000
    lastCheck = now
    awakeSince = now
  }

  /// Drives the run until it ends or has to stop. Closes all links before returning; actions on
  /// the hosts keep running.
  package func drive() async -> DriveEnd {
    // A discarding group, because a long run starts thousands of small tasks that must not pile up.
    let end = await withDiscardingTaskGroup(returning: DriveEnd.self) { group in
      let (mailbox, commands) = (mailbox, commands)
      group.addTask {
        for await command in commands { mailbox.put(.command(command)) }
      }
      mailbox.put(.timer(nil))
      if state.owner.epoch > 1 {
        reconnectKnownHosts(&group)
        tellChangedSecrets()
      }
      var end: DriveEnd?
      while end == nil {
        let inputs = await mailbox.takeAll()
        end = await turn(inputs, &group)
      }
      group.cancelAll()
      return end ?? .stopped(.detached)
    }
    // After a failed commit these never run, and they would keep the driver alive.
    afterCommit = []
    if case .stopped = end { await writeReports(end) }
    await closeLinks(cleanUp: end)
    return end
  }

  private func turn(_ inputs: [Input], _ group: inout DiscardingTaskGroup) async -> DriveEnd? {
    for input in inputs { take(input) }
    if !hostsToMeet.isEmpty, end == nil, clock.now() < handshakeDeadline {
      if let failed = await commit() { return .journalFailed(failed) }
      checkDeadlines(&group)
      return nil
    }
    // Schedule nothing more once the driver is stopping.
    let decisions =
      end == nil
      ? Scheduler.advance(&state, at: clock.now()) : .nothing
    isBarred = decisions.isBarred
    // Attempts started in this turn can't be on a host yet, so they are sent without a status request.
    var fresh: Set<AttemptKey> = []
    for fact in decisions.facts {
      if case .attemptStarted(_, let attempt) = fact.event { fresh.insert(attempt.key) }
      entries.append(JournalEntry(fact))
    }
    if end == nil { await readSecrets(for: decisions.effects, fresh: fresh) }
    if end == nil, let stop = stopReason(decisions) {
      record(.ownerLeft(stop))
      end = .stopped(stop)
    }
    let last = end == nil && state.outcome != nil ? entries.popLast() : nil
    if let failed = await commit() { return .journalFailed(failed) }
    if let failed = await refuseRequests() { return .journalFailed(failed) }
    for effect in afterCommit { effect() }
    afterCommit = []
    if let end { return end }
    if let outcome = state.outcome { return await finish(outcome, last) }
    act(on: decisions.effects, fresh: fresh, &group)
    checkDeadlines(&group)
    return nil
  }

  /// Writes the reports before it journals the end, so that an ended run has its reports no matter when the
  /// engine was killed.
  private func finish(_ outcome: RunOutcome, _ last: JournalEntry?) async -> DriveEnd {
    await writeReports(.ended(outcome), last: last?.fact)
    entries += [last].compactMap { $0 }
    if let failed = await commit() { return .journalFailed(failed) }
    return .ended(outcome)
  }

  private func take(_ input: Input) {
    switch input {
    // Compare with the timer's deadline, not with the clock: a sleep may end a little early.
    case .timer(let deadline): if deadline == armed { armed = nil }
    case .command(let command): handle(command, request: nil)
    case .requests(let requests): for request in requests { handle(request) }
    case .connected(let host, let link, let facts, let number):
      connected(host, link, facts, number: number)
    case .notConnected(let host, let error): notConnected(host, error)
    case .report(let host, let number, let report):
      guard links[host]?.number == number else { return }
      take(report, from: host)
    case .printed(let key, let bytes): printed(key, bytes)
    case .hashed(let path, let result): hashed(path, result)
    case .brought(let key, let problem): brought(key, problem)
    case .journalFailed(let error): end = .journalFailed(error)
    }
  }

  /// Applies an event and keeps it for the commit of this turn.
  func record(_ event: Event, output: [UInt8] = [], request: Int? = nil) {
    let fact = Fact(time: clock.now(), event: event)
    state.apply(fact)
    entries.append(JournalEntry(fact, output: output, request: request))
  }

  private func commit() async -> JournalError? {
    guard !entries.isEmpty else { return nil }
    let batch = entries
    entries = []
    do {
      try await journal.append(batch)
    } catch {
      return error
    }
    for entry in batch {
      if case .outputReceived(let key, let stream, _, _, _) = entry.fact.event,
        let task = state.attempts[key]?.task
      {
        observe(.output(task: task, stream, entry.output))
      }
    }
    observe(.facts(batch.map(\.fact)))
    return nil
  }

  /// Why the run has to stop now; nil if it can continue.
  private func stopReason(_ decisions: Decisions) -> StopReason? {
    guard let reason = decisions.stop ?? (isHeldBack(decisions) ? decisions.barrier : nil) else {
      return nil
    }
    if reason == .waitingForPerson, options.isAttended || answersSome(of: decisions.effects) {
      return nil
    }
    if case .hostUnreachable = reason, isMeetingHosts { return nil }
    return reason
  }

  /// Whether `--yes` answers at least one pending `confirm`.
  private func answersSome(of effects: Set<Effect>) -> Bool {
    effects.contains { effect in
      if case .ask(let id) = effect { return answer(to: id) != nil }
      return false
    }
  }

  /// The person on whose behalf `--yes` confirms the task, if that person may answer it.
  private func answer(to id: TaskID) -> String? {
    options.confirmsAll.flatMap {
      state.mayAnswer(id.step, $0, isKnown: options.isKnown) ? $0 : nil
    }
  }

  /// Whether the only work left, apart from `confirm` questions, is attempts that may not start.
  private func isHeldBack(_ decisions: Decisions) -> Bool {
    var isHeldBack = false
    for effect in decisions.effects {
      switch effect {
      case .ask: break
      case .follow(let key):
        guard case .following(let follower)? = attemptsInFlight[key], follower.state == .heldBack
        else {
          return false
        }
        isHeldBack = true
      default: return false
      }
    }
    return isHeldBack
  }

  /// Arms the timer for `time`, unless it will fire by then anyway.
  func wake(at time: Timestamp, _ group: inout DiscardingTaskGroup) {
    if let armed, armed <= time { return }
    armed = time
    let (clock, mailbox) = (clock, mailbox)
    group.addTask {
      await clock.sleep(until: time)
      mailbox.put(.timer(time))
    }
  }

  /// Handles the deadlines of links, status requests and operator requests.
  private func checkDeadlines(_ group: inout DiscardingTaskGroup) {
    let now = clock.now()
    // This runs every second, so a long gap means that the driver was stalled.
    if now > lastCheck + 10_000 { awakeSince = now }
    lastCheck = now
    pollRequests(&group)
    dropSilentHosts()
    endOverdueAttempts()
    requestStatusOfAttempts()
    requestStatusOfQuestions()
    moveUploads(&group)
    let attempts = attemptsInFlight.values.compactMap { inFlight in
      switch inFlight {
      case .uploading(let upload): upload.nextTry
      case .following(let follower): follower.nextPoll ?? follower.statusDeadline
      case .readingOutput: nil
      }
    }
    let looks = questions.values.compactMap { question in
      question.inquiry.follower.nextPoll ?? question.inquiry.follower.statusDeadline
    }
    // A retry whose time has passed is not counted: no effect asks for that host.
    let retries = connecting.values.compactMap(\.nextTry).filter { $0 > now }
    if let next = (attempts + looks + retries + [nextRequests]).min() { wake(at: next, &group) }
  }
}

/// Attempts in flight: sent, followed, recovered, fetched.
extension RunDriver {
  /// - Parameter fresh: attempts whose intent was committed just now.
  func act(on effects: Set<Effect>, fresh: Set<AttemptKey>, _ group: inout DiscardingTaskGroup) {
    for effect in effects {
      switch effect {
      case .connect(let host): connect(host, &group)
      case .follow(let key): follow(key, isFresh: fresh.contains(key))
      case .poll(let id): ask(.poll(id))
      case .recheck(let id): ask(.recheck(id))
      case .reloadSecretOutputs(let id): ask(.reloadSecretOutputs(id))
      case .compare(let id): ask(.compare(id))
      case .lock(let host): ask(.lock(host))
      case .unlock(let host): ask(.unlock(host))
      case .readOutput(let key): read(key, &group)
      case .ask(let id):
        if let by = answer(to: id) { mailbox.put(.command(.confirm(id, by: by))) }
      case .wake(let time): wake(at: time, &group)
      }
    }
  }

  private func follow(_ key: AttemptKey, isFresh: Bool) {
    guard attemptsInFlight[key] == nil, let attempt = state.attempts[key], attempt.isInFlight,
      links[attempt.task.host] != nil
    else { return }
    if isFresh {
      start(key, attempt)
    } else {
      attemptsInFlight[key] = .following(Follower(.recovering, now: clock.now()))
      requestStatus(key)
    }
  }

  /// Sends an attempt's exchange. For an `upload`, transfers the file first.
  private func start(_ key: AttemptKey, _ attempt: AttemptState) {
    if !upload(key, attempt) { send(key, attempt) }
  }

  func send(_ key: AttemptKey, _ attempt: AttemptState) {
    guard let link = links[attempt.task.host],
      let exchange = ExchangeBuilder(state, vault).exchange(for: attempt.task, attempt.attempt)
    else { return }
    if let problem = exchange.problem {
      // An earlier owner died before sending the attempt, and this owner can't read a secret that it needs.
      close(key, ExchangeEnd(verdict: .notStarted(problem)))
      return mailbox.put(.timer(nil))
    }
    attemptsInFlight[key] = .following(Follower(now: clock.now()))
    link.link.send(.exchange(exchange))
  }

  private func requestStatus(_ key: AttemptKey) {
    guard case .following(var follower)? = attemptsInFlight[key], let attempt = state.attempts[key],
      let link = links[attempt.task.host]
    else { return }
    let mayRequest = follower.beginRequest(now: clock.now())
    attemptsInFlight[key] = .following(follower)
    guard mayRequest else { return }
    link.link.send(
      .requestStatus(
        StatusRequest(
          key: key, outputOffset: offset(attempt.output, isOver: follower.isOver),
          errorOffset: offset(attempt.error, isOver: follower.isOver),
          logOffset: attempt.logOffset, asksAlive: follower.asksAlive)))
  }

  /// Treats a host that does not answer a status request as lost. The driver reconnects, and gives the host
  /// up after a few times.
  private func dropSilentHosts() {
    let now = clock.now()
    guard now >= awakeSince + Follower.patience else { return }
    var silent: Set<String?> = []
    for case (let key, .following(let follower)) in attemptsInFlight {
      if let end = follower.statusDeadline, end <= now {
        silent.insert(state.attempts[key]?.task.host)
      }
    }
    for question in questions.values {
      if let end = question.inquiry.follower.statusDeadline, end <= now {
        silent.insert(question.host)
      }
    }
    for host in silent { misbehaved(host, "it answers pings and nothing else") }
  }

  /// Drops the link to a host that violated the supervisor protocol.
  private func misbehaved(_ host: String?, _ reason: String) {
    if let link = links[host] { retiredLinks.append(link.link) }
    violations[host, default: 0] += 1
    lost(host, violations[host] == Self.mostOffences ? .distrusted(reason) : .unreachable(reason))
    mailbox.put(.timer(nil))
  }

  static let floods = "it answers more than it was asked"
  private static let mostOffences = 3

  /// Sends the status requests that are due.
  private func requestStatusOfAttempts() {
    let now = clock.now()
    for case (let key, .following(let follower)) in attemptsInFlight {
      if let next = follower.nextPoll, next <= now { requestStatus(key) }
    }
  }

  func take(_ report: HostReport, from host: String?) {
    // Accept reports only about this host's own exchanges, whatever the transport lets through.
    if let key = report.key {
      let asked = questions[key].map(\.host) ?? state.attempts[key].map(\.task.host)
      guard asked == .some(host) else { return }
    }
    switch report {
    case .pong: break
    case .lost(let error): lost(host, error)
    case .stale(let known):
      isOutdated(host, "knows a newer owner of it")
      lost(host, .stale(knownEpoch: known))
    case .notStarted(let key, let reason):
      guard questions[key] == nil else { return answered(key, report) }
      ended(key, ExchangeEnd(verdict: .notStarted(reason)), isRead: true)
    case .ended(let key, let end, let hasOutput, let hasLog):
      guard questions[key] == nil else { return answered(key, report) }
      ended(key, end, isRead: !hasOutput && !hasLog)
    case .status(let statusReport):
      guard questions[statusReport.key] == nil else { return answered(statusReport.key, report) }
      received(statusReport)
    }
  }

  private func ended(_ key: AttemptKey, _ end: ExchangeEnd, isRead: Bool) {
    guard case .following(var follower)? = attemptsInFlight[key] else { return }
    if end.verdict == .alreadyClaimed {
      follower.state = .recovering
      let step = follower.requestAgain()
      follow(key, follower, step)
    } else {
      let step = follower.ended(end, isRead: isRead)
      follow(key, follower, step)
    }
  }

  private func received(_ statusReport: StatusReport) {
    let key = statusReport.key
    guard case .following(var follower)? = attemptsInFlight[key] else { return }
    guard !hasTooManyAnswers(key, statusReport) else {
      return misbehaved(state.attempts[key]?.task.host, Self.floods)
    }
    let isCurrent = follower.endRequest()
    let isGrown = fetch(
      statusReport, isOver: isCurrent && follower.isOver || statusReport.end != nil)
    guard isCurrent, let attempt = state.attempts[key] else {
      return follow(key, follower, .requestStatus)
    }
    let isRead =
      attempt.output.offset >= statusReport.outputSize
      && attempt.error.offset >= statusReport.errorSize
      && statusReport.logOffset >= statusReport.logSize
    var step = follower.received(statusReport, isRead: isRead, isGrown: isGrown, now: clock.now())
    if step == .recover {
      if follower.state == .running {
        follower.state = .recovering
        step = .requestStatus
      } else {
        step = recover(key, attempt, &follower, statusReport, isRead: isRead)
      }
    }
    follow(key, follower, step)
  }

  /// Stores the follower's new state and performs its step.
  private func follow(_ key: AttemptKey, _ follower: Follower, _ step: Follower.Step) {
    attemptsInFlight[key] = .following(follower)
    switch step {
    case .wait, .recover: break
    case .requestStatus: afterCommit.append { self.requestStatus(key) }
    case .take(.end(let end, let mayLackOutput)): close(key, end, mayLackOutput: mayLackOutput)
    case .take(.doubt(let doubt)):
      forget(key)
      if let task = state.attempts[key]?.task { record(.doubtRaised(task, doubt)) }
    }
  }

  func close(_ key: AttemptKey, _ end: ExchangeEnd, mayLackOutput: Bool = false) {
    var end = end
    if overdue.contains(key), end.verdict == .actionFailed, state.cancelledBy == nil {
      // The driver cancelled the action because the host missed the timeout: report it as a timeout.
      (end.timedOut, end.cancelled) = (true, false)
    }
    // A power cut can lose the host's log and keep the end. The probes only read, so they are run again.
    if end.verdict == .complete, lacksOutputAnswer(key) { end.verdict = .interrupted }
    forget(key)
    recordLostOutput(key, end)
    record(.exchangeEnded(key: key, end, mayLackOutput: mayLackOutput))
    let host = state.attempts[key]?.task.host
    guard end.outputEnd == .removed else { return isFinished(key, on: host) }
    // Nothing can start in a deleted state directory. Reconnecting creates a new one.
    if let link = links[host] { retiredLinks.append(link.link) }
    lost(host, .unreachable("its state directory was removed"))
  }

  /// Whether the host has sent no answer for one of the step's outputs with `from`.
  private func lacksOutputAnswer(_ key: AttemptKey) -> Bool {
    guard let attempt = state.attempts[key], attempt.attempt.purpose == .forward,
      let outputs = state.index.step(attempt.task.step)?.outputs
    else { return false }
    let answered = attempt.answers.filter { $0.stage == .output }.map(\.index)
    return outputs.indices.contains { outputs[$0].source != nil && !answered.contains($0) }
  }

  /// Lets the host discard an exchange's files once its end is committed.
  private func isFinished(_ key: String, on host: String?) {
    afterCommit.append {
      self.links[host]?.finished.append(key)
      guard let link = self.links[host], link.finished.count >= Self.mostFinished else { return }
      link.link.send(.discard(keys: link.finished))
      self.links[host]?.finished = []
    }
  }

  /// Discard after this many exchanges, so that checks polled for hours do not fill the host's disk.
  private static let mostFinished = 100

  /// Stops tracking the attempt, and aborts its file transfer if it has one.
  private func forget(_ key: AttemptKey) {
    if case .uploading(let upload)? = attemptsInFlight.removeValue(forKey: key) {
      upload.permit.revoke()
    }
  }

  private func recover(
    _ key: AttemptKey, _ attempt: AttemptState, _ follower: inout Follower,
    _ statusReport: StatusReport,
    isRead: Bool
  ) -> Follower.Step {
    let situation = Situation(
      statusReport, attempt, directoryID: links[attempt.task.host]?.directoryID,
      hasAction: attempt.attempt.purpose == .rollback
        || state.index.step(attempt.task.step)?.changesHost ?? true)
    switch Recovery.decide(situation).verdict {
    case .start:
      // Don't start an action in a cancelled run, or only to roll it back. If an earlier owner's frame is
      // still on its way, the host refuses it because of its epoch.
      let isUndone = attempt.attempt.purpose == .forward && state.isUndone(attempt.task)
      guard state.cancelledBy == nil, !isUndone else {
        let why = isUndone ? "undone before it started" : "cancelled before it started"
        return .take(.end(ExchangeEnd(verdict: .notStarted(why)), mayLackOutput: false))
      }
      // A held attempt keeps being polled, because the bar may be lifted.
      let isHeld =
        switch attempt.attempt.purpose {
        case .forward: isBarred
        case .rollback: !state.owner.refusedLocks.isEmpty || !state.hostsToLock.isEmpty
        }
      follower.state = isHeld ? .heldBack : .recovering
      guard !isHeld else { return .wait }
      seal(key, ExchangeBuilder(state, vault).secrets(for: attempt.task))
      afterCommit.append {
        if let attempt = self.state.attempts[key] { self.start(key, attempt) }
      }
      return .wait
    case .reattach:
      follower.state = .running
      if state.cancelledBy != nil { afterCommit.append { self.cancel(key) } }
      return .wait
    case .waitForGroup:
      if follower.state != .waitingForGroup, state.cancelledBy != nil {
        afterCommit.append { self.cancel(key) }
      }
      follower.state = .waitingForGroup
      return .wait
    case .takeEnd(let mayLackOutput):
      guard let end = statusReport.end else { return .wait }
      return follower.finish(.end(end, mayLackOutput: mayLackOutput), isRead: isRead)
    case .takeActionStatus(let mayLackOutput):
      guard let status = statusReport.actionStatus else { return .wait }
      let end = ExchangeEnd(
        verdict: status == 0 ? .interrupted : .actionFailed, status: status,
        outputSize: statusReport.outputSize, errorSize: statusReport.errorSize,
        logSize: statusReport.logSize)
      return follower.finish(.end(end, mayLackOutput: mayLackOutput), isRead: isRead)
    case .doubt(let doubt): return follower.finish(.doubt(doubt), isRead: isRead)
    }
  }

  /// Tells the host to terminate the action. The host then reports the end as usual.
  func cancel(_ key: AttemptKey) {
    guard let task = state.attempts[key]?.task else { return }
    if case .uploading? = attemptsInFlight[key] {
      // Nothing was sent yet: there is nothing to end on the host.
      close(key, ExchangeEnd(verdict: .notStarted("cancelled before it started")))
      mailbox.put(.timer(nil))
    } else {
      links[task.host]?.link.send(.cancel(key: key, graceSeconds: 10))
    }
  }

  /// The host normally enforces `timeout`. If it does not, the driver cancels the attempt. If that fails too,
  /// the driver stops waiting and the task is in doubt.
  private func endOverdueAttempts() {
    let now = clock.now()
    for case (let key, .following(let follower)) in attemptsInFlight
    where !follower.isOver && follower.state != .heldBack {
      guard let attempt = state.attempts[key], let step = state.index.step(attempt.task.step),
        let timeout = attempt.isOverdue
          ? 0 : state.amount(step.timeout, environment: step.environment),
        now >= follower.since + timeout + Self.enforcement
      else { continue }
      // The exchange's probes may use up their own time limits as well.
      let questions =
        attempt.isOverdue
        ? 0
        : ExchangeBuilder(state, vault).limitOfQuestions(
          of: attempt.task, attempt.attempt.purpose)
      let due = max(follower.since + timeout + questions, awakeSince) + Self.enforcement
      if now >= due + Self.enforcement {
        forget(key)
        record(.doubtRaised(attempt.task, .overdue))
        mailbox.put(.timer(nil))
      } else if now >= due, overdue.insert(key).inserted {
        cancel(key)
      }
    }
  }

  /// Milliseconds that a host gets to end an action: ten seconds from TERM to KILL, and twenty to report it.
  private static let enforcement = 30_000

  /// A probe is answered at most twice: once more if a new wrapper replaces a killed one.
  private func hasTooManyAnswers(_ key: AttemptKey, _ statusReport: StatusReport) -> Bool {
    guard !statusReport.answers.isEmpty, let attempt = state.attempts[key],
      let step = state.index.step(attempt.task.step)
    else { return false }
    let questions =
      step.requires.count + step.unless.count + step.checks.count + step.outputs.count
      + step.rollbackChecks.count
    return attempt.answers.count + statusReport.answers.count > 2 * questions
  }
}

extension Situation {
  /// Combines a status report with what the journal knows of the attempt.
  init(
    _ statusReport: StatusReport, _ attempt: AttemptState, directoryID: String?, hasAction: Bool
  ) {
    let claim: Claim
    switch statusReport.claim {
    case .absent: claim = .absent
    case .torn: claim = .torn
    case .present: claim = .whole
    }
    self.init(
      claim: claim, hasEnd: statusReport.end != nil,
      hasActionStatus: statusReport.actionStatus != nil,
      wrapperIsAlive: statusReport.wrapperIsAlive,
      actionIsAlive: statusReport.actionIsAlive ?? false,
      isSameBoot: attempt.bootID == nil || attempt.bootID == statusReport.bootID,
      isSameDirectory: attempt.directoryID == nil || attempt.directoryID == directoryID,
      hasAction: hasAction)
  }
}

/// An exchange outside any attempt. Nothing is journaled until the host has answered.
struct Question {
  enum Subject: Hashable {
    /// The checks of a task, polled or to settle a doubt.
    case poll(TaskID)
    /// The lasting checks of a task that had succeeded.
    case recheck(TaskID)
    /// The secret outputs of a task.
    case reloadSecretOutputs(TaskID)
    /// Whether a task's files are still as the task left them.
    case compare(TaskID)
    /// The run's locks on the host.
    case lock(String)
    case unlock(String)
    /// Whether the host needs the bytes of the attempt.
    case upload(AttemptKey, TaskID)
  }
  var subject: Subject
  var inquiry: Inquiry

  var host: String? { subject.host }
}

extension Question.Subject {
  var host: String? {
    switch self {
    case .poll(let id), .recheck(let id), .reloadSecretOutputs(let id), .compare(let id),
      .upload(_, let id):
      id.host
    case .lock(let host), .unlock(let host): host
    }
  }
}

/// Exchanges outside any attempt, such as polled checks, rechecks and locks.
extension RunDriver {
  func ask(_ subject: Question.Subject) {
    guard let link = links[subject.host],
      !questions.values.contains(where: { $0.subject == subject })
    else { return }
    let key = nextQuestionKey("q")
    guard let exchange = exchange(for: subject, key: key) else { return }
    let question = Question(subject: subject, inquiry: Inquiry(exchange, now: clock.now()))
    if exchange.items.isEmpty {
      conclude(question, ExchangeEnd(verdict: .complete))
      mailbox.put(.timer(nil))
    } else if let problem = exchange.problem {
      conclude(question, ExchangeEnd(verdict: .notStarted(problem)))
      mailbox.put(.timer(nil))
    } else {
      questions[key] = question
      link.link.send(.exchange(exchange))
    }
  }

  private func nextQuestionKey(_ letter: String) -> String {
    questionCount += 1
    return "\(letter)\(state.owner.epoch).\(questionCount)"
  }

  private func exchange(for subject: Question.Subject, key: String) -> Exchange? {
    let builder = ExchangeBuilder(state, vault)
    switch subject {
    case .poll(let id):
      observe(.asking(id))
      return builder.poll(for: id, key: key, onlyLasting: false)
    case .recheck(let id):
      observe(.asking(id))
      return builder.poll(for: id, key: key, onlyLasting: true)
    case .reloadSecretOutputs(let id): return builder.secretOutputQuestions(for: id, key: key)
    case .compare(let id): return builder.comparison(of: id, key: key, now: clock.now())
    case .lock(let host): return builder.lock(on: host, key: key, isRelease: false)
    case .unlock(let host): return builder.lock(on: host, key: key, isRelease: true)
    case .upload(_, let id): return builder.uploadQuestions(for: id, key: key)
    }
  }

  /// Handles a host's report about a question.
  func answered(_ key: String, _ report: HostReport) {
    guard let step = questions[key]?.inquiry.take(report, now: clock.now()) else { return }
    act(on: step, of: key)
  }

  /// Requests the status of every question that has had no answer for a while.
  private func requestStatusOfQuestions() {
    let now = clock.now()
    for (key, question) in questions {
      guard let next = question.inquiry.follower.nextPoll, next <= now,
        let step = questions[key]?.inquiry.requestStatus(now: now)
      else { continue }
      act(on: step, of: key)
    }
  }

  private func act(on step: Inquiry.Step, of key: String) {
    guard let question = questions[key] else { return }
    switch step {
    case .wait: break
    case .send(let frame): links[question.host]?.link.send(frame)
    case .ended(let end):
      questions[key] = nil
      isFinished(key, on: question.host)
      conclude(question, end)
    case .floods: misbehaved(question.host, Self.floods)
    case .orphaned:
      // The scheduler's effect asks the question again. An upload has no such effect, so it is repeated here.
      questions[key] = nil
      if case .upload = question.subject { afterCommit.append { self.ask(question.subject) } }
      mailbox.put(.timer(nil))
    }
  }

  private func conclude(_ question: Question, _ end: ExchangeEnd) {
    let answers: [ProbeAnswer]
    switch question.subject {
    case .poll(let id), .recheck(let id), .reloadSecretOutputs(let id):
      answers = conceal(question.inquiry.answers, of: id)
    case .compare, .lock, .unlock, .upload:
      answers = question.inquiry.answers.map(vault.redactor.redact)
    }
    switch question.subject {
    case .poll(let id): record(.polled(id, end, answers: answers))
    case .recheck(let id): record(.rechecked(id, end, answers: answers))
    case .reloadSecretOutputs(let id): reloadedSecretOutputs(id, end)
    case .compare(let id): record(.compared(id, end, answers: answers))
    case .unlock(let host):
      let problem = end.verdict == .complete ? nil : said(answers, end)
      record(.hostUnlocked(host: host, problem: problem))
    case .upload(let attempt, _): asked(attempt, end.verdict)
    case .lock(let host):
      if end.verdict == .complete {
        record(.hostLocked(host: host))
      } else {
        record(.hostLockRefused(host: host, holder: said(answers, end)))
      }
    }
  }

  /// The message of the lock script or, if it printed nothing, the exchange's verdict.
  private func said(_ answers: [ProbeAnswer], _ end: ExchangeEnd) -> String {
    let bytes = answers.last.map { $0.text.isEmpty ? $0.errorText : $0.text } ?? []
    let lines = String(decoding: bytes, as: UTF8.self).split(separator: "\n")
    return lines.isEmpty ? "\(end.verdict)" : lines.joined(separator: "; ")
  }
}

/// Copies the output of attempts from the host into the journal, each byte once.
extension RunDriver {
  /// Journals the answers and output of a status report, in one transaction. Returns true if any were new.
  ///
  /// - Parameter isOver: no more output follows, so bytes that may start a secret are not held back.
  private func fetch(_ statusReport: StatusReport, isOver: Bool) -> Bool {
    let key = statusReport.key
    var isGrown = false
    let isCovered = vault.covers(state.attempts[key]?.seal)
    let answers = state.attempts[key].map { conceal(statusReport.answers, of: $0.task) } ?? []
    for (answer, end) in zip(answers, statusReport.answerEnds) {
      isGrown = true
      let shown = isCovered ? answer : withheld(answer)
      record(.probeAnswered(key: key, shown, logOffset: end))
    }
    for stream in OutputStream.allCases {
      isGrown = fetch(key, stream, statusReport, isOver: isOver) || isGrown
    }
    return isGrown
  }

  private func fetch(
    _ key: AttemptKey, _ stream: OutputStream, _ statusReport: StatusReport, isOver: Bool
  ) -> Bool {
    guard let known = state.attempts[key]?[stream] else { return false }
    let size = stream == .output ? statusReport.outputSize : statusReport.errorSize
    let raw = stream == .output ? statusReport.output : statusReport.error
    if size < known.offset {
      // The action truncated its own file: what it writes from now on is a new generation.
      record(
        .outputReceived(
          key: key, stream, generation: known.generation + 1, offset: 0, length: 0))
      return true
    }
    let isCovered = vault.covers(state.attempts[key]?.seal)
    let isUnwanted =
      state.attempts[key].flatMap { state.index.step($0.task.step)?.keepsNothing } ?? false
    let share = OutputShare(
      limit: isCovered && !isUnwanted ? options.outputLimit : 0, known, size: size, isOver: isOver)
    if let end = share.skipsTo, end > known.offset {
      skip(
        key, stream, known, upTo: end,
        isUnwanted ? .unwanted : isCovered ? .limit : .secretChanged)
      return true
    }
    return keep(key, stream, known, raw, size: size, share, isOver: isOver)
  }

  private func keep(
    _ key: AttemptKey, _ stream: OutputStream, _ known: StreamState, _ raw: [UInt8], size: Int,
    _ share: OutputShare, isOver: Bool
  ) -> Bool {
    var bytes = vault.redactor.redact(
      raw, isFinal: isOver && known.offset + raw.count >= size, room: share.room)
    if stream == .output, !raw.starts(with: bytes) { refuseMaskedValue(of: key) }
    var offset = known.offset
    if known.followsGap {
      // The redactor would not recognise a secret that the gap cut in two, so skip any possible remainder.
      let edge = vault.redactor.mayContinueMatch(raw)
      if edge > 0 {
        skip(key, stream, known, upTo: offset + edge, .limit)
        offset += edge
        bytes = Array(bytes.dropFirst(edge))
      }
    }
    guard !bytes.isEmpty else { return offset > known.offset }
    record(
      .outputReceived(
        key: key, stream, generation: known.generation, offset: offset, length: bytes.count),
      output: bytes)
    punch(key, stream, from: known.offset, upTo: offset + bytes.count)
    return true
  }

  /// Fails a printed output that was partly masked: later steps would take the asterisks for the value.
  private func refuseMaskedValue(of key: AttemptKey) {
    guard let attempt = state.attempts[key], attempt.attempt.purpose == .forward,
      state.tasks[attempt.task]?.outputFailure == nil,
      let output = state.index.step(attempt.task.step)?.outputs.first(where: { $0.source == nil })
    else { return }
    record(.outputUnreadable(attempt.task, name: output.name, problem: Self.masked))
  }

  private static let masked =
    "it holds the text of a secret, so it can't be stored; what is no secret can be an `input`"

  private func skip(
    _ key: AttemptKey, _ stream: OutputStream, _ known: StreamState, upTo end: Int,
    _ reason: SkipReason
  ) {
    record(
      .outputSkipped(
        key: key, stream, generation: known.generation, offset: known.offset,
        length: end - known.offset, reason: reason))
    punch(key, stream, from: known.offset, upTo: end)
  }

  /// Journals a gap if the host delivered less output than the attempt's final record says was printed.
  private func recordLostOutput(_ key: AttemptKey, _ end: ExchangeEnd) {
    for (stream, size) in [(OutputStream.output, end.outputSize), (.error, end.errorSize)] {
      guard let known = state.attempts[key]?[stream], known.offset < size else { continue }
      skip(key, stream, known, upTo: size, .lost)
    }
    guard let known = state.attempts[key]?.output else { return }
    switch end.outputEnd {
    case .whole: break
    case .stillWritten: skip(key, .output, known, upTo: known.offset, .stillWritten)
    case .cut, .removed: skip(key, .output, known, upTo: known.offset, .lost)
    }
  }

  /// Hides an answer's text because a secret has changed, and its old value can't be masked. The values of
  /// outputs are kept; that is safe because secret outputs are never journaled.
  private func withheld(_ answer: ProbeAnswer) -> ProbeAnswer {
    var answer = answer
    if answer.stage != .output { answer.text = [] }
    answer.errorText = Array("withheld: a secret has changed since".utf8)
    return answer
  }

  /// Frees disk space on the host in steps of 4 MiB, once the bytes are journaled or recorded as skipped.
  private func punch(_ key: AttemptKey, _ stream: OutputStream, from start: Int, upTo end: Int) {
    let step = 4 << 20
    guard end / step > start / step, let task = state.attempts[key]?.task,
      let link = links[task.host]
    else { return }
    afterCommit.append { link.link.send(.punch(key: key, stream: stream, offset: end)) }
  }

  /// Reads what an action printed as the value of its outputs without `from`.
  func read(_ key: AttemptKey, _ group: inout DiscardingTaskGroup) {
    guard attemptsInFlight[key] == nil else { return }
    attemptsInFlight[key] = .readingOutput
    let (journal, mailbox) = (journal, mailbox)
    group.addTask {
      do throws(JournalError) {
        mailbox.put(.printed(key: key, try await journal.output(of: key, .output, limit: 65_537)))
      } catch {
        mailbox.put(.journalFailed(error))
      }
    }
  }

  func printed(_ key: AttemptKey, _ bytes: [UInt8]) {
    attemptsInFlight[key] = nil
    guard let attempt = state.attempts[key], let step = state.index.step(attempt.task.step) else {
      return
    }
    let id = attempt.task
    if attempt.output.isCut, !isAccepted(id) {
      // Incomplete output may look like a valid value. Only a person may accept it.
      return record(.doubtRaised(id, .outputLost))
    }
    for output in step.outputs where output.source == nil {
      do throws(OutputProblem) {
        if !attempt.output.isCut, attempt.output.skipped > 0 {
          throw OutputProblem(
            text: "\(attempt.output.skipped) bytes of what was printed were not kept")
        }
        if bytes.count > 65_536 { throw OutputProblem(text: "more than 64 KiB were printed") }
        let value = try Value(output: bytes, as: output.type)
        record(.outputSet(id, name: output.name, value: value))
      } catch {
        record(.outputUnreadable(id, name: output.name, problem: error.text))
      }
    }
  }

  private func isAccepted(_ id: TaskID) -> Bool {
    if case .polling(_, .accepted)? = state.tasks[id]?.phase { true } else { false }
  }
}

/// A file transfer that precedes its attempt's exchange. Only the file's digest is journaled; a new owner
/// asks the host how much has arrived.
struct Upload {
  enum Stage: Hashable {
    /// The local file is to be read, or is being read, for its checksum.
    case toHash, hashing
    /// The host is asked whether it needs the bytes.
    case asking
    case toBring(at: Timestamp)
    case moving
  }
  var stage = Stage.toHash
  /// Absolute.
  var path: String
  var task: TaskID
  var permit = UploadPermit()
  var tries = 0
  /// When the present try began.
  var triedAt: Timestamp
  /// The most bytes that the host has reported having. `movedAt` is when that number last grew.
  var arrived = -1
  var movedAt: Timestamp

  /// When to start or retry the transfer.
  var nextTry: Timestamp? {
    if case .toBring(let time) = stage { time } else { nil }
  }
}

/// Tells a transfer whether it is still wanted, and the driver how far it is.
///
/// A class because the driver and the transfer share one instance.
final class UploadPermit: Sendable {
  private let state = Mutex((isValid: true, arrived: -1))

  var isValid: Bool { state.withLock { $0.isValid } }
  /// The number of bytes that the host had when the latest try began.
  var arrived: Int { state.withLock { $0.arrived } }
  func revoke() { state.withLock { $0.isValid = false } }
  func begins(at count: Int) { state.withLock { $0.arrived = count } }
}

/// `upload`: the driver pins the file by its checksum, asks the host whether it needs the file, and transfers
/// it on a separate channel. After that the attempt runs like any other.
///
/// These preparations only write to the run's state directory on the host, so they are safe to repeat. The
/// action itself starts once, like that of any other step.
extension RunDriver {
  /// Starts the transfer for an `upload`. Returns false if the attempt has no file to transfer.
  func upload(_ key: AttemptKey, _ attempt: AttemptState) -> Bool {
    guard attempt.attempt.purpose == .forward,
      let path = ExchangeBuilder(state, vault).localPath(of: attempt.task)
    else { return false }
    let now = clock.now()
    attemptsInFlight[key] = .uploading(
      Upload(path: path, task: attempt.task, triedAt: now, movedAt: now))
    return true
  }

  private func set(_ stage: Upload.Stage, _ key: AttemptKey) {
    guard case .uploading(var upload)? = attemptsInFlight[key] else { return }
    upload.stage = stage
    attemptsInFlight[key] = .uploading(upload)
  }

  /// Starts the hashing and the transfers that are due.
  private func moveUploads(_ group: inout DiscardingTaskGroup) {
    let now = clock.now()
    for case (let key, .uploading(let upload)) in attemptsInFlight {
      switch upload.stage {
      case .toHash: hash(key, upload.path, &group)
      case .toBring(let time) where time <= now: bring(key, upload, &group)
      case .hashing, .asking, .toBring, .moving: break
      }
    }
  }

  private func hash(_ key: AttemptKey, _ path: String, _ group: inout DiscardingTaskGroup) {
    // Hash a file only once when several hosts get it at the same time.
    let isUnderWay = attemptsInFlight.values.contains { inFlight in
      guard case .uploading(let upload) = inFlight else { return false }
      return upload.stage == .hashing && upload.path == path
    }
    set(.hashing, key)
    guard !isUnderWay else { return }
    let (files, mailbox) = (files, mailbox)
    group.addTask {
      do throws(LocalFileProblem) {
        guard let files else {
          throw LocalFileProblem(path: path, reason: "no files can be read here")
        }
        mailbox.put(.hashed(path: path, .success(try await files.digest(of: path))))
      } catch {
        mailbox.put(.hashed(path: path, .failure(error)))
      }
    }
  }

  private func leave(_ reason: StopReason) {
    record(.ownerLeft(reason))
    end = .stopped(reason)
  }

  func hashed(_ path: String, _ result: Result<FileDigest, LocalFileProblem>) {
    for case (let key, .uploading(let upload)) in attemptsInFlight
    where upload.stage == .hashing && upload.path == path {
      switch result {
      case .failure(let problem):
        guard !options.isStandby else { return leave(.lacking(problem.text)) }
        giveUp(key, problem.text)
      case .success(let digest):
        let slot = FileSlot(step: upload.task.step, path: path)
        if let fixed = state.files[slot], !fixed.hasContent(of: digest) {
          guard !options.isStandby else {
            return leave(.lacking("\(path) as it was when the run began to upload it"))
          }
          giveUp(
            key,
            "\(path) is not the file any more that this run began to upload (\(fixed.size) bytes, "
              + "sha256 \(fixed.sha256.prefix(12))…): put that one back and resume, or roll back")
          continue
        }
        if state.files[slot] == nil { record(.fileFixed(slot.step, path: path, digest)) }
        set(.asking, key)
        let id = upload.task
        afterCommit.append { self.ask(.upload(key, id)) }
      }
    }
  }

  /// - Parameter verdict: `complete` if the host needs the file. Otherwise the attempt is sent without it and
  ///   finds the same result: the content is already there, or a guard stops the action.
  func asked(_ key: AttemptKey, _ verdict: ExchangeEnd.Verdict) {
    guard case .uploading(let upload)? = attemptsInFlight[key], upload.stage == .asking else {
      return
    }
    if verdict == .complete {
      set(.toBring(at: clock.now()), key)
    } else {
      sendReady(key)
    }
  }

  private func sendReady(_ key: AttemptKey) {
    afterCommit.append {
      if case .uploading? = self.attemptsInFlight[key], let attempt = self.state.attempts[key] {
        self.send(key, attempt)
      }
    }
  }

  private func bring(
    _ key: AttemptKey, _ upload: Upload, _ group: inout DiscardingTaskGroup
  ) {
    let id = upload.task
    guard let digest = state.files[FileSlot(step: id.step, path: upload.path)], let files else {
      return
    }
    var upload = upload
    upload.stage = .moving
    upload.triedAt = clock.now()
    if upload.tries == 0 { upload.movedAt = upload.triedAt }
    upload.tries += 1
    attemptsInFlight[key] = .uploading(upload)
    let (permit, path, observe) = (upload.permit, upload.path, observe)
    let uploadData = UploadData(
      run: state.description?.id ?? "", hostName: Handshake.directory(of: id.host), key: key,
      size: digest.size,
      read: { (offset, count) async throws(LocalFileProblem) in
        try await files.read(path, at: offset, count: count)
      },
      progress: { count in
        observe(.bringing(id, count, of: digest.size))
        return permit.isValid
      }, begins: { permit.begins(at: $0) })
    let target = id.host.flatMap { state.binding.host($0) }
    let (transport, mailbox) = (transport, mailbox)
    group.addTask {
      do throws(UploadProblem) {
        try await transport.bring(uploadData, to: target)
        mailbox.put(.brought(key: key, nil))
      } catch {
        mailbox.put(.brought(key: key, error))
      }
    }
  }

  func brought(_ key: AttemptKey, _ problem: UploadProblem?) {
    guard case .uploading(var upload)? = attemptsInFlight[key], upload.stage == .moving else {
      return
    }
    let now = clock.now()
    switch problem {
    case nil: sendReady(key)
    case .local(let problem)?: giveUp(key, problem.text)
    case .refused(let reason)?: giveUp(key, "the host can't take the file: \(reason)")
    case .interrupted(let reason)?:
      // Sent bytes may be stuck in a buffer, so only growth that the host reports counts as progress. The
      // host reports this try's progress at the start of the next try.
      if upload.permit.arrived > upload.arrived {
        upload.arrived = upload.permit.arrived
        upload.movedAt = now
        upload.tries = 1
      }
      guard upload.triedAt < upload.movedAt + options.reconnectFor else {
        return giveUp(key, "the file could not be brought to the host: \(reason)")
      }
      if upload.tries == 1 {
        observe(.notice("\(upload.task): copying was interrupted (\(reason)); it goes on"))
      }
      upload.stage = .toBring(at: now + min(10_000, 250 << min(upload.tries, 6)))
      attemptsInFlight[key] = .uploading(upload)
    }
  }

  /// Ends the attempt as not started.
  private func giveUp(_ key: AttemptKey, _ reason: String) {
    close(key, ExchangeEnd(verdict: .notStarted(reason)))
  }
}

extension LocalFileProblem {
  package var text: String { "\(path) can't be copied: \(reason)" }
}

/// Renders the document of a `report` declaration.
package protocol Reporter: Sendable {
  /// The text of the report. All events are journaled by now, except the final one if it is passed as `last`.
  func render(_ report: ReportDeclaration, of state: RunState, last: Fact?) async -> String?
}

/// Reports: written whenever the run ends or stops, after any rollback, and never rolled back.
extension RunDriver {
  /// Total milliseconds to wait for silent hosts. Once these are used up, each further host gets one second.
  private static let patience = 20_000
  /// The maximum size of a report in bytes: it must fit in one environment variable.
  private static let longest = 90 << 10

  private func writeReports(_ end: DriveEnd, last: Fact? = nil) async {
    guard let reporter, !state.plan.reports.isEmpty, state.description != nil else { return }
    switch end {
    // Another run holds the lock, or the journal failed: this run has nothing to report.
    case .stopped(.lockHeld), .journalFailed: return
    case .ended, .stopped: break
    }
    func hosts(_ report: ReportDeclaration) -> [String?] {
      report.group.map { state.members(of: $0, at: nil).map(Optional.some) } ?? [nil]
    }
    // Connect concurrently, so that the timeouts of silent hosts do not add up.
    await withTaskGroup(of: Void.self) { group in
      for host in Set(state.plan.reports.flatMap(hosts)) where links[host] == nil {
        group.addTask { await self.connectForReport(host) }
      }
    }
    var patience = Self.patience
    for report in state.plan.reports {
      guard let text = await reporter.render(report, of: state, last: last) else { continue }
      for host in hosts(report) { await write(report, text, on: host, &patience) }
    }
  }

  /// - Parameter patience: milliseconds that are left for hosts that do not answer.
  private func write(
    _ report: ReportDeclaration, _ text: String, on host: String?, _ patience: inout Int
  ) async {
    let path =
      state.plan.environments.isEmpty
      ? "" : state.text(report.path, for: TaskID("", host: host), environment: 0)
    let place = host ?? "this machine"
    guard let link = links[host]?.link else {
      return observe(.notice("the report \(path) was not written: \(place) can't be reached"))
    }
    let inquiry = HostInquiry(
      link: link, clock: clock,
      reports: { [mailbox] in
        await mailbox.takeAll().compactMap { input in
          if case .report(host, _, let report) = input { report } else { nil }
        }
      },
      wake: { [mailbox] in mailbox.put(.timer(nil)) })
    let exchange = Exchange(
      key: nextQuestionKey("r"),
      items: [
        .probe(
          Exchange.Probe(
            stage: .require, index: 0, script: ActionScript.report, limit: Self.patience))
      ],
      environment: [
        "reprise_report_path": path, "reprise_report_section": report.section ?? "",
        "reprise_report": shortened(vault.redactor.redact(text)),
      ])
    let since = clock.now()
    let reply = try? await inquiry.ask(exchange, within: max(1000, patience))
    let verdict = reply?.end.verdict
    if verdict == nil { patience -= min(patience, clock.now().milliseconds - since.milliseconds) }
    // The script prints the absolute path; a relative path starts in the home directory.
    let said = reply?.answers.last.map { String(decoding: $0.text, as: UTF8.self) } ?? ""
    let whole = said.split(separator: "\n").first.map(String.init) ?? ""
    observe(
      .notice(
        verdict == .complete
          ? "the report is \(whole.hasPrefix("/") ? whole : path) on \(place)"
          : "the report \(path) was not written on \(place): " + reason(verdict)))
  }

  private func reason(_ verdict: ExchangeEnd.Verdict?) -> String {
    switch verdict {
    case nil: "no answer"
    case .notStarted(let reason)?: reason
    case _?: "nothing can be written there"
    }
  }

  /// Connects to a host that has no link yet.
  private func connectForReport(_ host: String?) async {
    let handshake = nextHandshake(host)
    let number = linkCount
    let mailbox = mailbox
    do throws(TransportError) {
      let made = try await transport.connect(
        to: host.flatMap { state.binding.host($0) }, handshake: handshake
      ) { mailbox.put(.report(host: host, link: number, $0)) }
      links[host] = Link(link: made.link, number: number, directoryID: made.facts.directoryID)
    } catch {
      // `write` reports the missing link.
    }
  }

  private func shortened(_ text: String) -> String {
    guard text.utf8.count > Self.longest else { return text }
    // Cut at a line end. If that is inside a fenced block of host output, close the fence.
    let head = text.utf8.prefix(Self.longest)
    var lines = String(decoding: head, as: UTF8.self).split(
      separator: "\n", omittingEmptySubsequences: false
    ).dropLast()
    var open: Substring?
    for line in lines {
      let fence = line.drop { $0 == " " }
      guard fence.hasPrefix("```") else { continue }
      if open == nil {
        open = line.prefix { $0 == " " || $0 == "`" }
      } else if open == line {
        open = nil
      }
    }
    if let open { lines.append(open) }
    return lines.joined(separator: "\n")
      + "\n\n[…] `reprise report \(state.description?.id ?? "")`\n"
  }
}

/// Trying to reach a host.
struct Reconnection {
  /// When the current series of tries began.
  var since: Timestamp
  var tries = 0
  var isTrying = false
  var nextTry: Timestamp?
}

/// Links to hosts: made, lost, made again.
extension RunDriver {
  /// A host that the run has never reached is given up sooner than one that went away.
  private static let firstContact = 15_000
  /// Milliseconds to wait for pending connections before the run stops, and after a takeover.
  private static let lastWord = 10_000

  /// Connections are still pending. The run waits for them before it stops, so that the operator learns of
  /// all unreachable hosts at once.
  var isMeetingHosts: Bool {
    let now = clock.now()
    return connecting.values.contains { $0.isTrying && now < $0.since + Self.lastWord }
  }

  /// A new owner first connects to all hosts that earlier owners reached, because any of them may know that
  /// this journal is an old copy. It waits ten seconds; a silent host does not block the run.
  private func reconnectKnownHosts(_ group: inout DiscardingTaskGroup) {
    let met = state.hosts.filter { host, known in
      known.directoryID != nil && !known.isCleanedUp
        && (host == nil || host.flatMap { state.binding.host($0) } != nil)
    }
    guard !met.isEmpty else { return }
    hostsToMeet = Set(met.keys)
    handshakeDeadline = clock.now() + Self.lastWord
    for host in met.keys { connect(host, &group) }
    wake(at: handshakeDeadline, &group)
  }

  func connect(_ host: String?, _ group: inout DiscardingTaskGroup) {
    guard links[host] == nil else { return }
    let now = clock.now()
    var reconnection = connecting[host] ?? Reconnection(since: now)
    guard !reconnection.isTrying else { return }
    if let next = reconnection.nextTry, now < next { return }
    reconnection.isTrying = true
    reconnection.nextTry = nil
    reconnection.tries += 1
    connecting[host] = reconnection
    observe(.connecting(host: host))
    let handshake = nextHandshake(host)
    let number = linkCount
    let (transport, mailbox) = (transport, mailbox)
    let target = host.flatMap { state.binding.host($0) }
    group.addTask {
      do throws(TransportError) {
        let made = try await transport.connect(to: target, handshake: handshake) {
          mailbox.put(.report(host: host, link: number, $0))
        }
        mailbox.put(.connected(host: host, link: made.link, made.facts, number: number))
      } catch {
        mailbox.put(.notConnected(host: host, error))
      }
    }
  }

  func connected(_ host: String?, _ link: any HostLink, _ facts: HostFacts, number: Int) {
    connecting[host] = nil
    hostsToMeet.remove(host)
    if state.cancelledBy != nil, hasForgotten(host, facts) {
      // A cancel starts nothing, so skip the host. Its new directory must not be journaled as the known one.
      retiredLinks.append(link)
      record(.hostGivenUp(host: host, reason: Owner.nothingLeft))
      return
    }
    links[host] = Link(link: link, number: number, directoryID: facts.directoryID)
    // Two copies of one journal give the same keys to different tasks.
    let unknown = facts.claims.filter { key in
      state.attempts[key].map { $0.task.host != host } ?? true
    }
    if !unknown.isEmpty {
      return isOutdated(
        host,
        "has claims that the journal does not know: " + unknown.sorted().joined(separator: ", "))
    }
    if hasForgotten(host, facts) {
      return stop(
        .forgotten(run: state.description?.id ?? "", host: host ?? "this machine"),
        "\(host ?? "this machine") has nothing left of the run")
    }
    record(
      .hostGreeted(
        host: host, bootID: facts.bootID, directoryID: facts.directoryID,
        freeBytes: facts.freeBytes))
  }

  private func notConnected(_ host: String?, _ error: TransportError) {
    let now = clock.now()
    guard var reconnection = connecting[host] else { return }
    reconnection.isTrying = false
    if let detail = error.outdated {
      // Closing a run needs nothing from this host, so an outdated journal does not stop it.
      if state.closedBy == nil { isOutdated(host, detail) }
      return giveUp(host, error)
    }
    if hostsToMeet.remove(host) != nil {
      // If a task needs the host later, it gets the usual retries.
      connecting[host] = nil
      observe(.notMet(host: host, reason: error.reason))
      return
    }
    let patience =
      isKnown(host) ? options.reconnectFor : min(options.reconnectFor, Self.firstContact)
    if !error.isTransient || now >= reconnection.since + patience { return giveUp(host, error) }
    let pause = min(10_000, 250 << min(reconnection.tries, 6))
    reconnection.nextTry = min(now + pause, reconnection.since + patience)
    connecting[host] = reconnection
    observe(
      .reconnecting(
        host: host, reason: error.reason, after: pause, until: reconnection.since + patience))
  }

  private func giveUp(_ host: String?, _ error: TransportError) {
    connecting[host] = nil
    var isDistrusted = false
    if case .distrusted = error { isDistrusted = true }
    record(
      .hostGivenUp(
        host: host, reason: error.reason, remedy: error.remedy, isDistrusted: isDistrusted))
    observe(.unreachable(host: host, error))
  }

  /// Stops because the host has seen a newer owner. That owner should have used another copy of the journal,
  /// since this process holds the run's lock. Recording the stop verifies the epoch once more, so if this
  /// journal does have a newer owner, the append reports that instead.
  func isOutdated(_ host: String?, _ detail: String) {
    let detail = "\(host ?? "this machine") \(detail)"
    stop(.outdated(run: state.description?.id ?? "", detail: detail), detail)
  }

  /// Stops because this journal is unusable. Records that, so that standbys do not retry the run forever.
  private func stop(_ error: JournalError, _ why: String) {
    if end == nil { record(.ownerLeft(.stateUnusable(why))) }
    end = .journalFailed(error)
  }

  /// Whether the host, on this owner's first contact, has no state of the run left. Either it was
  /// reinstalled, or a newer copy of this journal has ended the run there and steps would start twice. False
  /// if an action is in flight there: recovery puts that action in doubt anyway.
  private func hasForgotten(_ host: String?, _ facts: HostFacts) -> Bool {
    guard let known = state.hosts[host], state.owner.connections[host] == nil,
      !known.isCleanedUp,
      // If the previous owner ran on another machine, a new local directory is expected.
      host != nil || known.machine == state.owner.machine,
      let directoryID = known.directoryID, directoryID != facts.directoryID, facts.claims.isEmpty,
      !state.owner.isDriftIgnored
    else { return false }
    return !state.inFlight.contains { key in
      guard let attempt = state.attempts[key], attempt.task.host == host else { return false }
      return attempt.attempt.purpose == .rollback
        || state.index.step(attempt.task.step)?.changesHost ?? true
    }
  }

  /// Whether any owner of the run has reached the host. A resume may find such a host still rebooting.
  private func isKnown(_ host: String?) -> Bool { state.hosts[host]?.directoryID != nil }

  func lost(_ host: String?, _ error: TransportError) {
    links[host] = nil
    for (key, inFlight) in attemptsInFlight where state.attempts[key]?.task.host == host {
      if case .readingOutput = inFlight { continue }
      forget(key)
    }
    questions = questions.filter { $0.value.host != host }
    guard error.isTransient else { return giveUp(host, error) }
    record(.hostLost(host: host, reason: error.reason))
  }

  private func closeLinks(cleanUp end: DriveEnd) async {
    var isOver = false
    if case .ended(let outcome) = end { isOver = outcome.isFinal }
    await withTaskGroup(of: Void.self) { group in
      for link in retiredLinks { group.addTask { await link.close() } }
      for link in links.values {
        if isOver {
          link.link.send(.cleanUp(mark: state.endMark))
        } else if !link.finished.isEmpty {
          link.link.send(.discard(keys: link.finished))
        }
        group.addTask { await link.link.close() }
      }
    }
    (links, retiredLinks) = ([:], [])
  }

  private func nextHandshake(_ host: String?) -> Handshake {
    linkCount += 1
    return Handshake(
      run: state.description?.id ?? "", hostName: Handshake.directory(of: host),
      epoch: Handshake.epoch(owner: state.owner.epoch, link: linkCount),
      owner: "\(state.owner.epoch).\(word)",
      endMark: state.hadEnded ? "" : state.endMark)
  }
}

extension TransportError {
  /// Set if the error shows that the journal is outdated: describes what the host knows.
  var outdated: String? {
    switch self {
    case .stale: "knows a newer owner of it"
    case .taken: "is in the hands of another copy of this journal"
    case .ended: "knows that it has ended"
    case .unreachable, .refused, .hostKeyUnknown, .hostKeyChanged, .unsuitable, .distrusted:
      nil
    }
  }

  /// What a person can do about it, where that is known.
  package var remedy: String? {
    switch self {
    case .unreachable: nil
    case .refused(_, let remedy), .hostKeyUnknown(_, let remedy), .hostKeyChanged(_, let remedy),
      .unsuitable(_, let remedy):
      remedy
    case .distrusted:
      "see who can log in there and what its login shell prints; `reprise resume` asks it again"
    case .stale, .taken: "another process drives this run: reprise runs"
    case .ended: "use the newest copy of the state directory"
    }
  }

  /// What happened, in words, without the remedy.
  package var reason: String {
    switch self {
    case .unreachable(let reason): reason
    case .refused(let reason, _): reason
    case .hostKeyUnknown(let fingerprint, _): "\(Owner.unknownKey): \(fingerprint)"
    case .hostKeyChanged(let fingerprint, _): "its host key has changed: \(fingerprint)"
    case .unsuitable(let reason, _): reason
    case .distrusted(let reason): "its answers can't be trusted: \(reason)"
    case .stale(let known): "a newer owner of this run exists (\(known))"
    case .taken, .ended: "it " + (outdated ?? "")
    }
  }
}

/// Operator commands, from the terminal or from other processes.
extension RunDriver {
  func handle(_ request: OperatorRequest) {
    switch request.kind {
    case .cancel: handle(.cancel(by: request.by), request: request.id)
    case .approve(let asked, let comment), .deny(let asked, let comment):
      guard state.outcome == nil, end == nil else { return }
      let waiting = state.questions(of: asked).filter {
        state.mayAnswer($0.step, request.by, isKnown: true)
      }
      if waiting.isEmpty { refusedRequests.append(request.id) }
      var isApproved = false
      if case .approve = request.kind { isApproved = true }
      for id in waiting {
        handle(
          isApproved
            ? .confirm(id, by: request.by, comment: comment)
            : .deny(id, by: request.by, comment: comment),
          request: request.id)
      }
    }
  }

  func handle(_ command: OperatorCommand, request: Int?) {
    guard state.outcome == nil, end == nil else { return }
    switch command {
    case .detach: leave(options.isStandby ? .queued : .detached)
    case .confirm(let id, let by, let comment):
      record(.confirmed(id, by: by, comment: comment), request: request)
    case .deny(let id, let by, let comment):
      record(.denied(id, by: by, comment: comment), request: request)
    case .cancel(let by):
      guard state.cancelledBy == nil else {
        if let request { refusedRequests.append(request) }
        return
      }
      record(.cancelRequested(by: by), request: request)
      for key in state.inFlight { afterCommit.append { self.cancel(key) } }
    }
  }

  /// Polls the journal once a second for requests from other processes.
  private func pollRequests(_ group: inout DiscardingTaskGroup) {
    let now = clock.now()
    guard now >= nextRequests else { return }
    nextRequests = now + 1000
    let (journal, mailbox) = (journal, mailbox)
    group.addTask {
      do throws(JournalError) {
        let requests = try await journal.requests()
        if !requests.isEmpty { mailbox.put(.requests(requests)) }
      } catch {
        mailbox.put(.journalFailed(error))
      }
    }
  }

  private func refuseRequests() async -> JournalError? {
    guard !refusedRequests.isEmpty else { return nil }
    let requests = refusedRequests
    refusedRequests = []
    do {
      try await journal.refuse(requests)
      return nil
    } catch {
      return error
    }
  }
}

/// Secrets are read again before a task that mentions them is sent. They are also read before the output of
/// an earlier attempt is fetched, to mask them in it.
extension RunDriver {
  func readSecrets(for effects: Set<Effect>, fresh: Set<AttemptKey>) async {
    guard !state.plan.secrets.isEmpty else { return }
    let builder = ExchangeBuilder(state, vault)
    for effect in effects {
      let id: TaskID
      switch effect {
      case .follow(let key):
        guard attemptsInFlight[key] == nil, let task = state.attempts[key]?.task else { continue }
        id = task
      case .poll(let task), .recheck(let task), .reloadSecretOutputs(let task): id = task
      case .connect, .compare, .lock, .unlock, .readOutput, .ask, .wake: continue
      }
      do throws(SecretProblem) {
        let reading = vault
        let secrets = builder.secrets(for: id)
        vault.keep(try await reading.read(secrets))
        if case .follow(let key) = effect, fresh.contains(key) { seal(key, secrets) }
      } catch {
        let reason = "the secret \(error.name) can't be read: \(error.reason)"
        observe(.notice(reason))
        // An attempt that was never sent ends as not started; anything else waits for the secret.
        guard case .follow(let key) = effect, fresh.contains(key) else { continue }
        record(
          .exchangeEnded(
            key: key, ExchangeEnd(verdict: .notStarted(reason)), mayLackOutput: false))
        mailbox.put(.timer(nil))
      }
    }
  }

  /// Warns about changed secrets. Their old values are not stored, so they can't be masked any more.
  private func tellChangedSecrets() {
    for name in vault.changed(since: state.attempts.values.lazy.compactMap(\.seal)) {
      observe(
        .notice(
          "the secret \(name) was changed since this run began: its old value is not masked where a host "
            + "still prints it"))
    }
  }

  /// Records fingerprints of the attempt's secrets before the attempt is sent.
  func seal(_ key: AttemptKey, _ secrets: Set<SecretID>) {
    let salt = state.secretSalt ?? Int.random(in: 0..<1 << 52)
    guard let seal = vault.seal(secrets, salt: salt), seal != state.attempts[key]?.seal else {
      return
    }
    record(.secretsSealed(key: key, seal))
  }

  /// Makes answers safe to journal. The value of a secret output moves to the vault and is kept nowhere else.
  private func conceal(_ answers: [ProbeAnswer], of id: TaskID) -> [ProbeAnswer] {
    guard let step = state.index.step(id.step) else { return answers.map(vault.redactor.redact) }
    return answers.map { answer in
      let answer = step.kept(of: answer)
      guard answer.stage == .output, answer.index < step.outputs.count else {
        return vault.redactor.redact(answer)
      }
      let output = step.outputs[answer.index]
      guard state.index.secretFlow.contains(id.step, output.name) else {
        let shown = vault.redactor.redact(answer)
        if answer.answer == .holds, !answer.isTruncated, shown.text != answer.text {
          record(.outputUnreadable(id, name: output.name, problem: Self.masked))
        }
        return shown
      }
      if answer.answer == .holds {
        do throws(OutputProblem) {
          try hold(answer, as: output, of: id)
        } catch {
          record(.outputUnreadable(id, name: output.name, problem: error.text))
        }
      }
      var shown = answer
      shown.text = []
      return vault.redactor.redact(shown)
    }
  }

  private func hold(
    _ answer: ProbeAnswer, as output: OutputDeclaration, of id: TaskID
  ) throws(OutputProblem) {
    if answer.isTruncated { throw OutputProblem(text: "more than 64 KiB were printed") }
    let value = Array(try Value(output: answer.text, as: .string).environmentText.utf8)
    guard value.count >= Redactor.shortestSecret else {
      throw OutputProblem(
        text: "it took from a secret and has fewer than \(Redactor.shortestSecret) bytes, so it "
          + "can't be kept out of logs; ask for it in a step whose code mentions no secret")
    }
    let slot = state.slot(of: output.name, by: id)
    vault.keep([slot.secretID: value])
    let check = state.secretSalt.map { SecretVault.check(value, salt: $0) }
    if let task = state.tasks[id], task.outcome != nil, let first = task.secretChecks[output.name],
      first != check
    {
      observe(
        .notice(
          "the secret output \(output.name) of \(id) has changed since that step ran: steps and rollbacks now get "
            + "the new value, because the old one was never stored"))
    }
    record(.outputHeld(id, name: output.name, check: check))
  }

  /// After a reload, records each secret output of the task that still has no value as lost.
  private func reloadedSecretOutputs(_ id: TaskID, _ end: ExchangeEnd) {
    for output in state.index.step(id.step)?.outputs ?? []
    where state.index.secretFlow.contains(id.step, output.name) {
      let slot = state.slot(of: output.name, by: id)
      guard !state.owner.heldOutputs.contains(slot) else { continue }
      let problem =
        end.verdict == .complete ? "what it printed is no value" : end.outputProblem
      record(.outputLost(id, name: output.name, problem: problem))
    }
  }
}
