import RunbookCore

/// The last lines that a command prints after driving a run: the run's state, and the command to continue.
///
/// After a failure they are the cause, what is still changed, and the command that goes on. Only a choice between
/// ways to go on adds commands; `show` has those that go back, or look into the failure.
package struct ClosingText {
  private let state: RunState
  private let clock: ClockText
  private let commands: Commands
  private let now: Timestamp
  private let evidence: RunEvidence
  private let situation: RunSituation
  private var isForObserver: Bool = false

  package init(
    _ state: RunState, status: RunSummary.State, clock: ClockText, commands: Commands,
    now: Timestamp,
    evidence: RunEvidence
  ) {
    self.state = state
    self.clock = clock
    self.commands = commands
    self.now = now
    self.evidence = evidence
    situation = RunSituation(state, status: status, evidence: evidence)
  }

  private var run: String { state.runID }

  /// The lines for the command that has driven the run.
  package var lines: [Line] { (stated.isEmpty ? [] : [Line()] + stated) + status.map(\.foldable) }

  /// The runbook's own result, and an empty line after it.
  package var stated: [Line] {
    guard let result = situation.result else { return [] }
    return result.lines(ReportWords(.en)).map { Line(completed($0)).foldable } + [Line()]
  }

  /// A command that the runbook suggests gets the options that it can't know.
  private func completed(_ line: String) -> String {
    if StatedResult.isCommand(line, for: run) { return commands.completing(line) }
    guard let match = line.wholeMatch(of: #/( *)reprise run ((?:[\w\-]+/)*[\w\-]+)/#) else {
      return line
    }
    return match.1 + commands.begin(match.2, beside: state)
  }

  private var status: [Line] {
    StillChangedText(changed: situation.stillChanged, state: state).exposed + account
  }

  private var account: [Line] {
    switch situation.status {
    case .running:
      [
        awaited.lines(now: now), leftBehind.hosts, owed,
        WaitingText(state: state, commands: commands).lines(situation.waitingChecks, now: now),
        alternatives,
        questions.asked(state.questions),
      ].flatMap(\.self)
    case .interrupted:
      cause + leftBehind.lines + owed
        + last("was interrupted", ": its process died. To continue:  ")
    case .stopped(let reason): cause + lines(stopped: reason)
    case .ended(let outcome): lines(ended: outcome)
    }
  }

  /// The lines for an observer, who has already read `stated`, and that a run succeeded.
  package var linesForObserver: [Line] {
    var whole: ClosingText = self
    whole.isForObserver = true
    guard situation.status == .ended(.succeeded) else { return whole.status.map(\.foldable) }
    return results + StillChangedText(changed: situation.stillChanged, state: state).remainders
      + leftBehind.lines + LockText(state).lines + copied
  }

  private func lines(ended outcome: RunOutcome) -> [Line] {
    if let record = state.description?.notStarted {
      return [Line("Nothing was started: " + record.reason)]
    }
    // A closed run names its unfinished actions with their hosts.
    return cause + (outcome == .closed ? leftBehind.survivors + leftBehind.hosts : leftBehind.lines)
      + lines(of: outcome) + LockText(state).lines + copied
  }

  /// Why the run has stopped, which comes before all else.
  private var cause: [Line] {
    switch situation.status {
    case .stopped(.drifted): drifted + (hasFailedLift ? failures : [])
    case .stopped(.denied), .ended(.cancelled), .ended(.closed): hasFailedLift ? failures : []
    case .stopped(.hostUnreachable(let hosts)):
      failures.unlessEmpty.map { $0 + unreachable(hosts) } ?? unreachable(hosts) + rollouts
    default: tellsFailures ? failures : []
    }
  }

  private var hasFailedLift: Bool {
    situation.stillChanged.exposed.contains { state.tasks[$0.task]?.isUndoneBadly == true }
  }

  private var tellsFailures: Bool {
    switch situation.status {
    case .ended(.failed): !state.isRollbackHalted || state.isDeadEnd || hasFailedNow
    case .ended(.rolledBack): hasFailedNow
    case .interrupted, .ended(.rollbackFailed), .stopped(.answered), .stopped(.blackout),
      .stopped(.detached),
      .stopped(.inDoubt), .stopped(.hostUnreachable):
      true
    default: false
    }
  }

  /// Whether the lines leave something to `show`. Whoever decides a doubt needs all of it.
  private var isBrief: Bool {
    !isForObserver && tellsFailures && situation.status != .stopped(.inDoubt)
  }

  /// The alternatives that are no choice of how to go on.
  private var leftToShow: [NextCommand] {
    guard isBrief else { return [] }
    return situation.next.alternatives.filter { command in
      switch command {
      case .rollback, .finishedByHand, .skipRollback, .rerunKept: true
      // A plain resume does not get past an action whose `unless` has come to hold.
      case .actAgain: !state.troubledTasks.contains { $0.outcome == .failed(.unfinished) }
      default: false
      }
    }
  }

  private var pointer: [Line] {
    guard isBrief, !leftToShow.isEmpty || failureText.hasTrace else { return [] }
    let lead: String =
      leftToShow.contains(.rollback)
      ? "Rollback and more:  " : leftToShow.isEmpty ? "Details:  " : "Other ways on:  "
    return Line(lead, .quiet).ending(with: commands.show(run), tone: .quiet)
  }

  private var copied: [Line] {
    state.copiedTo.map { [Line("Run \(run) was copied to \($0); only the copy can act.")] } ?? []
  }

  private var awaited: AwaitedText { AwaitedText(state: state, commands: commands) }
  private var leftBehind: LeftBehindText { LeftBehindText(situation, state) }
  private var questions: QuestionText {
    QuestionText(state: state, clock: clock, commands: commands)
  }
  private var notUndone: [Line] {
    StillChangedText(changed: situation.stillChanged, state: state).notUndone
  }
  private var owed: [Line] { StillChangedText(changed: situation.stillChanged, state: state).owed }

  private func lines(of outcome: RunOutcome) -> [Line] {
    switch outcome {
    case .succeeded:
      return results + notUndone
        + StillChangedText(changed: situation.stillChanged, state: state).afterSuccess + [success]
    case .failed where situation.failures.isVerdict && !state.isRollbackHalted:
      return notUndone + owed + noReturn + alternatives + last("ended", ". To look again:  ")
    case .failed where situation.failures.adviseNewRun && !state.isRollbackHalted:
      return notUndone + owed + noReturn + alternatives
        + last("stopped", ". After fixing it, start again:  ")
    case .failed where state.isDeadEnd:
      let what =
        situation.next.main == .rollback
        ? "; the failed part was rolled back, so later steps can't start. To undo the rest:  "
        : RollbackPreview(state).isComplete
          ? "; its changes were rolled back." : "; some of its changes cannot be undone."
      return notUndone + owed + last("failed", what) + alternatives
    case .failed where state.isRollbackHalted:
      return owed + noReturn + alternatives
        + last("stopped its rollback", ". To run forward again:  ")
    case .failed where state.hasFinalMisselection:
      return notUndone + owed + noReturn + alternatives
        + last(
          "stopped",
          "; a resume reads only `lasting` outputs again. After fixing it, start again:  ")
    case .failed where situation.next.main == .startAgain(on: nil):
      let kept = state.hasSomethingToUndo ? "; its changes stay unless you roll it back" : ""
      return notUndone + owed + noReturn + alternatives
        + last("stopped", "\(kept). A new run asks if it must:  ")
    case .failed where situation.next.main == .rewindKept:
      return notUndone + owed + noReturn + alternatives
        + last("stopped", ". To undo that phase, and go on without it:  ")
    case .failed:
      let lead =
        situation.next.main == .startAgain(on: [])
        ? ". To start again without --limit:  "
        : situation.next.main != .resumeAdopting
          ? ". After fixing it:  "
          : state.lacksPrecondition
            ? ". After giving that step another host:  "
            : ". To go on without that value, edit the runbook, then:  "
      return notUndone + owed + noReturn + alternatives + last("stopped", lead)
    case .cancelled:
      let by = state.cancelledBy.map { " by \($0)" } ?? ""
      return notUndone + owed + alternatives
        + (situation.next.main == .rollback
          ? last("was cancelled\(by) during rollback", ". To undo the rest:  ")
          : last("was cancelled\(by)", ". To continue:  "))
    case .rolledBack:
      let isWhole = !situation.stillChanged.isPartial
      let hasUndone: Bool = state.tasks.values.contains(where: \.isUndoneWell)
      let what =
        isWhole ? "is rolled back" : hasUndone ? "is partly rolled back" : "has undone nothing"
      guard situation.failures.contains(where: { !$0.isRollback && !$0.isCancelled }) else {
        return notUndone + last(what, ". To start again:  ")
      }
      let subject = isWhole ? "everything it changed" : "it"
      return notUndone + last("failed", "; \(subject) \(what). To start again:  ")
    case .closed: return owed + noReturn + alternatives + closed
    case .rollbackFailed:
      return notUndone + owed + alternatives
        + (state.corrections.rewind == nil
          ? last("stopped during rollback", ". After fixing it, to retry the rollback:  ")
          : last("stopped during its rewind", ". After fixing it:  "))
    }
  }

  /// For a closed run: the hosts that could not be cleaned up, and what is left to do.
  private var closed: [Line] {
    let lines = state.hostsNotCleanedUp.map { host in
      let isAtWork = state.inFlight.contains { state.site(ofAttempt: $0) == host }
      var line = Line()
      line.append(ShownState.failed.glyph)
      line.append(" " + Words.host(host), .strong)
      line.append(
        " did not respond: the run's files remain there"
          + (isAtWork ? ", and its actions may still be running" : ""))
      return line
    }
    let by = state.closedBy.map { " by \($0)" } ?? ""
    let lead =
      switch situation.next.main {
      case .cleanUp: " To clean up once they are reachable:  "
      case .rollback: " Its changes remain. To undo them:  "
      default: ""
      }
    return lines + withMainCommand(Line("Run \(run) is closed\(by)." + lead))
  }

  /// The run's one-line outputs.
  private var results: [Line] { ResultText(state: state).lines }

  private var noReturn: [Line] { NoReturnText(state, commands: commands).points }

  private var alternatives: [Line] {
    let hidden: [NextCommand] = leftToShow
    return situation.next.alternatives.flatMap { command -> [Line] in
      guard hidden.contains(command) else { return lines(offering: command) }
      guard case .actAgain(let names) = command else { return [] }
      return [Line(Self.notRepeated(names) + ".")]
    }
  }

  private static func notRepeated(_ names: [String]) -> String {
    "A plain resume does not run the code of \(Words.list(names)) again"
  }

  private func lines(offering command: NextCommand) -> [Line] {
    func offer(_ lead: String) -> [Line] {
      Line(lead + ":  ").ending(with: commands.text(of: command, state))
    }
    switch command {
    case .rollback:
      return offer(
        RollbackPreview(state).isComplete ? "To roll back" : "To undo the steps that can be undone")
    case .rollbackPastPointOfNoReturn: return NoReturnText(state, commands: commands).overrideHint
    case .actAgain(let names): return offer(Self.notRepeated(names) + ". To run it again")
    case .finishedByHand(let names): return offer("If you finish \(Words.list(names)) by hand")
    case .skipRollback where state.reinstated.contains { state.tasks[$0]?.hasFailed == true }:
      return offer("To roll back without that temporary change")
    case .skipRollback: return offer("To leave that change in place and continue")
    case .unlock(let holder):
      return offer("Only if run \(holder) no longer runs, and its state is lost")
    case .close where !situation.stillChanged.exposed.isEmpty:
      return offer(
        "To undo only \(Words.list(situation.stillChanged.exposed.map(\.task.step).withoutRepeats)), and end the run for good"
      )
    case .close: return offer("To leave everything as it is")
    case .resumeWithout, .rollbackWithout: return awaited.offer(command)
    case .resumeOverriding([.skippedGuard]) where state.lacksApproval:
      return offer("To continue without that approval")
    case .resumeOverriding([.missedStep]), .resumeOverriding([.skippedGuard]):
      return offer("To continue without that step")
    case .resumeOverriding([.shortList]):
      return offer("To continue with the list of the other hosts")
    case .resumeOverriding([.lastingCheck]): return offer("Run \(run) can continue anyway with")
    case .resumeOverriding([.rollbackLock]):
      return offer("Only a lock is needed there. To roll back without it")
    case .startAgain(let others?):
      return offer(
        "To start again without " + (state.binding.hosts.count - others.count == 1 ? "it" : "them"))
    default: return offer("To " + ReportWords(.en).meaning(of: command, in: state))
    }
  }

  private func lines(stopped reason: StopReason) -> [Line] {
    switch reason {
    case .superseded, .queued, .copied, .deferred: ending(reason)
    default: leftBehind.lines + ending(reason)
    }
  }

  private func ending(_ reason: StopReason) -> [Line] {
    switch reason {
    case .answered: return owed + last("stopped", ", and has its answer. To continue now:  ")
    case .rewound: return owed + last("has rewound", ". To continue with the edited runbook:  ")
    case .deferred(let until):
      return DeferralText(state: state, until: until, clock: clock, commands: commands).lines
    case .blackout(let blackout):
      let lead =
        blackout.safeguards.isEmpty
        ? "To start it now"
        : blackout.isAboutOtherRuns ? "To see which" : "To continue when it is open"
      return owed + alternatives + last("stopped", ": \(blackout.reason). \(lead):  ")
    case .detached where situation.next.main == .resumeOnAllHosts:
      let hosts = Words.list(state.deferredHosts)
      let lead =
        state.corrections.rewind == nil
        ? ". Still pending: \(hosts). To continue on those hosts:  "
        : ": its rewind waits for \(hosts), which --limit leaves out. To rewind on all hosts:  "
      return owed + last("stopped", lead)
    case .detached:
      let running = state.inFlight.count
      let words = running == 0 ? "" : "; \(Words.count(running, "action")) still running"
      return owed + last("detached", words + ". To continue:  ")
    case .inDoubt:
      let count = state.doubts.count
      let place = state.isRollingBack ? " during rollback" : ""
      var head = Line("Run \(run) stopped\(place) after \(length): ")
      if state.doubts.contains(where: { $0.doubt == .backupLost }) {
        head.append("backups that it needs are gone.")
      } else if state.doubts.allSatisfy({ $0.doubt == .changed || $0.doubt == .edited }) {
        head.append("its files have been modified since.")
      } else if state.doubts.allSatisfy({
        [.actionUnfinished, .undrainsLostHost].contains($0.doubt)
      }) {
        head.append("it needs your decision.")
      } else {
        head.append(count == 1 ? "one task is in doubt." : "\(count) tasks are in doubt.")
      }
      // The hosts that need no decision still show their ✓, which is easily taken for the rollback's.
      let isUntouched: Bool =
        state.doubts.contains(where: \.doubt.isOfComparison)
        && !state.tasks.values.contains(where: \.isUndoneWell)
      let waiting: [Line] = isUntouched ? [Line("No rollback has completed yet, on any host.")] : []
      return owed + [head.asProse] + waiting
        + DoubtText(state: state, clock: clock, commands: commands, lineCounts: evidence.lineCounts)
        .lines + alternatives
    case .waitingForPerson:
      let asksValue = state.questions.first.flatMap { state.index.step($0.step)?.askedValue } != nil
      return owed + questions.waiting
        + (asksValue
          ? last("paused for an answer", ". To answer:  ")
          : last("paused for approval", ". To approve:  "))
    case .denied:
      let by = state.owner.denied.map { " by \($0.by)" } ?? ""
      let what = state.owner.denied.map { $0.task.step + " was denied" } ?? "it was denied"
      return owed + alternatives + last("stopped", ": \(what)\(by). To be asked again:  ")
    case .drifted: return owed + last("stopped", ". After fixing it:  ") + alternatives
    case .hostUnreachable(let hosts):
      return owed + alternatives
        + last("stopped", goingOn(without: hosts))
    case .stateUnusable(let reason, _): return owed + last("stopped", ": \(reason). To continue:  ")
    case .lockHeld(let host, let holder): return lines(lockedOn: host, holder: holder)
    case .superseded: return last("continues in another process", ". To see it:  ")
    case .queued: return withMainCommand(Line("Run \(run) is waiting for a standby. To see it:  "))
    case .copied: return withMainCommand(Line("Run \(run) was copied and continues there:  "))
    case .lacking(let what):
      return owed
        + last("stopped", ": its standby is missing something: \(what). To continue here:  ")
    }
  }

  /// A lock of the run is held on a host by another run, perhaps of another state file.
  private func lines(lockedOn host: String, holder: String) -> [Line] {
    var line = Line()
    line.append(ShownState.failed.glyph)
    line.append(" " + host, .strong)
    line.append(": " + holder)
    let remedy: Line = Detail.toDo.line("let the holder finish, or cancel it where it was started")
    return [line, remedy] + owed + alternatives + last("stopped", ". Once it is released:  ")
      + LockText(state).lines
  }

  /// For an interrupted run whose journal can't be written; all earlier events are safe.
  ///
  /// - Parameter lead: the condition for resuming, such as `When the state can be written again`.
  package func lines(unrecorded lead: String) -> [Line] {
    owed + withMainCommand(Line("Run \(run) stopped after \(length). \(lead):  "))
  }

  /// `✓ Option A : réinstallation complète · run 7f3c done in 41s: 12 steps on 3 hosts`
  private var success: Line {
    var line = Line()
    line.append(ShownState.done.glyph)
    line.append(
      " " + (state.plan.title ?? state.plan.name)
        + (state.identity.environment.map { " in " + $0 } ?? ""), .strong)
    let notRun = Set(situation.skippedByLimit + situation.notSelected)
    let skipped = notRun.count
    line.append(
      " · run \(run) done in \(length): "
        + Words.count(
          state.index.steps.count(where: { $0.rollbackBlock == nil && !notRun.contains($0.path) }),
          "step"))
    let lost = state.namesLeftBehind
    let count: Int = Set(state.tasks.keys.compactMap(\.host)).intersection(state.remainingHosts)
      .count
    if count > 0 { line.append(" on " + Words.count(count, "host")) }
    if !lost.isEmpty { line.append("," + Words.without(lost), .attention) }
    if skipped > 0 { line.append(", \(skipped) not run", .attention) }
    line.append(fileCounts)
    return line
  }

  /// On how many hosts the file actions have changed something, if any of them had nothing to do.
  private var fileCounts: String {
    let steps = Set(state.index.steps.filter(\.changesFiles).map(\.path))
    let tasks =
      steps.isEmpty
      ? [] : state.tasks { steps.contains($0.id.step) && $0.hasSucceeded && $0.isTouched }
    guard tasks.contains(where: state.isUnchanged) else { return "" }
    let changed = Set(tasks.filter { !state.isUnchanged($0) }.map(\.id.target))
    let unchanged = Set(tasks.map(\.id.target)).subtracting(changed)
    if changed.isEmpty { return "; no file changed" }
    return unchanged.isEmpty
      ? "" : "; files changed on \(changed.count), unchanged on \(unchanged.count)"
  }

  /// Whether there is a failure to report now. Tasks that failed under an earlier owner were reported then.
  private var hasFailedNow: Bool {
    let since = state.owner.since?.milliseconds ?? 0
    return state.steps.values.contains { $0.failure != nil }
      || state.tasks.values.contains {
        $0.hasFailed && ($0.endedAt?.milliseconds ?? since) >= since
      }
  }

  private var failureText: FailureText {
    FailureText(
      situation, state, commands: commands, isBrief: isBrief,
      onlyRollbacks: isBrief && situation.status == .ended(.rollbackFailed) && !hasFailedNow)
  }

  private var failures: [Line] {
    let lines = failureText.lines
    guard !lines.isEmpty else { return [] }
    let progress: [Line] = rollouts
    return lines + stranded + excludedTasks + droppedOut + progress
      + (others(namesHosts: progress.isEmpty).map { [$0] } ?? [])
  }

  /// `· rolling web: 1 of 12 hosts done; 10 not reached: web-3, web-4 and 8 others`. An observer has it in the tree.
  private var rollouts: [Line] {
    guard !isForObserver else { return [] }
    return Rollout.all(in: state).filter { !$0.notReached.isEmpty }.compactMap { rollout in
      guard let node = state.index.node(named: rollout.loop) else { return nil }
      var line: Line = Line()
      line.append(ShownState.toCome.glyph)
      line.append(" " + state.index.shortName(of: node), .strong)
      line.append(": " + rollout.text(ReportWords(.en), most: 3))
      return line
    }
  }

  private func unreachable(_ hosts: [Target]) -> [Line] {
    UnreachableText(state: state).lines(hosts.map(entry))
  }

  private var stranded: [Line] {
    let hosts = state.strandedHosts
    if hosts.isEmpty { return [] }
    var line = Line()
    line.append(ShownState.leftOut.glyph)
    line.append(" left unfinished when their block stopped: ")
    line.append(Words.list(hosts, most: 6), .strong)
    return [line]
  }

  /// The tasks that `on failure continue` did not start because of an earlier failure.
  private var excludedTasks: [Line] {
    let steps = state.inWords(state.excludedTasks)
    if steps.isEmpty { return [] }
    var line = Line()
    line.append(ShownState.leftOut.glyph)
    line.append(" not started after that: ")
    line.append(Words.list(steps, most: 6), .strong)
    return [line]
  }

  /// The `rolling` blocks that stopped because more hosts dropped out than they allow.
  private var droppedOut: [Line] {
    var state = state
    return state.iterations.keys.sorted { $0.path < $1.path }.compactMap { instance in
      guard let id = state.index.node(named: instance.path),
        let loop = state.index[id].loop, let group = loop.group,
        let most = state.mayFail(in: instance)
      else { return nil }
      let count = state.excludedHosts(of: instance).count
      guard count > most else { return nil }
      var line = Line()
      line.append(ShownState.leftOut.glyph)
      line.append(" rolling \(state.plan.group(group)?.name ?? group)", .strong)
      line.append(
        " stopped: \(Words.count(count, "host")) dropped out, and the limit is \(most)")
      return line
    }
  }

  /// `✓ the other 2 hosts; nothing was changed on any host`
  private func others(namesHosts: Bool) -> Line? {
    let failed: [TaskState] = state.tasks.values.filter(\.hasFailed)
    // A step's hosts may be spread over several batches.
    let steps: Set<StepPath> = Set(failed.map(\.id.step))
    let siblings: [TaskState] = state.tasks.values.filter { steps.contains($0.id.step) }
    let failedHosts: Set<String> = Set(failed.compactMap(\.id.host))
    let others: Set<String> = Set(siblings.compactMap(\.id.host)).subtracting(failedHosts)
    let done: Set<String> = others.subtracting(state.strandedHosts)
      .subtracting(siblings.filter { $0.undo != .none || !$0.hasSucceeded }.compactMap(\.id.host))
    // After a failed rollback, a ✓ would be taken for that rollback's.
    let good: Int = state.outcome == .rollbackFailed || !namesHosts ? 0 : done.count
    let members: [String] = steps.compactMap { state.index.step($0)?.group }.flatMap {
      state.members(of: $0, at: nil)
    }
    let isAll: Bool = good == others.union(members).subtracting(failedHosts).count
    var line = Line()
    if good > 0 {
      line.append(ShownState.done.glyph)
      let hosts: String = Words.list(state.remainingHosts.filter(done.contains), most: 4)
      let named: String = " \(Words.list(steps.sorted(), most: 3)) done on \(hosts)"
      line.append(!isAll ? named : good == 1 ? " the other host" : " the other \(good) hosts")
      let rest: [String] = members.withoutRepeats.filter {
        !others.contains($0) && !failedHosts.contains($0)
      }
      // A `where` may never select the rest.
      let isForAll: Bool = steps.allSatisfy { state.index.step($0)?.condition == nil }
      if isForAll, !rest.isEmpty { line.append("; not started on " + Words.list(rest, most: 4)) }
    }
    if !state.hasTouchedHosts {
      if good > 0 { line.append("; ") }
      line.append("nothing was changed" + (state.hostCount > 0 ? " on any host" : ""))
      if !state.plan.reports.isEmpty { line.append(", apart from the report") }
    }
    return line.spans.isEmpty ? nil : line
  }

  private var drifted: [Line] {
    var lines: [Line] = []
    for (id, answers) in state.owner.drifted.sorted(by: { $0.key.description < $1.key.description })
    {
      guard let task = state.tasks[id], let step = state.index.step(id.step) else { continue }
      var line = Line()
      line.append(ShownState.failed.glyph)
      line.append(" " + id.step + state.place([id]), .strong)
      if answers.last?.stage == .output {
        line.append(": its lasting output could not be read again")
        lines.append(line)
        let said: String = Printable.firstLine(answers.last?.errorText ?? []).0
        if !said.isEmpty { lines.append(Detail.output.line(Printable.head(of: said, width: 300))) }
        continue
      }
      line.append(
        answers.isEmpty
          ? ": it completed, but its check could not be run"
          : ": it completed, but its check no longer passes")
      lines.append(line)
      for answer in answers
      where answer.stage == .check && answer.answer != .holds && answer.index < step.checks.count {
        lines += CheckText(state: state, commands: commands).lines(
          step.checks[answer.index], answer, of: task)
      }
    }
    return lines
  }

  private func entry(_ host: Target) -> UnreachableText.Entry {
    var reason = "no response"
    if case .givenUp(let known, _)? = state.owner.connections[host] { reason = known }
    return UnreachableText.Entry(host: host, reason: reason, remedy: state.owner.remedy(for: host))
  }

  /// If a host has a remedy, as after a refused login, waiting will not help.
  private func goingOn(without hosts: [Target]) -> String {
    if situation.next.main == .resumeTrustingHostKeys {
      return hosts.count == 1 ? ". If that is its key:  " : ". If those are their keys:  "
    }
    if hosts.contains(where: { state.owner.remedy(for: $0) != nil }) {
      return ". After fixing that:  "
    }
    return hosts.count == 1 ? ". Once it is reachable:  " : ". Once they are reachable:  "
  }

  /// How long it was driven: `2.0s`; of a run that was resumed `8.6s (4.1s since resuming)`.
  private var length: String {
    let end = state.endedAt ?? state.lastEventAt ?? now
    func since(_ start: Timestamp?, but idle: Int = 0) -> String {
      DurationText.of(max(0, end.milliseconds - (start ?? now).milliseconds - idle))
    }
    let whole = since(state.startedAt ?? state.owner.since, but: state.idle)
    let isResumed =
      state.owner.epoch > (state.laterRunsConsent.wasDeferred ? 2 : 1)
      && state.outcome != .rolledBack
    return isResumed ? whole + " (\(since(state.owner.since)) since resuming)" : whole
  }

  /// `Run 7f3c stopped after 2s. When it is mended:  reprise resume 7f3c`; the command on a line of
  /// its own where a usual screen would break it.
  private func last(_ what: String, _ lead: String) -> [Line] {
    pointer + withMainCommand(Line("Run \(run) \(what) after \(length)" + lead))
  }

  private func withMainCommand(_ line: Line) -> [Line] {
    // Starting again is an offer, which must not read as part of the verdict.
    guard let main = situation.next.main else { return [line.asProse] }
    let needsInput: Bool =
      state.binding.inputs[AdHocCommand.inputSeal] != nil && main != .rollback && main != .cleanUp
    return
      (needsInput ? [Line("Its input was not stored, so pipe it to the next command again.")] : [])
      + line.ending(with: commands.text(of: main, state), onOwnLine: state.outcome == .rolledBack)
  }
}
