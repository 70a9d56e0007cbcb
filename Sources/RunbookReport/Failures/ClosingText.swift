import RunbookCore

/// The last lines that a command prints after driving a run: the run's state, and the command to continue.
package struct ClosingText {
  private let state: RunState
  private let clock: ClockText
  private let commands: Commands
  private let now: Timestamp
  /// Details from the actions' output, which `RunState` lacks: the last lines of failed actions, and the line
  /// counts of actions in doubt.
  package struct Evidence: Sendable {
    package var tails: [TaskID: [String]] = [:]
    /// Like `tails`, for rollback actions.
    package var undoTails: [TaskID: [String]] = [:]
    package var lineCounts: [TaskID: Int] = [:]
    /// Tasks that wrote their file and then failed in `apply`.
    package var written: Set<TaskID> = []
    package init() {}
  }
  private let evidence: Evidence

  package init(
    _ state: RunState, clock: ClockText, commands: Commands, now: Timestamp, evidence: Evidence
  ) {
    self.state = state
    self.clock = clock
    self.commands = commands
    self.now = now
    self.evidence = evidence
  }

  private var run: String { state.runID }
  private var resume: String { commands.resume(state) }

  /// The lines for an observer of the run: its results, or why it stopped and the command to continue.
  package func lines(_ state: RunSummary.State) -> [Line] {
    switch state {
    case .running: leftBehind.hosts + asked
    case .ended(.succeeded): results + leftBehind.lines + LockText(self.state).lines + copied
    case .interrupted: interrupted
    case .stopped(let reason): lines(stopped: reason)
    case .ended(let outcome): lines(ended: outcome)
    }
  }

  package func lines(ended outcome: RunOutcome) -> [Line] {
    // A closed run names its unfinished actions with their hosts.
    (outcome == .closed ? leftBehind.survivors + leftBehind.hosts : leftBehind.lines) + lines(of: outcome)
      + LockText(state).lines + copied
  }

  private var copied: [Line] {
    state.copiedTo.map { [Line("Run \(run) was copied to \($0); only the copy can act.")] } ?? []
  }

  private var leftBehind: LeftBehindText { LeftBehindText(state: state) }

  private func lines(of outcome: RunOutcome) -> [Line] {
    switch outcome {
    case .succeeded: return results + notUndone + [success]
    case .failed where state.isDeadEnd:
      let anew = Line("To start again:  ").ending(with: commands.beginAnew(state))
      guard state.hasSomethingToUndo else {
        let what =
          RollbackPreview(state).isComplete
          ? "; its changes were rolled back." : "; some of its changes cannot be undone."
        return failures + notUndone + owed + last("failed", what, "") + anew
      }
      return failures + notUndone + owed
        + last(
          "failed",
          "; the failed part was rolled back, so later steps can't start. To undo the rest:  ",
          commands.rollback(run)) + anew
    case .failed where state.isRollbackHalted:
      return (hasFailedNow ? failures : []) + owed + noReturn
        + Line("To leave everything as it is:  ").ending(with: commands.close(run))
        + last("stopped its rollback", ". To run forward again:  ", resume)
    case .failed:
      let lead =
        RollbackPreview(state).isComplete
        ? "To roll back:  " : "To undo the steps that can be undone:  "
      let back = Line(lead).ending(with: commands.rollback(run))
      return failures + notUndone + owed + noReturn + (state.hasSomethingToUndo ? back : [])
        + skipHint + withoutHint
        + last("stopped", ". After fixing it:  ", resume)
    case .cancelled:
      let by = state.cancelledBy.map { " by \($0)" } ?? ""
      guard state.rollbacks[Instance("")] == .underway else {
        return notUndone + owed + last("was cancelled\(by)", ". To continue:  ", resume)
      }
      // Suggest `rollback`, not `resume`: the operator must not continue a mistaken rollback unknowingly.
      return notUndone + owed
        + last(
          "was cancelled\(by) during rollback", ". To undo the rest:  ", commands.rollback(run))
    case .rolledBack:
      let what = state.skippedRollbacks.isEmpty ? "is rolled back" : "is partly rolled back"
      let anew = commands.beginAnew(state)
      guard state.tasks.values.contains(where: { $0.hasFailed && !$0.wasCancelled }) else {
        return (hasFailedNow ? failures : []) + notUndone + last(what, ". To start again:  ", anew)
      }
      let subject = notUndone.isEmpty && state.skippedRollbacks.isEmpty ? "everything it changed" : "it"
      return (hasFailedNow ? failures : []) + notUndone
        + last("failed", "; \(subject) \(what). To start again:  ", anew)
    case .closed: return owed + noReturn + closed
    case .rollbackFailed:
      return failures + notUndone + skipHint + withoutHint
        + last("stopped during rollback", ". After fixing it:  ", resume)
    }
  }

  /// For a closed run: the hosts that could not be cleaned up, and what is left to do.
  private var closed: [Line] {
    // Hosts that may still have the run's state directory.
    let left = state.hosts.filter { host, known in
      known.directoryID != nil && !known.isCleanedUp
        && state.owner.giveUpCauses[host] != .stateMissing && !state.isAbandoned(host)
    }.keys
    let lines = state.inInventoryOrder(Array(left), by: \.name).map { host in
      let isAtWork = state.inFlight.contains { state.attempts[$0]?.task.target == host }
      var line = Line()
      line.append(ShownState.failed.glyph)
      line.append(" " + Words.host(host), .strong)
      line.append(
        " did not respond: the run's files remain there"
          + (isAtWork ? ", and its actions may still be running" : ""))
      return line
    }
    let by = state.closedBy.map { " by \($0)" } ?? ""
    let head = "Run \(run) is closed\(by)."
    if !left.isEmpty {
      return lines
        + Line(head + " To clean up once they are reachable:  ").ending(with: commands.gc())
    }
    guard state.hasSomethingToUndo else { return [Line(head)] }
    return Line(head + " Its changes remain. To undo them, before `reprise gc`:  ").ending(
      with: commands.rollback(run))
  }

  /// The run's one-line outputs.
  package var results: [Line] { ResultText(state: state).lines }

  private var noReturn: [Line] { NoReturnText(state, commands: commands).lines }

  private var skipped: [Line] {
    if state.skippedRollbacks.isEmpty { return [] }
    return RollbackPreview(state).onRemainingHosts(of: state).section("Not undone, by an operator's decision:", .skipped)
  }

  /// How to get past rollbacks that have failed.
  private var skipHint: [Line] {
    let steps = Dictionary(grouping: state.tasks.values.filter(\.isUndoneBadly), by: \.id.step)
    if steps.isEmpty { return [] }
    let names = steps.map { state.commandName(of: $1.count == 1 ? $1[0].id : TaskID($0)) }
    let flags = names.sorted().map { " --skip-rollback " + $0 }.joined()
    return Line("To leave that change in place and continue:  ").ending(
      with: commands.resume(state, flags))
  }

  /// How to go on if the unreachable hosts will not return.
  private var withoutHint: [Line] {
    // A host that refused the first login is not gone.
    let hosts = state.abandonable.filter {
      state.owner.remedy(for: .host($0)) == nil || state.hosts[.host($0)] != nil || state.hasTouchedHosts
    }
    guard (1...20).contains(hosts.count), hosts.count < state.hostCount || state.hasTouchedHosts
    else { return [] }
    let subject = hosts.count == 1 ? "\(hosts[0]) is" : "they are"
    let lead = Line("If \(subject) gone for good:  ")
    if state.rollbacks[Instance("")] != nil, !state.isRollbackHalted {
      return lead.ending(with: commands.rollback(run + Commands.without(hosts)))
    }
    let skipped = state.stepsWithNoOtherHost(than: hosts)
    let warning = Line("  That skips \(Words.list(skipped)), for which there is no other host.")
    return lead.ending(with: commands.resume(state, Commands.without(hosts)))
      + (skipped.isEmpty ? [] : [warning])
  }

  /// How to roll back without unreachable hosts that have nothing to undo.
  private func lockHint(_ hosts: [Target]) -> [Line] {
    guard state.rollbackNeedsOnlyLocks(on: hosts) else { return [] }
    return Line("Only a lock is needed there. To roll back without it:  ").ending(
      with: commands.resume(state, " --ignore-drift"))
  }

  /// Whether the step refused to replace its file, so that its own `apply` has nothing to do.
  private func isFileUnchanged(_ id: TaskID) -> Bool {
    guard state.index.step(id.step)?.apply != nil, !evidence.written.contains(id) else {
      return false
    }
    return evidence.tails[id]?.last?.hasSuffix(" was not changed") ?? false
  }

  /// The steps that a rollback did not undo, with the runbook's reasons.
  private var notUndone: [Line] {
    let kept = state.notUndone
    if kept.isEmpty { return skipped }
    let column = 4 + (kept.map { Printable.width($0.step) }.max() ?? 0)
    return skipped + ["Not undone, as declared in the runbook:"]
      + kept.map { step, reason in
        var line = Line("    ")
        line.append(step, .strong)
        line.pad(to: column)
        line.append("  " + reason)
        return line
      }
  }

  /// Outstanding work: steps that are undone at the end of a block that has not ended on their hosts, and
  /// changed files whose `apply` has not run.
  private var owed: [Line] {
    let isClosed = state.closedBy != nil
    let why = isClosed ? "the run was closed first" : "the enclosing block has not finished"
    return list(state.owedAtEnd, under: "Not undone yet, as \(why):") { $0.rollbackCodes.first }
      + list(
        state.unapplied.filter { !isFileUnchanged($0) },
        under: "Files changed, but not applied yet"
          + (isClosed ? "; the next run of \(state.plan.name) applies them:" : ":")
      ) { $0.apply ?? $0.action?.code }
  }

  /// Tasks by their steps, each with its code.
  private func list(_ ids: [TaskID], under head: String, _ code: (Step) -> Code?) -> [Line] {
    if ids.isEmpty { return [] }
    let steps = Dictionary(grouping: ids, by: \.step).sorted { $0.key < $1.key }
    return [Line(head)]
      + steps.map { step, ids in
        var line = Line("    ")
        line.append(step + state.place(ids), .strong)
        if let code = state.index.step(step).flatMap(code) {
          line.append("  `\(code.firstLine)`")
        }
        return line
      }
  }

  package func lines(stopped reason: StopReason) -> [Line] {
    switch reason {
    case .superseded, .queued, .copied: ending(reason)
    default: leftBehind.lines + ending(reason)
    }
  }

  private func ending(_ reason: StopReason) -> [Line] {
    switch reason {
    case .detached:
      let running = state.inFlight.count
      let later = running == 0 ? state.deferredHosts : []
      if !later.isEmpty {
        return failures
          + last(
            "stopped", ". Still pending: \(Words.list(later)). To continue on those hosts:  ",
            commands.resume(run))
      }
      let words = running == 0 ? "" : "; \(Words.count(running, "action")) still running"
      return failures
        + last(
          "detached", words + ". To continue:  ",
          resume)
    case .inDoubt:
      let count = state.doubts.count
      let place = state.isRollingBack ? " during rollback" : ""
      var head = Line("Run \(run) stopped\(place) after \(length): ")
      if state.doubts.allSatisfy({ $0.doubt == .changed }) {
        head.append("its files have been modified since.")
      } else {
        head.append(count == 1 ? "one task is in doubt." : "\(count) tasks are in doubt.")
      }
      return failures + [head]
        + DoubtText(state: state, clock: clock, commands: commands, lineCounts: evidence.lineCounts)
        .lines + withoutHint
    case .waitingForPerson: return waiting
    case .denied:
      let by = state.owner.denied.map { " by \($0.by)" } ?? ""
      let what = state.owner.denied.map { $0.task.step + " was denied" } ?? "it was denied"
      return last("stopped", ": \(what)\(by). To be asked again:  ", resume)
    case .drifted: return drifted
    case .hostUnreachable(let hosts):
      let lines = failures + UnreachableText(state: state).lines(hosts.map(entry))
      if hosts.allSatisfy({ state.owner.giveUpCauses[$0] == .unknownHostKey }) {
        return lines
          + last(
            "stopped",
            ". If " + (hosts.count == 1 ? "that is its key:  " : "those are their keys:  "),
            commands.resume(state, " --accept-new-host-keys"))
      }
      // A cancel that could not reach these hosts is incomplete, so suggest `cancel` again.
      return lines + anew(without: hosts) + lockHint(hosts) + withoutHint
        + last(
          "stopped", goingOn(without: hosts),
          state.cancelledBy == nil ? resume : commands.cancel(run))
    case .stateUnusable(let reason):
      return last("stopped", ": \(reason). To continue:  ", resume)
    case .lockHeld(let host, let holder): return lines(lockedOn: host, holder: holder)
    case .superseded:
      return last("continues in another process", ". To see it:  ", commands.show(run))
    case .queued:
      return Line("Run \(run) is waiting for a standby. To see it:  ").ending(
        with: commands.show(run))
    case .copied(let place):
      return Line("Run \(run) was copied and continues there:  ").ending(
        with: Commands(stateFlags: ["--state", place]).resume(run))
    case .lacking(let what):
      return last(
        "stopped", ": its standby is missing something: \(what). To continue here:  ", resume)
    }
  }

  /// A lock of the run is held on a host by another run, perhaps of another state file.
  private func lines(lockedOn host: String, holder: String) -> [Line] {
    var line = Line()
    line.append(ShownState.failed.glyph)
    line.append(" a lock of this run is held on \(host)", .strong)
    line.append(": " + holder)
    return [line] + last("stopped", ". Once it is released:  ", resume) + LockText(state).lines
  }

  /// For a run that stopped because the journal can't be written; all earlier events are safe.
  ///
  /// - Parameter lead: the condition for resuming, such as `When the state can be written again`.
  package func lines(unrecorded lead: String) -> [Line] { last("stopped", ". \(lead):  ", resume) }

  /// For a run whose owner died without recording a reason.
  package var interrupted: [Line] {
    leftBehind.lines + failures + last("was interrupted", ": its process died. To continue:  ", resume)
  }

  /// `✓ Option A : réinstallation complète · run 7f3c done in 41s: 12 steps on 3 hosts`
  private var success: Line {
    var line = Line()
    line.append(ShownState.done.glyph)
    line.append(" " + (state.plan.title ?? state.plan.name), .strong)
    line.append(" · run \(run) done in \(length): " + Words.count(state.index.steps.count, "step"))
    let lost = state.namesLeftBehind
    let count = state.binding.hosts.count { host in
      !lost.contains(host.name)
        && (!state.formerMembers.contains(host.name) || state.binding.groups.values.joined().contains(host.name))
    }
    if count > 0 { line.append(" on " + Words.count(count, "host")) }
    if !lost.isEmpty { line.append("," + Words.without(lost), .attention) }
    return line
  }

  /// Whether there is a failure to report now. Tasks that failed under an earlier owner were reported then.
  private var hasFailedNow: Bool {
    let since = state.owner.since?.milliseconds ?? 0
    return state.steps.values.contains { $0.failure != nil }
      || state.tasks.values.contains {
        $0.hasFailed && ($0.endedAt?.milliseconds ?? since) >= since
      }
  }

  private var failures: [Line] {
    let lines = FailureText(
      state: state, commands: commands, tails: evidence.tails, undoTails: evidence.undoTails,
      written: evidence.written
    ).lines
    guard !lines.isEmpty else { return [] }
    return lines + excludedTasks + droppedOut + (others.map { [$0] } ?? [])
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
        let most = state.amount(state.index[id].mayFail, environment: loop.environment)
      else { return nil }
      let count = state.droppedOut(of: instance).count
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
  private var others: Line? {
    let failed = state.tasks.values.filter(\.hasFailed)
    let steps = Set(failed.map(\.id.instance))
    let siblings = state.tasks.values.filter {
      steps.contains($0.id.instance) && $0.undo == .none && $0.hasSucceeded
    }
    let good = Set(siblings.map(\.id.host)).subtracting(failed.map(\.id.host)).count
    var line = Line()
    if good > 0 {
      line.append(ShownState.done.glyph)
      line.append(good == 1 ? " the other host" : " the other \(good) hosts")
    }
    if !state.hasTouchedHosts {
      if good > 0 { line.append("; ") }
      line.append("nothing was changed" + (state.hostCount > 0 ? " on any host" : ""))
      if !state.plan.reports.isEmpty { line.append(", apart from the report") }
    }
    return line.spans.isEmpty ? nil : line
  }

  /// The open questions of a running run, with the commands that answer them.
  package var asked: [Line] { asked(state.questions) }

  func asked(_ ids: [TaskID]) -> [Line] {
    answeredTogether(ids).flatMap { ids in
      let step = state.commandName(of: TaskID(ids[0].step))
      return question(ids) + [
        CheckText.line(
          state.index.step(ids[0].step)?.askedValue == nil ? "yes" : "do",
          commands.reply(to: ids[0].step, in: state)),
        CheckText.line("no", commands.deny(run, step)),
      ]
    }
  }

  /// One answer counts for all hosts of a step, or of its batch.
  private func answeredTogether(_ ids: [TaskID]) -> [[TaskID]] {
    Dictionary(grouping: ids, by: \.instance).values
      .sorted { $0[0].description < $1[0].description }
  }

  /// One line per distinct text: a question may read differently for each host.
  private func question(_ ids: [TaskID]) -> [Line] {
    Dictionary(grouping: ids) { state.prompt($0) ?? "" }
      .sorted { $0.value[0].description < $1.value[0].description }
      .map { text, ids in
        var line = Line()
        line.append(ShownState.waiting.glyph)
        let all = state.inInventoryOrder(ids, by: \.host)
        line.append(" " + ids[0].step + state.place(all), .strong)
        line.append(": " + text)
        if let who = state.answerersText(ids[0].step) { line.append(" (\(who))") }
        return line
      }
  }

  private var waiting: [Line] {
    let ids = state.questions
    let asked = ids.first.flatMap { state.index.step($0.step)?.askedValue }
    let name =
      asked.map { " --answer \($0.name)=\($0.type.rawValue.uppercased())" } ?? ids.first.map {
        " --approve \($0.step)" + Commands.seen($0.step, in: state)
      } ?? ""
    return answeredTogether(ids).flatMap { ids in
      question(ids) + [
        CheckText.line("no", commands.deny(run, state.commandName(of: TaskID(ids[0].step))))
      ]
    }
      + last(
        asked == nil ? "paused for approval" : "paused for an answer",
        asked == nil ? ". To approve:  " : ". To answer:  ", commands.resume(state, name))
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
        continue
      }
      line.append(
        answers.isEmpty
          ? ": it completed, but its check could not be run"
          : ": it completed, but its check no longer passes")
      lines.append(line)
      for answer in answers
      where answer.stage == .check && answer.answer != .holds && answer.index < step.checks.count {
        lines += CheckText(state: state).lines(step.checks[answer.index], answer, of: task)
      }
    }
    return lines + last("stopped", ". After fixing it:  ", resume)
      + last(
        "can continue anyway with", ":  ", commands.resume(state, " --ignore-drift"),
        isTimed: false)
  }

  private func entry(_ host: Target) -> UnreachableText.Entry {
    var reason = "no response"
    if case .givenUp(let known, _)? = state.owner.connections[host] { reason = known }
    return UnreachableText.Entry(host: host, reason: reason, remedy: state.owner.remedy(for: host))
  }

  /// If a host has a remedy, as after a refused login, waiting will not help.
  private func goingOn(without hosts: [Target]) -> String {
    if hosts.contains(where: { state.owner.remedy(for: $0) != nil }) {
      return ". After fixing that:  "
    }
    return hosts.count == 1 ? ". Once it is reachable:  " : ". Once they are reachable:  "
  }

  /// Suggests a new run on the other hosts, for an operator who can't wait for an unreachable one. Not
  /// offered if this run's locks would block the new run, if that would repeat changes already begun, or if a
  /// step would be left without hosts.
  private func anew(without hosts: [Target]) -> [Line] {
    let others = state.binding.hosts.map(\.name).filter { !hosts.contains(.host($0)) }
    let groups = Set(state.index.steps.compactMap(\.group))
    guard !hosts.contains(.local), (1...20).contains(others.count), state.owner.only == nil,
      state.lockNames.isEmpty, state.cancelledBy == nil, !state.isRollingBack,
      !state.attempts.values.contains(where: {
        state.index.step($0.task.step)?.changesHost ?? true
      }),
      groups.allSatisfy({ state.members(of: $0, at: nil).contains(where: others.contains) }),
      !hosts.contains(where: { state.owner.remedy(for: $0) != nil })
    else { return [] }
    return Line("To start again without \(hosts.count == 1 ? "it" : "them"):  ").ending(
      with: commands.beginAnew(state, on: others))
  }

  /// How long it was driven: `2.0s`; of a run that was resumed or rolled back `8.6s (4.1s of it now)`.
  private var length: String {
    let end = state.endedAt ?? state.lastEventAt ?? now
    func since(_ start: Timestamp?, but idle: Int = 0) -> String {
      DurationText.of(max(0, end.milliseconds - (start ?? now).milliseconds - idle))
    }
    let whole = since(state.startedAt ?? state.owner.since, but: state.idle)
    return state.owner.epoch > 1 ? whole + " (\(since(state.owner.since)) this time)" : whole
  }

  /// `Run 7f3c stopped after 2s. When it is mended:  reprise resume 7f3c`; the command on a line of
  /// its own where a usual screen would break it.
  private func last(
    _ what: String, _ lead: String, _ command: String, isTimed: Bool = true
  ) -> [Line] {
    let line = Line("Run \(run) \(what)" + (isTimed ? " after \(length)" : "") + lead)
    return line.ending(with: command)
  }
}
