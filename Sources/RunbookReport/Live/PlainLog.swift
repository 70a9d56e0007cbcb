import RunbookCore

/// The display of a run without a terminal: an append-only log of timestamped lines.
package struct PlainLog: Sendable {
  package var state: RunState
  private let clock: ClockText
  private let commands: Commands
  /// How many lines of each task's output have been logged.
  private var told: [TaskID: Int] = [:]
  private var lastAsking: [TaskID: Timestamp] = [:]
  private var offered: Set<Target> = []
  private var toldChecks: Set<String> = []
  private var lastBringing: [TaskID: Timestamp] = [:]
  private var lastReason: [Target: String] = [:]
  /// Doubts already logged. A check that can't resolve a doubt raises it again.
  private var toldDoubts: [TaskID: Doubt] = [:]
  /// The last message logged about each attempt's skipped output.
  private var toldSkips: [AttemptKey: (length: Int, reason: SkipReason, text: String)] = [:]

  /// The most lines of output to log per task; `reprise logs` has the rest.
  private static let mostLines = 20
  /// The bytes of a line that are looked at.
  private static let longestLine: Int = 2000
  /// Milliseconds between two lines about a check that is polled.
  private static let askingPause = 10_000

  package init(state: RunState, clock: ClockText, commands: Commands) {
    self.state = state
    self.clock = clock
    self.commands = commands
  }

  /// Tasks of a step that started, or ended the same way, in one commit; they share one line.
  private struct Group {
    var instance: Instance
    var shown: ShownState
    /// Their hosts are unreachable; the reason was logged when the engine gave up on them.
    var isAway: Bool
    var tasks: [TaskID]
    var time: Timestamp
  }

  /// Applies the facts of one commit and returns the lines to log.
  package mutating func take(_ facts: [Fact]) -> [Line] {
    var lines: [Line] = []
    var groups: [Group] = []
    // Don't log a takeover as a resume if its purpose is to cancel or close the run.
    let isEnding = facts.contains {
      switch $0.event {
      case .cancelRequested, .closeRequested: true
      default: false
      }
    }
    for fact in facts {
      state.apply(fact)
      if isEnding, case .ownerTook = fact.event { continue }
      if case .attemptStarted(let id, _) = fact.event { toldDoubts[id] = nil }
      if isArming(fact) { continue }
      if let group = group(of: fact) {
        let known = groups.firstIndex {
          $0.instance == group.instance && $0.shown == group.shown && $0.isAway == group.isAway
        }
        if let known, group.shown != .failed || group.isAway {
          groups[known].tasks += group.tasks
          groups[known].time = fact.time
        } else {
          groups.append(group)
        }
      } else if let line = line(of: fact) {
        lines += groups.map(told)
        groups = []
        lines.append(line)
      }
    }
    return lines + groups.map(told) + inconclusiveChecks(facts) + offer(after: facts)
  }

  /// The run passes a step of a `rollback` block, which does nothing now.
  private func isArming(_ fact: Fact) -> Bool {
    let path: StepPath? =
      switch fact.event {
      case .taskEnded(let id, let outcome) where outcome.isGood: id.step
      case .stepStarted(let place, _), .stepLeftOut(let place), .omitted(let place): place.path
      default: nil
      }
    return path.flatMap(state.index.step)?.rollbackBlock != nil
  }

  /// How to go on without the hosts that are newly awaited.
  private mutating func offer(after facts: [Fact]) -> [Line] {
    let hosts = Set(state.owner.awaited.keys)
    defer { offered = hosts }
    guard let time = facts.last?.time, state.owner.awaited.values.contains(where: { $0.isLongWait && !offered.contains($0.host) })
    else { return [] }
    return AwaitedText(state: state, commands: commands).offer.map { stamped($0, time) }
  }

  /// Explains each inconclusive status of a step's check once, when it first comes.
  private mutating func inconclusiveChecks(_ facts: [Fact]) -> [Line] {
    let waiting = facts.compactMap { fact -> WaitingCheck? in
      let id: TaskID? =
        switch fact.event {
        case .exchangeEnded(let key, _, _): state.attempts[key]?.task
        case .polled(let id, _, _): id
        default: nil
        }
      return id.flatMap { state.tasks[$0] }.flatMap { WaitingCheck($0, in: state) }
    }.filter { $0.isInconclusive && !toldChecks.contains($0.likeness) }
    guard !waiting.isEmpty, let time = facts.last?.time else { return [] }
    toldChecks.formUnion(waiting.map(\.likeness))
    return WaitingText(state: state, commands: commands).lines(waiting, now: time).map { stamped($0, time) }
  }

  /// The task that starts or ends with this fact. A retry is no start: it was announced with the failure.
  private func group(of fact: Fact) -> Group? {
    switch fact.event {
    case .attemptStarted(let id, let attempt):
      guard attempt.purpose == .forward, state.tasks[id]?.attemptsInSeries == 1 else { return nil }
      return Group(instance: id.instance, shown: .running, isAway: false, tasks: [id], time: fact.time)
    case .taskEnded(let id, let outcome):
      var shown: ShownState =
        outcome == .satisfied ? .satisfied : outcome.isGood ? .done : .failed
      if outcome == .abandoned { shown = .abandoned }
      if shown == .satisfied, Participation(of: id, for: .result, in: state) == .notChosen { shown = .leftOut }
      if state.tasks[id].map(state.isUnchanged) == true { shown = .satisfied }
      var isAway = false
      if case .failed(.unreachable) = outcome { isAway = true }
      return Group(instance: id.instance, shown: shown, isAway: isAway, tasks: [id], time: fact.time)
    default: return nil
    }
  }

  /// Bytes of an action's output, line by line up to a limit.
  package mutating func printed(_ id: TaskID, _ bytes: [UInt8], at now: Timestamp) -> [Line] {
    let known = told[id] ?? 0
    guard known <= Self.mostLines else { return [] }
    var lines: [Line] = []
    for raw in bytes.split(separator: 0x0A) {
      let text: String = Self.shown(Array(raw.prefix(Self.longestLine)))
      if text.isEmpty { continue }
      told[id, default: 0] += 1
      let name = state.index.step(id.step)?.name ?? id.step
      let place = id.target.label.map { "@" + $0 } ?? state.place([id])
      let prefix = "    " + name + place + " | "
      if told[id] == Self.mostLines + 1 {
        let command = commands.logs(state.runID, state.commandName(of: id))
        lines.append(stamped(Line(prefix + "… more in " + command, .quiet), now))
        break
      }
      var line = Line(prefix, .quiet)
      line.append(exact: text)
      lines.append(stamped(line, now))
    }
    return lines
  }

  /// The beginning of a line that may have been cut anywhere.
  private static func shown(_ line: [UInt8]) -> String {
    let cut: Int = line.count == longestLine ? ChunkJoiner.unfinished(line) : 0
    return Printable.head(of: Printable.line(line.dropLast(cut)), width: 400)
  }

  package mutating func asking(_ id: TaskID, at now: Timestamp) -> [Line] {
    guard let task = state.tasks[id], let step = state.index.step(id.step) else { return [] }
    let last = lastAsking[id] ?? task.startedAt ?? now
    guard now.milliseconds - last.milliseconds >= Self.askingPause else { return [] }
    lastAsking[id] = now
    guard
      let words = TaskText(state: state, liveProgress: LiveProgress(), now: now).detail(
        of: task, step)
    else {
      return []
    }
    return [stamped(Line("  \(id.step)\(self.state.place([id])) \(words)", .quiet), now)]
  }

  /// Logs an upload's progress at intervals; a short upload logs nothing.
  package mutating func brought(
    _ id: TaskID, _ count: Int, of size: Int, at now: Timestamp
  ) -> [Line] {
    let last = lastBringing[id] ?? state.tasks[id]?.startedAt ?? now
    guard count < size, now.milliseconds - last.milliseconds >= Self.askingPause else { return [] }
    lastBringing[id] = now
    let text = Words.copying(count, of: size)
    return [stamped(Line("  \(id.step)\(self.state.place([id])) \(text)", .quiet), now)]
  }

  package mutating func failedToConnect(
    to host: Target, reason: String, until: Timestamp? = nil, at now: Timestamp
  ) -> [Line] {
    guard lastReason.updateValue(reason, forKey: host) != reason else { return [] }
    let countdown = until.map { ", " + AwaitedText.countdown(to: $0, now: now) } ?? ""
    return [stamped(Line("no connection to \(Words.host(host)): \(reason); retrying" + countdown), now)]
  }

  /// The prompt for a question, when the operator can type the answer here.
  package func question(_ id: TaskID, at now: Timestamp) -> [Line] {
    guard let text = state.prompt(id) else { return [] }
    var line = Line()
    line.append(ShownState.waiting.glyph)
    line.append(" \(id.step): ")
    var lines = stamped(line, now).continued(by: text, .strong)
    line = lines.removeLast()
    if let who = state.answerTerms(id, clock) { line.append(" (\(who))") }
    let value = state.index.step(id.step)?.askedValue.map { "a value (\($0.type.rawValue))" }
    line.append("  type \(value ?? "y or n"), then Enter", .strong)
    return ProposalText(state).lines(commands) + lines + [line]
  }

  /// The questions of an unattended run, with the commands that answer them from elsewhere.
  package func asked(_ ids: [TaskID]) -> [Line] {
    if ids.isEmpty { return [] }
    return ProposalText(state).lines(commands)
      + QuestionText(state: state, clock: clock, commands: commands).asked(ids)
  }

  package func notice(_ text: String, at now: Timestamp) -> Line { stamped(Line(text), now) }

  private func told(_ group: Group) -> Line {
    var line = Line()
    line.append(group.shown.glyph)
    line.append(" " + group.instance.path + state.place(group.tasks))
    if group.shown == .running { return stamped(line, group.time) }
    let tasks = group.tasks.compactMap { state.tasks[$0] }
    if let longest = tasks.compactMap({ state.length(of: $0, now: group.time) }).max() {
      line.append(" " + DurationText.of(longest), .quiet)
    }
    if group.isAway {
      line.append(": " + (tasks.count == 1 ? "it" : "they") + " can't be reached")
    } else if case .failed(let failure)? = tasks.first?.outcome {
      let refusal: Phrase? = failure.refusal(of: tasks.first.flatMap { state.index.step($0.id.step) })
      line.append(": " + (refusal?.english ?? FailureWords.of(failure, tasks.first?.lastAnswers ?? [])))
    } else if group.shown == .satisfied {
      line.append(tasks.allSatisfy(state.isUnchanged) ? ", unchanged" : ", already satisfied", .quiet)
    } else if group.shown == .abandoned {
      line.append(", abandoned", .quiet)
    } else if group.shown == .leftOut {
      line.append(", no longer in the group", .quiet)
    }
    return stamped(line, group.time)
  }

  private mutating func line(of fact: Fact) -> Line? {
    var line = Line()
    func state(_ shown: ShownState, _ text: String) {
      line.append(shown.glyph)
      line.append(" " + text)
    }
    switch fact.event {
    case .runStarted(let run):
      line.append("run \(run.id) of \(run.environment == nil ? run.runbook : run.identity.description) started" + LimitText.only(run.limit))
      line.append(", by \(run.operator)@\(run.machine)")
    case .ownerTook(let epoch, _, let name, let only, _):
      guard epoch > 1 else { return nil }
      line.append("run \(self.state.runID) resumed" + LimitText.only(only ?? []) + ", by \(name)")
    case .stopRequested(let by): line.append("stopped by \(by)")
    case .cancelRequested(let by): line.append("cancelled by \(by)")
    case .closeRequested(let by): line.append("closed by \(by)")
    case .hostLost(let host, let reason):
      line.append("\(Words.host(host)): \(FailureWords.lost(reason)); its actions keep running")
    case .hostGivenUp(let host, let reason, _, let cause):
      state(
        .failed, Words.host(host) + (cause == .distrusted ? ": " : " can't be reached: ") + reason)
    case .hostAbandoned(let host, let by): state(.abandoned, "\(host) is left behind, by \(by)")
    case .hostAwaited(let host, let reason, let until):
      return failedToConnect(to: host, reason: reason, until: until, at: fact.time).first
    case .hostGreeted(let host, _, _, _), .hostNoLongerAwaited(let host):
      guard self.state.owner.connections[host] == .up, lastReason.removeValue(forKey: host) != nil else { return nil }
      line.append("connected to \(Words.host(host))")
    case .scopeLeftOut(let instance), .stepLeftOut(let instance):
      let place = self.state.place([TaskID(instance.path, batch: instance.batch)])
      state(.leftOut, "\(instance.path)\(place) skipped: its condition is false")
    case .omitted(let instance): state(.leftOut, "\(instance.path) skipped: not selected")
    case .stepStarted(let instance, let hosts) where hosts.isEmpty:
      state(.leftOut, "\(instance.path) skipped: \(self.state.reasonForNoHosts(instance))")
    case .stepStarted(let instance, let hosts):
      // Any other step is announced with its attempts.
      guard self.state.index.step(instance.path)?.needsHost == false,
        let node = self.state.index.node(of: instance.path)
      else { return nil }
      let ids = hosts.map { TaskID(instance.path, on: $0, batch: instance.batch) }
        .filter { !Participation(of: $0, in: self.state).isLeftOut }
        .filter { !self.state.isExcluded(node, batch: $0.batch, on: $0.host) }
      if ids.isEmpty { return nil }
      state(.running, instance.path + self.state.place(ids))
    case .stepFailed(let instance, let failure):
      state(.failed, "\(instance.path): \(FailureWords.of(failure))")
    case .rollbackStarted(let scope): state(.running, "rollback of \(name(scope)) started")
    case .rollbackEnded(let scope, let succeeded):
      state(
        succeeded ? .rolledBack : .failed,
        "rollback of \(name(scope)) " + (succeeded ? "done" : "failed"))
    case .retryScheduled(let id, let at, let failure):
      let wait = DurationText.of(at.milliseconds - fact.time.milliseconds)
      line.append(
        "  \(id.step)\(self.state.place([id])): "
          + FailureWords.of(failure, self.state.tasks[id]?.lastAnswers ?? [])
          + "; retrying in \(wait)"
      )
    case .rollbackTaskEnded(let id, let outcome):
      let place = id.step + self.state.place([id])
      if case .failed(let failure) = outcome {
        let answers = self.state.tasks[id]?.undoAnswers ?? []
        state(.failed, "the rollback of \(place) failed: \(FailureWords.of(failure, answers))")
      } else if outcome == .partlyUndone {
        state(.rolledBack, "\(place) undone only in part")
      } else if let reason = self.state.reasonThatBlockLeaves(id) {
        state(.leftOut, "\(place) is not undone: \(reason)")
      } else if self.state.index.step(id.step)?.rollbackBlock != nil {
        state(.rolledBack, "\(place) done")
      } else if self.state.isCleanup(id) {
        state(.done, "cleanup: \(place) reverted")
      } else {
        state(.rolledBack, "\(place) undone")
      }
    case .doubtRaised(let id, let doubt) where [.actionUnfinished, .undrainsLostHost].contains(doubt):
      state(.inDoubt, "\(id.step)\(self.state.place([id])): \(FailureWords.of(doubt, host: self.state.site(of: id).name))")
    case .doubtRaised(let id, let doubt):
      guard toldDoubts.updateValue(doubt, forKey: id) != doubt else { return nil }
      state(
        .inDoubt,
        "\(id.step)\(self.state.place([id])) is in doubt: \(FailureWords.of(doubt, host: self.state.site(of: id).name))")
    case .rechecked(let id, let end, _):
      guard end.verdict != .complete else { return nil }
      state(
        .failed, "\(id.step)\(self.state.place([id])) completed, but its check no longer passes")
    case .compared(let id, _, _):
      guard let doubt = self.state.tasks[id]?.doubt, doubt.isOfComparison else { return nil }
      state(
        .inDoubt, "\(id.step)\(self.state.place([id])): \(FailureWords.of(doubt, host: self.state.site(of: id).name))"
      )
    case .confirmed(let id, let by, let comment):
      line.append("  \(id.step): confirmed by \(by)" + (comment.map { ": " + $0 } ?? ""))
    case .denied(let id, let by, let comment):
      line.append("  \(id.step): denied by \(by)" + (comment.map { ": " + $0 } ?? ""))
    case .doubtSettled(let id, _, .runbook) where self.state.index.step(id.step)?.rerunIfInterrupted == false:
      line.append("  \(id.step)\(self.state.place([id])): starts again, since it is safe to repeat")
    case .doubtSettled(let id, let decision, let by):
      let words = decision == .accept ? "accepted as done" : "marked for rerun"
      line.append("  \(id.step)\(self.state.place([id])): \(words), by \(by.rawValue)")
    case .rollbackContinued(let id, _):
      line.append("  \(id.step)\(self.state.place([id])): an earlier attempt is still to be undone")
    case .rollbackSkipped(let id, let by):
      line.append("  \(id.step)\(self.state.place([id])): rollback skipped by \(by)")
    case .taskReopened(let id, _) where Participation(of: id, in: self.state).isGone: return nil
    case .taskReopened(let id, _) where self.state.tasks[id]?.approvedValues != nil:
      line.append("  \(id.step)\(self.state.place([id])): the earlier answer no longer applies")
    case .taskReopened(let id, _) where Participation(of: id, in: self.state) == .deferred:
      line.append("  \(id.step)\(self.state.place([id])): left for later with --limit")
    case .taskReopened(let id, _) where self.state.lifted.contains(id):
      line.append("  \(id.step)\(self.state.place([id])): to be made again, since the work in its block goes on")
    case .taskReopened(let id, let by):
      line.append("  \(id.step)\(self.state.place([id])): retried by \(by)")
    case .answered(let id, let name, let value, let by):
      line.append("  \(id.step): answered by \(by): \(name) = \(value.inputText)")
    case .rediscovered(let id, let name, let value):
      let text = value.inputText
      let isShort = text.count <= 80 && !text.contains(where: \.isNewline)
      let change = isShort ? "is now \"\(text)\"" : "has changed"
      line.append("  \(id.step)\(self.state.place([id])): \(name) \(change)")
    case .rollbackHalted(let scope, let point):
      state(.failed, "rollback of \(name(scope)) stops at \(point), a point of no return")
    case .scopeReopened(let scope): line.append("\(name(scope)) runs forward again")
    case .rewindStarted(let rewind):
      state(.running, "rewind to \(Words.list(rewind.places.map(\.path).withoutRepeats)), by \(rewind.by)")
    case .rewindEnded: state(.rolledBack, "rewound")
    case .wentBack(let steps) where !steps.isEmpty: line.append("going back to repeat \(Words.list(steps, most: 12))")
    case .wentBack, .resultsKept: return nil
    case .endingBegan: return nil
    case .taskLifted(let id): line.append("  \(id.step)\(self.state.place([id])): to be undone, since the work in its block has stopped")
    case .taskReinstated(let id): line.append("  \(id.step)\(self.state.place([id])): made again for the rollback")
    case .checksRetried(let id, nil): line.append("  \(id.step)\(self.state.place([id])): only its checks run again")
    case .checksRetried(let id, let by?):
      line.append("  \(id.step)\(self.state.place([id])): action taken as done by \(by); only its checks run")
    case .noReturnOverridden(let by, let file):
      line.append("point of no return overridden by \(by)" + (file.map { " (\($0))" } ?? ""))
    case .annotated(let annotation):
      guard let note = annotation.note else { return nil }
      line.append("note by \(annotation.by): \(note)")
      return stamped(line, annotation.time)
    case .originalKept(_, let by): line.append("\(by) lets the run go on with the original, despite an edit")
    case .stepsWaived(let steps, let by): line.append("\(by) lets the run go on without \(Words.list(steps, most: 12))")
    case .overridden(let safeguard, let by): line.append("\(safeguard.rawValue) overridden by \(by)")
    case .approvalLapsed(let id):
      line.append("  \(id.step)\(self.state.place([id])): the proposal has changed since it was approved")
    case .adopted(let adoption): line.append("edited runbook adopted by \(adoption.by)")
    case .outputSkipped(let key, _, _, _, _, let reason):
      // Log runaway output only each time its size has doubled.
      return skipped(key, reason, atLeast: 2 * (toldSkips[key]?.length ?? 0), fact.time)
    case .exchangeEnded(let key, _, _):
      guard let told = toldSkips[key] else { return nil }
      return skipped(key, told.reason, atLeast: told.length, fact.time)
    case .attemptStarted, .ownerLeft, .runEnded, .runCopied, .backupsRemoved, .retired,
      .placesResolved, .taskEnded, .locksTaken, .hostLocked, .hostUnlocked,
      .hostLockRefused,
      .scopeEntered,
      .groupResolved, .batchesFixed, .itemsFixed, .fileFixed, .secretsSealed, .outputReceived,
      .probeAnswered, .polled, .outputSet, .outputHeld, .outputLost, .outputUnreadable,
      .conditionReopened, .refreshed, .roundBegun, .questionAsked, .filesRead, .waitEnded:
      return nil
    }
    return stamped(line, fact.time)
  }

  /// The line about an attempt's skipped output, once that has reached `least` bytes.
  private mutating func skipped(
    _ key: AttemptKey, _ reason: SkipReason, atLeast least: Int, _ time: Timestamp
  ) -> Line? {
    guard let attempt = state.attempts[key] else { return nil }
    let length = attempt.output.skipped + attempt.error.skipped
    let text = Words.skipped(length, reason)
    guard length >= least, text != toldSkips[key]?.text else { return nil }
    toldSkips[key] = (length, reason, text)
    let place = attempt.task.step + self.state.place([attempt.task])
    return stamped(Line("  \(place): \(text)"), time)
  }

  private func name(_ scope: Instance) -> String {
    scope.path.isEmpty ? "the runbook" : state.index.displayName(of: scope.path)
  }

  private func stamped(_ line: Line, _ time: Timestamp) -> Line {
    var result = Line(clock.time(time) + "  ", .quiet)
    result.append(line)
    return result
  }
}
