import RunbookCore

/// One notification about a run, for people who are not watching it.
package struct Notice: Hashable, Sendable {
  package enum Kind: String, Hashable, Sendable {
    case begins, asks, waits, continues, fails, stops, ends, reminds
  }
  /// The number of the event reported, so that a receiver can detect duplicates.
  package var event: Int
  package var kind: Kind
  /// Which reminder it is, from 1.
  package var repetition: Int?
  package var time: Timestamp
  /// As a chat shows it: the runbook's own result, if there is one, and then one line.
  package var text: String
  /// For a failure, its cause: the same words if it happens again.
  package var trouble: String?
  package var isSuccess: Bool = false
  /// What the run was doing at the time. A correction may change that.
  package var work: Work?
}

/// Folds the events of a run into the notifications for its receivers (`notify`).
package struct Notices: Sendable {
  package private(set) var all: [Notice] = []
  /// The `death` of each owner that another has followed. It may have been reported meanwhile.
  package private(set) var deaths: [Notice] = []
  package private(set) var state: RunState
  /// The number of events taken so far.
  package private(set) var event = 0
  private var asked: Set<TaskID> = []
  /// When a lost connection was last announced; nil once the wait is over.
  private var lastOutage: Timestamp?
  /// The event with which the last process took the run over.
  private var took = 0
  /// A process has just taken over the run, so a rollback that starts now is the operator's request.
  private var hasJustOpened = false
  /// Only answers have followed the takeover: the process took the run just to record them.
  private var onlyAnswers = false

  package init(plan: Plan, binding: Binding) { state = RunState(plan: plan, binding: binding) }

  /// The run has stopped or ended.
  package var isLeft: Bool { state.outcome != nil || state.owner.stopReason != nil }

  /// The notice for an owner that died without recording a reason. No event reports that, so the notice uses
  /// the number and time of the last event.
  package var death: Notice {
    notice(
      .stops,
      ReportWords(.en).status(nil, isInterrupted: true)
        + pending(RunSituation(state, status: .interrupted)),
      at: state.lastEventAt ?? Timestamp(milliseconds: 0), trouble: "interrupted")
  }

  /// Since when the run has been waiting for a person, and the message to repeat; nil if it is not waiting.
  package func reminder(at now: Timestamp, status: RunSummary.State) -> (
    since: Timestamp, notice: Notice
  )? {
    guard var since = state.lastEventAt else { return nil }
    let what: String
    switch (status, state.questions.first) {
    case (.ended, _), (.stopped(.copied), _), (.stopped(.deferred), _), (.running, nil): return nil
    case (_, let id?):
      since = all.last { $0.kind == .asks }?.time ?? since
      what = "❓ " + (state.prompt(id) ?? "") + (state.answerTerms(id, nil).map { " (\($0))" } ?? "")
    case (.stopped(let reason), nil): what = ReportWords(.en).status(nil, reason)
    case (.interrupted, nil): what = ReportWords(.en).status(nil, isInterrupted: true)
    }
    let length = DurationText.elapsed(now.milliseconds - since.milliseconds)
    let trouble =
      status == .interrupted ? death.trouble : state.owner.stopReason.flatMap(Self.trouble)
    let text =
      "still waiting after \(length) · \(what)" + pending(RunSituation(state, status: status))
    return (since, notice(.reminds, text, at: now, trouble: trouble))
  }

  package mutating func take(_ fact: Fact) {
    let denied = state.owner.denied?.task
    if case .ownerTook = fact.event, took > 0, !isLeft { deaths.append(death) }
    let wasDeferred: Bool = state.deferral.until != nil
    state.apply(fact)
    event += 1
    let isWish = hasJustOpened
    hasJustOpened = false
    let onlyAnswered = onlyAnswers
    onlyAnswers = false
    switch fact.event {
    case .hostAwaited: announceOutage(fact)
    case .hostGivenUp: lastOutage = nil
    case .hostGreeted, .hostNoLongerAwaited, .hostAbandoned:
      guard lastOutage != nil, state.owner.awaited.isEmpty else { break }
      lastOutage = nil
      tell(.continues, "▶ running again" + Words.without(state.namesLeftBehind), fact)
    case .ownerTook(_, _, _, _, let isStandby):
      if wasDeferred, isStandby { tell(.begins, "▶ its time has come", fact) }
      lastOutage = nil
      hasJustOpened = true
      onlyAnswers = true
      took = event
      // A denied question is asked again on resume.
      if let denied {
        asked = asked.filter { $0.instance != denied.instance }
        ask(denied.step, fact)
      }
    case .confirmed, .answered, .denied:
      onlyAnswers = onlyAnswered
      withdrawQuestion(fact)
    case .cancelRequested, .closeRequested, .rewindStarted: withdrawQuestion(fact)
    case .locksTaken: hasJustOpened = isWish
    case .runStarted(let run) where run.notStarted == nil:
      let place = state.hostCount > 0 ? " on " + Words.count(state.hostCount, "host") : ""
      tell(.begins, "▶ started\(place), by \(run.operator)@\(run.machine)", fact)
    case .rollbackStarted(Instance("")):
      if isWish {
        withdrawQuestion(fact)
      } else {
        let situation = RunSituation(asJournaled: state)
        tell(
          .fails, "❌ failed, rolling back" + failure(situation), fact,
          trouble: cause(situation) ?? "failed")
      }
    case .ownerLeft(let reason):
      switch reason {
      // No notice: the question was already sent, or the run continues in another process.
      case .waitingForPerson, .queued, .answered, .rewound, .superseded: break
      case .detached where onlyAnswered: break
      case .deferred:
        all.removeAll { $0.kind == .begins }
        let open: [String] = state.questionsAhead.map(\.path)
        tell(
          .waits,
          ReportWords(.en).stop(reason) + ", by \(state.owner.name)"
            + (open.isEmpty ? "" : " · to approve beforehand: " + Words.list(open)), fact)
      case .detached, .inDoubt, .denied, .drifted, .hostUnreachable, .stateUnusable, .lockHeld,
        .lacking, .copied, .blackout:
        tell(
          .stops, ReportWords(.en).status(nil, reason) + pending(RunSituation(asJournaled: state)),
          fact, trouble: Self.trouble(reason))
      }
    case .runEnded(let outcome, let hosts):
      if let run = state.description, let record = run.notStarted {
        let text = ReportWords(.en).status(of: record) + " · by \(run.operator)@\(run.machine)"
        return record.isPlanned
          ? tell(.waits, text, fact) : tell(.fails, text, fact, trouble: record.reason)
      }
      let hasFailed = outcome == .failed || outcome == .rollbackFailed
      let length = fact.time.milliseconds - (state.startedAt ?? fact.time).milliseconds
      let situation = RunSituation(asJournaled: state)
      let status = ReportWords(.en).status(outcome, isPartial: situation.stillChanged.isPartial)
      tell(
        hasFailed ? .fails : .ends,
        status + Words.without(hosts) + " after " + DurationText.of(length)
          + (hasFailed ? failure(situation) : "")
          + (outcome == .rolledBack ? notUndone(situation.stillChanged) : "") + pending(situation)
          + situation.notRun(ReportWords(.en)).map { " · \($0.title): \(Words.list($0.steps))" }
          .joined(), fact,
        trouble: outcome == .rollbackFailed
          ? "the rollback failed" : hasFailed ? cause(situation) ?? "failed" : nil)
      all[all.count - 1].isSuccess = outcome == .succeeded
    case .taskReopened(let id, _) where state.index.step(id.step)?.question != nil,
      .approvalLapsed(let id):
      asked.remove(id)
      ask(id.step, fact)
    case .scopeReopened, .rewindEnded: asked.formIntersection(state.questions)
    case .rediscovered:
      // Open questions may read differently now.
      asked = []
      for id in state.questions { ask(id.step, fact) }
    case .stepStarted(let step, _): ask(step.path, fact)
    case .exchangeEnded(let key, _, _):
      if let id = state.attempts[key]?.task { ask(id.step, fact) }
    case .polled(let id, _, _): ask(id.step, fact)
    default: break
    }
  }

  /// Hosts that fail together get at most one message a minute. A loss after "running again" is always announced.
  private mutating func announceOutage(_ fact: Fact) {
    guard lastOutage.map({ fact.time >= $0 + 60_000 }) ?? true else { return }
    let hosts = state.awaitedHosts.filter(\.isLongWait)
    guard let end = hosts.map(\.until).min() else { return }
    lastOutage = fact.time
    let names = Words.list(hosts.map { Words.host($0.host) })
    tell(
      .waits,
      "⚠️ no connection to \(names); " + AwaitedText.countdown(to: end, now: fact.time)
        + pending(RunSituation(asJournaled: state)),
      fact)
  }

  /// Announces a question that opens with this event, that is, once all checks before it hold.
  private mutating func ask(_ path: StepPath, _ fact: Fact) {
    guard let step = state.index.step(path), step.question != nil,
      state.answerAhead(to: path) == nil
    else { return }
    let new = state.questions.filter { $0.step == path && !asked.contains($0) }
    guard let first = new.first else { return }
    asked.formUnion(new)
    let absent: String = Words.without(state.namesLeftBehind)
    let who =
      (state.answerTerms(first, nil).map { " (\($0))" } ?? "")
      + (absent.isEmpty ? "" : " (the run continues\(absent))")
    tell(
      .asks,
      "❓ " + (state.prompt(first) ?? "") + who + pending(RunSituation(asJournaled: state)) + inputs,
      fact)
  }

  /// ` · Inputs: target=staging`, shortened to suit a chat.
  private var inputs: String {
    let all = RunInput.all(of: state).filter { $0.source != .secret }.map(\.assignment)
    if all.isEmpty { return "" }
    let shown = all.prefix(Limits.chatInputs).map {
      $0.count > Limits.chatInputCharacters ? "\($0.prefix(Limits.chatInputCharacters - 1))…" : $0
    }
    let rest = all.count > shown.count ? " and \(all.count - shown.count) more" : ""
    return " · Inputs: " + shown.joined(separator: ", ") + rest
  }

  /// ` · Not undone: install on db-1`, for the changes that a rollback has left in place.
  private func notUndone(_ changed: StillChanged) -> String {
    let names: [String] = state.inWords(changed.tasksNotUndone) + changed.irreversible.map(\.step)
    return names.isEmpty ? "" : " · Not undone: " + Words.list(names)
  }

  /// ` · Not undone yet: drain (web-1)`
  private func pending(_ situation: RunSituation) -> String {
    situation.stillChanged.pending(in: state, ReportWords(.en)).map { " · \($0.label): \($0.text)" }
      .joined()
  }

  /// Drops the question repeated at a takeover if the new owner answers, cancels, closes or rolls back.
  private mutating func withdrawQuestion(_ fact: Fact) {
    all.removeAll { $0.event == took && $0.kind == .asks && $0.time == fact.time }
  }

  /// `: Docker runs (db-1): check 1 does not hold`
  private func failure(_ situation: RunSituation) -> String {
    guard let row = situation.failureRows(state).first else { return "" }
    let (what, why) = ReportWords(.en).headline(row)
    let advice: String? = row.remedies.first.map {
      Printable.head(of: $0.replacing("\n", with: " "), width: 300)
    }
    return ": \(what): \(why)" + (advice.map { " · To do: " + $0 } ?? "")
  }

  /// `Docker runs (db-1)`
  private func cause(_ situation: RunSituation) -> String? {
    situation.failureRows(state).first.map { ReportWords(.en).headline($0).what }
  }

  /// Nil for a stop that somebody has wanted.
  private static func trouble(_ reason: StopReason) -> String? {
    switch reason {
    case .inDoubt, .drifted, .hostUnreachable, .stateUnusable, .lockHeld, .lacking:
      ReportWords(.en).status(nil, reason)
    case .waitingForPerson, .queued, .answered, .rewound, .superseded, .detached, .denied, .copied,
      .blackout, .deferred:
      nil
    }
  }

  private mutating func tell(
    _ kind: Notice.Kind, _ words: String, _ fact: Fact, trouble: String? = nil
  ) {
    all.append(notice(kind, words, at: fact.time, trouble: trouble))
  }

  private func notice(_ kind: Notice.Kind, _ words: String, at time: Timestamp, trouble: String?)
    -> Notice
  {
    let text = [state.identity.heading(state.plan.title), "run \(state.runID)", words]
      .joined(separator: " · ")
    // The text may include a host's output.
    let result: [String] = kind == .begins ? [] : StatedResult(state)?.lines(ReportWords(.en)) ?? []
    return Notice(
      event: event, kind: kind, time: time,
      text: ChatText.inert((result + [Printable.text(text)]).joined(separator: "\n")),
      trouble: trouble,
      work: Work(state))
  }
}
