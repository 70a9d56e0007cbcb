import RunbookCore

/// Operator commands, from the terminal or from other processes.
final class OperatorInbox {
  private(set) var nextPoll: Timestamp
  /// A wait for a person has ended in this turn.
  private(set) var needsAdmission: Bool = false
  private var hasWaitedForPerson: Bool = false
  /// Operator requests to refuse, because the run is not waiting for them.
  private var refusedRequests: [Int] = []
  /// A poll may find a request again before its event is committed.
  private var annotatedRequests: Set<Int> = []
  private var presets: [PresetAnswer]
  /// The run has not waited for these answers.
  private var answeredFromOptions: Set<TaskID> = []
  private let context: DriverContext
  private let run: RunRecorder
  private let hosts: HostConnections
  private let attempts: AttemptTracker
  private let inquiries: InquiryTracker

  init(
    _ context: DriverContext, _ run: RunRecorder, _ hosts: HostConnections,
    _ attempts: AttemptTracker, _ inquiries: InquiryTracker
  ) {
    self.context = context
    self.run = run
    self.hosts = hosts
    self.attempts = attempts
    self.inquiries = inquiries
    presets = context.options.answers
    nextPoll = context.clock.now() + 1000
  }

  /// Whether `--yes`, `--answer` or an answer given beforehand settles at least one open question.
  func answersSome(of effects: Set<Effect>) -> Bool {
    effects.contains { effect in
      guard case .ask(let id) = effect else { return false }
      return approver(of: id) != nil || preset(for: id) != nil
        || run.state.answerAhead(to: id.step) != nil
    }
  }

  /// Answers the question if one of those covers it.
  func answerFromOptions(_ id: TaskID) {
    if let answer = run.state.answerAhead(to: id.step) {
      answeredFromOptions.insert(id)
      context.mailbox.put(
        .command(
          answer.isApproved
            ? .confirm(id, by: answer.by, comment: answer.comment)
            : .deny(id, by: answer.by, comment: answer.comment)))
    } else if let by = approver(of: id) {
      answeredFromOptions.insert(id)
      context.mailbox.put(.command(.confirm(id, by: by)))
    }
    guard let position = preset(for: id) else { return }
    answeredFromOptions.insert(id)
    let answer = presets[position]
    if case .next = answer.target { presets.remove(at: position) }
    context.mailbox.put(.command(.confirm(id, by: answer.person, comment: answer.text)))
  }

  private func preset(for id: TaskID) -> Int? {
    guard let step = run.state.index.step(id.step) else { return nil }
    return presets.firstIndex {
      $0.fits(step)
        && ($0.target == .every(id.step)
          || run.state.mayAnswer(id.step, $0.person, isKnown: context.options.isKnown))
    }
  }

  /// The person on whose behalf `--yes` confirms the task, if that person may answer it.
  private func approver(of id: TaskID) -> String? {
    guard run.state.index.step(id.step)?.askedValue == nil else { return nil }
    return context.options.confirmsAll.flatMap {
      run.state.mayAnswer(id.step, $0, isKnown: context.options.isKnown) ? $0 : nil
    }
  }

  func handle(_ request: OperatorRequest) {
    switch request.kind {
    case .cancel: handle(.cancel(by: request.by), request: request.id)
    case .cancelSeen(let watermark):
      if run.state.isChanging(after: watermark) { return refusedRequests.append(request.id) }
      handle(.cancel(by: request.by), request: request.id)
    case .continueWithout(let names): leaveBehind(names, request)
    case .annotate(let annotation):
      guard run.state.outcome == nil, run.end == nil, annotatedRequests.insert(request.id).inserted
      else { return }
      run.record(annotation, request: request.id)
    case .stop:
      guard run.state.outcome == nil, run.end == nil else { return }
      run.record(.stopRequested(by: request.by), request: request.id)
      // Not queued, even under a standby: the next one would resume the run at once.
      run.leave(.detached)
    case .approve(let asked, let comment, let mark), .deny(let asked, let comment, let mark):
      guard run.state.outcome == nil, run.end == nil else { return }
      if run.state.hasChanged(asked, since: mark) { return refusedRequests.append(request.id) }
      let waiting = run.state.questions(of: asked).filter {
        run.state.mayAnswer(
          $0.step, request.by, isKnown: true, groups: request.group.map { [$0] } ?? [])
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

  private func leaveBehind(_ names: [String], _ request: OperatorRequest) {
    guard run.state.outcome == nil, run.end == nil else { return }
    guard run.state.mayContinue(without: names) else { return refusedRequests.append(request.id) }
    let running = run.state.inFlight
    for event in run.state.abandoning(names, by: request.by) {
      run.record(event, request: request.id)
    }
    for name in names { hosts.leaveBehind(.host(name)) }
    attempts.forget(running.subtracting(run.state.inFlight))
    inquiries.forgetLeftBehind()
  }

  func handle(_ command: OperatorCommand, request: Int?) {
    guard run.state.outcome == nil, run.end == nil else { return }
    switch command {
    case .detach: run.leave(context.options.isStandby ? .queued : .detached)
    case .confirm(let id, _, _, let wording?) where !isAsking(wording, id),
      .deny(let id, _, _, let wording?) where !isAsking(wording, id):
      context.observe(
        .notice("Ignored your answer, because the question has changed or is closed."))
    case .confirm(let id, let by, let comment, _):
      if !run.state.isTooLate(toAnswer: id, at: context.clock.now()),
        let reply = run.state.reply(to: id, with: comment, by: by)
      {
        run.record(reply, request: request)
        let hasWaited =
          answeredFromOptions.remove(id) == nil && run.state.questions(of: id.instance).isEmpty
        if hasWaited, run.state.looksAgainAfterWait { run.record(.waitEnded) }
        if run.state.questions(of: id.instance).isEmpty {
          needsAdmission = context.options.blackout != nil
        }
        if hasWaited { hasWaitedForPerson = true }
      } else if let request {
        refusedRequests.append(request)
      }
    case .deny(let id, let by, let comment, _):
      run.record(.denied(id, by: by, comment: comment), request: request)
    case .cancel(let by):
      guard run.state.cancelledBy == nil else {
        if let request { refusedRequests.append(request) }
        return
      }
      run.record(.cancelRequested(by: by), request: request)
      for key in run.state.inFlight where !run.state.outlastsCancel(key) {
        run.afterCommit { self.attempts.cancel(key) }
      }
    }
  }

  /// Stops the run unless it may go on. The answer and the stop are committed together.
  nonisolated(nonsending) func admit() async {
    defer { (needsAdmission, hasWaitedForPerson) = (false, false) }
    guard run.end == nil,
      let blackout = await context.options.blackout?(run.state, hasWaitedForPerson)
    else { return }
    run.leave(.blackout(blackout))
  }

  private func isAsking(_ wording: String, _ id: TaskID) -> Bool {
    run.state.tasks[id].map(run.state.isUnanswered) == true
      && run.state.wording(of: id) == wording
  }

  /// Polls the journal once a second for requests from other processes.
  func pollRequests(_ group: inout DiscardingTaskGroup) {
    let now = context.clock.now()
    guard now >= nextPoll else { return }
    nextPoll = now + 1000
    group.addTask { [context] in
      do throws(JournalError) {
        let requests = try await context.journal.requests()
        if !requests.isEmpty { context.mailbox.put(.requests(requests)) }
      } catch {
        context.mailbox.put(.journalFailed(error))
      }
    }
  }

  nonisolated(nonsending) func refuseRequests() async -> JournalError? {
    guard !refusedRequests.isEmpty else { return nil }
    let requests = refusedRequests
    refusedRequests = []
    do {
      try await context.journal.refuse(requests)
      return nil
    } catch {
      return error
    }
  }
}
