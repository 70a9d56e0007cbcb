import RunbookCore

/// Attempts in flight: sends them, follows them to their end, and recovers those of earlier owners.
final class AttemptTracker {
  /// The scheduler's latest word on whether attempts may start.
  var isBarred: Bool = false
  let downloads: DownloadTracker
  let renderings: RenderTracker
  private var followers: [AttemptKey: Follower] = [:]
  /// Attempts that the driver cancelled because their `timeout` had passed.
  private var overdue: Set<AttemptKey> = []
  private let context: DriverContext
  private let run: RunRecorder
  private let secrets: SecretKeeper
  private let hosts: HostConnections
  private let uploads: UploadTracker
  private let output: OutputCollector

  init(
    _ context: DriverContext, _ run: RunRecorder, _ secrets: SecretKeeper, _ hosts: HostConnections,
    _ uploads: UploadTracker, _ output: OutputCollector
  ) {
    self.context = context
    self.run = run
    self.secrets = secrets
    self.hosts = hosts
    self.uploads = uploads
    self.output = output
    downloads = DownloadTracker(context, run, secrets)
    renderings = RenderTracker(context)
    uploads.onEnd = { [weak self] in self?.uploadEnded($0, $1) }
  }

  func isTracked(_ key: AttemptKey) -> Bool {
    followers[key] != nil || uploads.contains(key) || downloads.contains(key)
      || renderings.contains(key)
  }

  func isHeldBack(_ key: AttemptKey) -> Bool { followers[key]?.state == .heldBack }

  var nextDeadline: Timestamp? {
    followers.values.lazy.compactMap { $0.nextPoll ?? $0.statusDeadline }.min()
  }

  /// - Parameter isFresh: the attempt's intent was committed just now, so no host can have it yet.
  func follow(_ key: AttemptKey, isFresh: Bool) {
    guard !isTracked(key), let attempt = run.state.attempts[key], attempt.isInFlight,
      hosts[run.state.site(of: attempt.task)] != nil
    else { return }
    if isFresh {
      start(key, attempt)
    } else {
      followers[key] = Follower(.recovering, now: context.clock.now())
      requestStatus(key)
    }
  }

  /// Sends an attempt's exchange. For an `upload`, transfers the file first, and for a template, renders it.
  private func start(_ key: AttemptKey, _ attempt: AttemptState) {
    if let end = run.state.handover(of: attempt)?.endWithoutStart(of: attempt, in: run.state) {
      close(key, end)
      return context.requestTurn()
    }
    if attempt.attempt.purpose == .forward,
      run.state.index.step(attempt.task.step)?.jinjaTemplate != nil
    {
      return render(key, of: attempt.task)
    }
    guard attempt.attempt.purpose == .forward,
      let path = secrets.builder.localPath(of: attempt.task)
    else { return send(key, attempt) }
    followers[key] = nil
    uploads.begin(key, of: attempt.task, path: path)
  }

  private func render(_ key: AttemptKey, of task: TaskID) {
    followers[key] = nil
    do {
      if let job = try secrets.builder.templateJob(for: task) {
        renderings.begin(key, on: run.state.site(of: task), job)
      }
    } catch {
      close(key, ExchangeEnd(verdict: .notStarted(error.text)))
      context.requestTurn()
    }
  }

  func rendered(_ key: AttemptKey, _ result: Result<Rendering, TemplateProblem>) {
    guard renderings.contains(key) else { return }
    switch result {
    case .failure(let problem):
      close(key, ExchangeEnd(verdict: .notStarted(problem.text(maskedBy: secrets.vault.redactor))))
    case .success(let rendering):
      secrets.mask(rendering)
      run.afterCommit {
        if self.renderings.contains(key), let attempt = self.run.state.attempts[key] {
          self.send(key, attempt, rendered: rendering.text)
        }
      }
    }
  }

  private func uploadEnded(_ key: AttemptKey, _ outcome: UploadTracker.Outcome) {
    switch outcome {
    case .failed(let reason): close(key, ExchangeEnd(verdict: .notStarted(reason)))
    case .ready(let values):
      run.afterCommit {
        if self.uploads.contains(key), let attempt = self.run.state.attempts[key] {
          self.send(key, attempt, values: values)
        }
      }
    }
  }

  private func send(
    _ key: AttemptKey, _ attempt: AttemptState, values: [String: String] = [:],
    rendered: String? = nil
  ) {
    guard let link = hosts[run.state.site(of: attempt.task)],
      var exchange = secrets.builder.exchange(
        for: attempt.task, attempt.attempt, now: context.clock.now())
    else { return }
    exchange.environment.merge(values) { $1 }
    if let rendered {
      exchange = secrets.builder.adding(rendered: rendered, to: exchange, of: attempt.task)
    }
    if let problem = exchange.problem {
      // An earlier owner died before sending the attempt, and this owner can't read a secret that it needs.
      close(key, ExchangeEnd(verdict: .notStarted(problem)))
      return context.requestTurn()
    }
    uploads.forget(key)
    renderings.forget(key)
    followers[key] = Follower(now: context.clock.now())
    link.send(.exchange(exchange))
  }

  private func requestStatus(_ key: AttemptKey) {
    guard var follower = followers[key], let attempt = run.state.attempts[key],
      let link = hosts[run.state.site(of: attempt.task)]
    else { return }
    let mayRequest = follower.beginRequest(now: context.clock.now())
    followers[key] = follower
    guard mayRequest else { return }
    link.send(
      .requestStatus(
        StatusRequest(
          key: key, outputOffset: output.offset(attempt.output, isOver: follower.isOver),
          errorOffset: output.offset(attempt.error, isOver: follower.isOver),
          logOffset: attempt.logOffset, asksAlive: follower.asksAlive, isAfterEnd: follower.isOver))
    )
  }

  /// The hosts that have not answered a status request in time.
  func silentHosts(at now: Timestamp) -> Set<Target> {
    var silent: Set<Target> = []
    for (key, follower) in followers {
      if let end = follower.statusDeadline, end <= now, let attempt = run.state.attempts[key] {
        silent.insert(run.state.site(of: attempt.task))
      }
    }
    return silent
  }

  /// Sends the status requests that are due.
  func requestDueStatuses() {
    let now = context.clock.now()
    for (key, follower) in followers {
      if let next = follower.nextPoll, next <= now { requestStatus(key) }
    }
  }

  func ended(_ key: AttemptKey, _ end: ExchangeEnd, isRead: Bool) {
    guard var follower = followers[key] else { return }
    if end.verdict == .alreadyClaimed {
      follower.state = .recovering
      let step = follower.requestAgain()
      follow(key, follower, step)
    } else {
      let step = follower.ended(end, isRead: isRead)
      follow(key, follower, step)
    }
  }

  func received(_ statusReport: StatusReport) {
    let key = statusReport.key
    guard var follower = followers[key], let host = run.state.site(ofAttempt: key) else {
      return
    }
    guard !hasTooManyAnswers(key, statusReport) else {
      return hosts.misbehaved(host, HostConnections.floods)
    }
    let isCurrent = follower.endRequest()
    let isGrown = output.fetch(
      statusReport, isOver: isCurrent && follower.isOver || statusReport.end != nil)
    guard isCurrent, let attempt = run.state.attempts[key] else {
      return follow(key, follower, .requestStatus)
    }
    let isRead =
      attempt.output.offset >= statusReport.outputSize
      && attempt.error.offset >= statusReport.errorSize
      && statusReport.logOffset >= statusReport.logSize
    var step = follower.received(
      statusReport, isRead: isRead, isGrown: isGrown, now: context.clock.now())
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
    followers[key] = follower
    switch step {
    case .wait, .recover: break
    case .requestStatus: run.afterCommit { self.requestStatus(key) }
    case .take(.end(let end, _)) where leavesDoubt(end, of: key):
      follow(key, follower, .take(.doubt(.cancelled)))
    case .take(.end(let end, let mayLackOutput)):
      if !handOver(key, after: end) { close(key, end, mayLackOutput: mayLackOutput) }
    case .take(.doubt(let doubt)):
      if handOver(key, after: nil) { return }
      forget(key)
      if let task = run.state.attempts[key]?.task { run.record(.doubtRaised(task, doubt)) }
    }
  }

  /// An action that exits with 0 after a cancel may have ignored the signal and finished, or caught it and given up.
  /// That does not matter for built-in actions and `apply`, which are safe to repeat.
  private func leavesDoubt(_ end: ExchangeEnd, of key: AttemptKey) -> Bool {
    guard end.hasCaughtCancel, !end.timedOut, end.survivors.isEmpty, !overdue.contains(key),
      let attempt = run.state.attempts[key],
      let step = run.state.step(of: attempt.task, attempt.attempt.purpose), step.isApply != true
    else { return false }
    switch (attempt.attempt.purpose, step.action, step.rollback) {
    case (.forward, .run?, _), (.rollback, _, .code): return true
    default: return false
    }
  }

  /// Does the engine's part of the action. Returns false if there is none.
  private func handOver(_ key: AttemptKey, after end: ExchangeEnd?) -> Bool {
    let now = context.clock.now()
    guard let attempt = run.state.attempts[key],
      let step = run.state.handoverStep(of: attempt, after: end, now: now)
    else { return false }
    switch step {
    case .wait: followers[key] = Follower(.recovering, now: now, pause: 1000)
    case .end(let end): close(key, end, mayLackOutput: run.state.hasRebooted(since: attempt))
    case .logInAgain:
      close(key, .handedOver)
      hosts.drop(run.state.site(of: attempt.task), .unreachable("`reconnect` logs in again"))
    case .fetch(let local, let library):
      followers[key] = nil
      downloads.begin(key, of: attempt.task, to: local, library: library)
    }
    return true
  }

  func downloaded(_ key: AttemptKey, _ result: Result<[DownloadedFile], DownloadProblem>) {
    guard downloads.contains(key), let attempt = run.state.attempts[key],
      run.state.inFlight.contains(key)
    else { return }
    switch result {
    case .success(let files):
      for file in files { run.record(.fileFixed(attempt.task.step, path: file.path, file.digest)) }
      close(key, .handedOver)
    case .failure(.failed(let reason)), .failure(.interrupted(let reason)):
      var end = ExchangeEnd(verdict: .notStarted(reason))
      end.isFailedDownload = true
      close(key, end)
    }
  }

  private func close(_ key: AttemptKey, _ end: ExchangeEnd, mayLackOutput: Bool = false) {
    var end = run.state.attempts[key].map { run.state.end(end, of: $0) } ?? end
    if overdue.contains(key), end.verdict == .actionFailed, run.state.cancelledBy == nil {
      // The driver cancelled the action because the host missed the timeout: report it as a timeout.
      (end.timedOut, end.cancelled) = (true, false)
    }
    // A power cut can lose the host's log and keep the end. The probes only read, so they are run again.
    if end.verdict == .complete, lacksOutputAnswer(key) { end.verdict = .interrupted }
    end.hasCaughtCancel = false
    forget(key)
    output.recordLostOutput(key, end)
    run.record(.exchangeEnded(key: key, end, mayLackOutput: mayLackOutput))
    guard let host = run.state.site(ofAttempt: key) else { return }
    guard end.outputEnd == .removed else { return hosts.discardFiles(of: key, on: host) }
    // Nothing can start in a deleted state directory. Reconnecting creates a new one.
    hosts.drop(host, .unreachable("its state directory was removed"))
  }

  /// Whether the host has sent no answer for one of the step's outputs with `from`.
  private func lacksOutputAnswer(_ key: AttemptKey) -> Bool {
    guard let attempt = run.state.attempts[key], attempt.attempt.purpose == .forward,
      let outputs = run.state.index.step(attempt.task.step)?.outputs
    else { return false }
    let answered = attempt.answers.filter { $0.stage == .output }.map(\.index)
    return outputs.indices.contains { outputs[$0].source != nil && !answered.contains($0) }
  }

  /// Stops tracking the attempt, and aborts its file transfer if it has one.
  private func forget(_ key: AttemptKey) {
    followers[key] = nil
    uploads.forget(key)
    renderings.forget(key)
    downloads.forget(key)
  }

  func forget(on host: Target) {
    followers = followers.filter { run.state.site(ofAttempt: $0.key) != host }
    uploads.forget(on: host)
    renderings.forget(on: host)
  }

  /// Stops following the attempts that were abandoned with their host.
  func forget(_ keys: Set<AttemptKey>) { for key in keys { forget(key) } }

  private func recover(
    _ key: AttemptKey, _ attempt: AttemptState, _ follower: inout Follower,
    _ statusReport: StatusReport,
    isRead: Bool
  ) -> Follower.Step {
    var situation = Situation(
      statusReport, attempt, directoryID: hosts.directoryID(of: run.state.site(of: attempt.task)),
      hasAction: attempt.attempt.purpose == .rollback
        || run.state.index.step(attempt.task.step)?.changesHost ?? true)
    if run.state.handover(of: attempt)?.scriptChangesHost == false {
      situation.hasAction = situation.claim != .absent
    }
    switch Recovery.decide(situation).verdict {
    case .start:
      // Don't start an action in a cancelled run, or only to roll it back. If an earlier owner's frame is
      // still on its way, the host refuses it because of its epoch.
      let isUndone =
        attempt.attempt.purpose == .forward && run.state.isUndone(attempt.task)
        && !run.state.reinstated.contains(attempt.task)
      guard run.state.cancelledBy == nil || run.state.outlastsCancel(key), !isUndone else {
        let why = isUndone ? "undone before it started" : "cancelled before it started"
        return .take(.end(ExchangeEnd(verdict: .notStarted(why)), mayLackOutput: false))
      }
      let values = TaskValues(of: attempt.task, in: run.state)
      if attempt.attempt.purpose == .forward, case .stale(let staleness) = values.asJournaled {
        let why =
          staleness == .reading
          ? "a lasting output has changed" : "its hosts or its approval have changed"
        return .take(.end(ExchangeEnd(verdict: .notStarted(why)), mayLackOutput: false))
      }
      // An earlier owner journaled this rollback while it still had the original secret outputs.
      if attempt.attempt.purpose == .rollback, !values.lostOutputs.isEmpty {
        return .take(.doubt(.valueLost))
      }
      // A held attempt keeps being polled, because the bar may be lifted.
      let isHeld =
        switch attempt.attempt.purpose {
        case .forward: isBarred
        case .rollback: !run.state.owner.refusedLocks.isEmpty || !run.state.hostsToLock.isEmpty
        }
      follower.state = isHeld ? .heldBack : .recovering
      guard !isHeld else { return .wait }
      secrets.seal(key, secrets.builder.secrets(for: attempt.task))
      run.afterCommit {
        if let attempt = self.run.state.attempts[key] { self.start(key, attempt) }
      }
      return .wait
    case .reattach:
      follower.state = .running
      if run.state.cancelledBy != nil, !run.state.outlastsCancel(key) {
        run.afterCommit { self.cancel(key) }
      }
      return .wait
    case .waitForGroup:
      if follower.state != .waitingForGroup, run.state.cancelledBy != nil,
        !run.state.outlastsCancel(key)
      {
        run.afterCommit { self.cancel(key) }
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
    guard let task = run.state.attempts[key]?.task else { return }
    if uploads.contains(key) || renderings.contains(key) {
      // Nothing was sent yet: there is nothing to end on the host.
      close(key, ExchangeEnd(verdict: .notStarted("cancelled before it started")))
      context.requestTurn()
    } else if downloads.contains(key) {
      close(key, .stopped(timedOut: false))
      context.requestTurn()
    } else {
      hosts[run.state.site(of: task)]?.send(.cancel(key: key, graceSeconds: 10))
    }
  }

  /// The host normally enforces `timeout`. If it does not, the driver cancels the attempt. If that fails too,
  /// the driver stops waiting and the task is in doubt.
  ///
  /// - Parameter awakeSince: the end of the driver's last stall, which does not count against the hosts.
  func endOverdueAttempts(awakeSince: Timestamp) {
    let now = context.clock.now()
    for (key, follower) in followers
    where now >= follower.since + Self.enforcement && !follower.isOver
      && follower.state != .heldBack
    {
      guard let attempt = run.state.attempts[key],
        let step = run.state.index.step(attempt.task.step),
        let timeout = attempt.isOverdue
          ? 0 : run.state.amount(step.timeout, environment: step.environment),
        now >= follower.since + timeout + Self.enforcement
      else { continue }
      // The exchange's probes may use up their own time limits as well.
      let questions =
        attempt.isOverdue
        ? 0
        : secrets.builder.limitOfQuestions(
          of: attempt.task, attempt.attempt.purpose)
      let due = max(follower.since + timeout + questions, awakeSince) + Self.enforcement
      if now >= due + Self.enforcement {
        forget(key)
        run.record(.doubtRaised(attempt.task, .overdue))
        context.requestTurn()
      } else if now >= due, overdue.insert(key).inserted {
        cancel(key)
      }
    }
  }

  /// Milliseconds that a host gets to end an action: ten seconds from TERM to KILL, and twenty to report it.
  private static let enforcement: Int = 30_000

  /// A probe is answered at most twice: once more if a new wrapper replaces a killed one.
  private func hasTooManyAnswers(_ key: AttemptKey, _ statusReport: StatusReport) -> Bool {
    guard !statusReport.answers.isEmpty, let attempt = run.state.attempts[key],
      let step = run.state.step(of: attempt.task, attempt.attempt.purpose)
    else { return false }
    let questions = step.mostProbes(attempt.attempt.purpose)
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
