import RunbookCore

/// Exchanges outside any attempt, such as polled checks, rechecks and locks. Nothing is journaled until the
/// host has answered.
final class InquiryTracker {
  enum Subject: Hashable {
    /// The checks of a task, polled or to settle a doubt.
    case poll(TaskID)
    /// The lasting checks of a task that had succeeded.
    case recheck(TaskID, on: Target)
    /// The `fresh` outputs of a task.
    case refresh(TaskID)
    /// The secret outputs of a task.
    case reloadSecretOutputs(TaskID)
    /// Whether a task's files are still as the task left them.
    case compare(TaskID)
    /// The run's locks on the host.
    case lock(String)
    case unlock(String)
    /// Whether the host needs the bytes of the attempt.
    case upload(AttemptKey, TaskID)

    func host(in state: RunState) -> Target {
      switch self {
      case .poll(let id), .reloadSecretOutputs(let id), .compare(let id),
        .refresh(let id), .upload(_, let id):
        state.site(of: id)
      case .recheck(let id, let host): state.site(of: TaskID(id.step, on: host))
      case .lock(let host), .unlock(let host): .host(host)
      }
    }
  }

  private struct Question {
    var subject: Subject
    var inquiry: Inquiry
    /// The run's `progress` when the question was sent.
    var progress: [Int]
    var host: Target
  }

  var upload: (AttemptKey) -> Upload? = { _ in nil }
  private var questions: [String: Question] = [:]
  private var questionCount: Int = 0
  private let context: DriverContext
  private let run: RunRecorder
  private let secrets: SecretKeeper
  private let hosts: HostConnections

  init(
    _ context: DriverContext, _ run: RunRecorder, _ secrets: SecretKeeper, _ hosts: HostConnections
  ) {
    self.context = context
    self.run = run
    self.secrets = secrets
    self.hosts = hosts
  }

  /// The host of the open exchange with this key.
  func host(of key: String) -> Target? { questions[key]?.host }

  var askedHosts: [Target] { questions.values.map(\.host) }

  var nextDeadline: Timestamp? {
    questions.values.lazy.compactMap {
      $0.inquiry.follower.nextPoll ?? $0.inquiry.follower.statusDeadline
    }.min()
  }

  /// The hosts that have not answered a status request in time.
  func silentHosts(at now: Timestamp) -> Set<Target> {
    var silent: Set<Target> = []
    for question in questions.values {
      if let end = question.inquiry.follower.statusDeadline, end <= now {
        silent.insert(question.host)
      }
    }
    return silent
  }

  func forget(on host: Target) {
    questions = questions.filter { $0.value.host != host }
  }

  /// Drops the questions for tasks that the run has left behind, also those that run on a delegate.
  func forgetLeftBehind() {
    questions = questions.filter { _, question in
      if case .poll(let id) = question.subject { !run.state.isLeftBehind(id) } else { true }
    }
  }

  func ask(_ subject: Subject) {
    let host = subject.host(in: run.state)
    guard let link = hosts[host],
      !questions.values.contains(where: { $0.subject == subject })
    else { return }
    switch subject {
    // The scheduler asks for all of these at once, and again after each answer.
    case .recheck, .refresh, .reloadSecretOutputs:
      if host == .local,
        questions.values.count(where: { $0.host == .local }) >= Limits.tasksOnEngine
      {
        return
      }
    case .poll, .compare, .upload, .lock, .unlock: break
    }
    let key = nextKey("q")
    guard let exchange = exchange(for: subject, key: key) else { return }
    let question = Question(
      subject: subject, inquiry: Inquiry(exchange, now: context.clock.now()), progress: progress,
      host: host)
    if exchange.items.isEmpty {
      conclude(question, ExchangeEnd(verdict: .complete))
      context.requestTurn()
    } else if let problem = exchange.problem {
      conclude(question, ExchangeEnd(verdict: .notStarted(problem)))
      context.requestTurn()
    } else {
      questions[key] = question
      link.send(.exchange(exchange))
    }
  }

  /// Changes whenever an attempt starts or ends.
  private var progress: [Int] { [run.state.attempts.count, run.state.inFlight.count] }

  func nextKey(_ letter: String) -> String {
    questionCount += 1
    return "\(letter)\(run.state.owner.epoch).\(questionCount)"
  }

  private func exchange(for subject: Subject, key: String) -> Exchange? {
    let builder = secrets.builder
    switch subject {
    case .poll(let id) where run.state.tasks[id]?.isAtRest ?? false:
      return builder.outputQuestions(for: id, key: key)
    case .poll(let id):
      context.observe(.asking(id))
      return builder.poll(for: id, key: key)
    case .recheck(let id, let host):
      context.observe(.asking(id))
      return builder.recheck(of: id, on: host, key: key)
    case .refresh(let id):
      return ExchangeBuilder(run.state.withFreshOutputs, secrets.vault).freshOutputs(
        of: id, key: key)
    case .reloadSecretOutputs(let id): return builder.secretOutputQuestions(for: id, key: key)
    case .compare(let id): return builder.comparison(of: id, key: key, now: context.clock.now())
    case .lock(let host): return builder.lock(on: host, key: key, isRelease: false)
    case .unlock(let host): return builder.lock(on: host, key: key, isRelease: true)
    case .upload(let attempt, let id):
      var exchange = builder.uploadQuestions(for: id, key: key, listing: upload(attempt)?.listing)
      if let size = upload(attempt)?.earlyStamp?.size {
        exchange?.environment.merge(["reprise_size": String(size), "reprise_sha256": ""]) { $1 }
      }
      return exchange
    }
  }

  /// Handles a host's report about a question.
  func answered(_ key: String, _ report: HostReport) {
    guard let step = questions[key]?.inquiry.take(report, now: context.clock.now()) else { return }
    act(on: step, of: key)
  }

  /// Requests the status of every question that has had no answer for a while.
  func requestDueStatuses() {
    let now = context.clock.now()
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
    case .send(let frame): hosts[question.host]?.send(frame)
    case .ended(let end):
      questions[key] = nil
      hosts.discardFiles(of: key, on: question.host)
      conclude(question, end)
    case .floods: hosts.misbehaved(question.host, HostConnections.floods)
    case .orphaned:
      // The scheduler's effect asks the question again. An upload has no such effect, so it is repeated here.
      questions[key] = nil
      if case .upload = question.subject { run.afterCommit { self.ask(question.subject) } }
      context.requestTurn()
    }
  }

  private func conclude(_ question: Question, _ end: ExchangeEnd) {
    let answers: [ProbeAnswer]
    switch question.subject {
    case .poll(let id), .recheck(let id, _), .refresh(let id), .reloadSecretOutputs(let id):
      answers = secrets.conceal(question.inquiry.answers, of: id)
    case .compare, .lock, .unlock, .upload:
      answers = question.inquiry.answers.map(secrets.vault.redactor.sparingNames.redact)
    }
    switch question.subject {
    case .poll(let id): run.record(.polled(id, end, answers: answers))
    // Another host has answered first.
    case .recheck(let id, _) where !run.state.owner.toRecheck.contains(id): break
    case .recheck(let id, _):
      for event in run.state.events(forRecheckOf: id, end, answers) { run.record(event) }
    // The answer may be older than the latest action. The scheduler asks again if it still wants one.
    case .refresh where question.progress != progress: context.requestTurn()
    case .refresh(let id): run.record(run.state.event(forRefreshOf: id, answers))
    case .reloadSecretOutputs(let id): secrets.reloadedSecretOutputs(id, end)
    case .compare(let id): run.record(.compared(id, end, answers: answers))
    case .unlock(let host):
      let problem = end.verdict == .complete ? nil : said(answers, end)
      run.record(.hostUnlocked(host: host, problem: problem))
    case .upload(let attempt, _):
      context.mailbox.put(.uploadChecked(key: attempt, end.verdict, answer: answers.last))
    case .lock(let host):
      if end.verdict == .complete {
        run.record(.hostLocked(host: host))
      } else {
        run.record(.hostLockRefused(host: host, holder: said(answers, end)))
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
