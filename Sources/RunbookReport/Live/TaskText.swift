import RunbookCore

/// A task's progress, in a few words.
package struct TaskText {
  let state: RunState
  let liveProgress: LiveProgress
  let now: Timestamp
  let words: ReportWords

  package init(
    state: RunState, liveProgress: LiveProgress, now: Timestamp, words: ReportWords = .init(.en)
  ) {
    self.state = state
    self.liveProgress = liveProgress
    self.now = now
    self.words = words
  }

  /// Beside the name of a step that has one task: `12s of ~40s`, `by root@install-01`.
  func progress(of task: TaskState, _ step: Step) -> String {
    if let by = task.rollbackSkippedBy { return "not undone: skipped by " + by }
    switch state.shown(task) {
    case .running:
      let elapsed = DurationText.elapsed(state.length(of: task, now: now) ?? 0)
      guard let expected = liveProgress.expected[step.path], expected >= 2000 else {
        return elapsed
      }
      return elapsed + " of ~" + DurationText.elapsed(expected)
    case .leftOut where step.rollbackBlock != nil: return "runs only in a rollback"
    case .done:
      if let by = task.confirmedBy { return "by " + by }
      return state.length(of: task, now: now).map(DurationText.of) ?? ""
    case .failed: return state.length(of: task, now: now).map(DurationText.of) ?? ""
    case .satisfied: return state.isUnchanged(task) ? "unchanged" : "already satisfied"
    case .inDoubt:
      return [.edited, .valueLost, .actionUnfinished, .undrainsLostHost].first { $0 == task.doubt }.map(words.doubt) ?? "unknown whether it completed"
    case .unwatched: return "started; no process is monitoring it"
    case .abandoned: return "abandoned"
    case .waiting, .rolledBack, .leftOut, .toCome: return ""
    }
  }

  /// For the first of the tasks that waits for an inconclusive check.
  package func remedies(for tasks: [TaskState]) -> [String] {
    tasks.lazy.filter { state.shown($0) == .running }.compactMap { WaitingCheck($0, in: state)?.remedies(in: state, words).unlessEmpty }.first ?? []
  }

  /// On a line of its own under the step, while it runs.
  package func detail(of task: TaskState, _ step: Step) -> String? {
    guard state.shown(task) == .running else { return nil }
    if state.isCutOff(task) { return words("no connection", "pas de connexion") }
    if let waiting = WaitingCheck(task, in: state) { return self.waiting(waiting) }
    switch task.phase {
    case .polling(let since, let polling): return asking(task, step, since: since, polling)
    case .pausing(let until, _):
      let wait = DurationText.elapsed(until.milliseconds - now.milliseconds + 999)
      return words(
        "attempt \(task.tries) failed; retrying in \(wait)",
        "tentative \(task.tries) échouée ; la suivante dans \(wait)")
    case .toCome, .inFlight, .inDoubt, .ended:
      if let line = liveProgress.lastLines[task.id] { return line }
      let number = task.attemptsInSeries
      return number > 1 ? words("attempt \(number)", "tentative \(number)") : nil
    }
  }

  private func waiting(_ one: WaitingCheck) -> String {
    let tries = one.isRollback ? 0 : one.task.pollCount
    guard one.isInconclusive else { return waiting(for: one.check, got: one.found, polls: tries, until: one.deadline) }
    let status = one.answer.timedOut ? words("timed out", "délai dépassé") : words(FailureWords.statusText(one.answer.status), "code \(one.answer.status)")
    let left = DurationText.elapsed(max(0, one.deadline.milliseconds - now.milliseconds) + 999)
    // The check's code comes last, where a narrow screen cuts the line.
    return words("inconclusive, \(left) left: ", "non concluant, encore \(left) : ") + status + (one.found.map { ", " + $0 } ?? "")
      + "; " + words("waiting for ", "attend ") + one.check.text
  }

  private func asking(
    _ task: TaskState, _ step: Step, since: Timestamp, _ polling: TaskState.Polling
  ) -> String {
    if let (check, until) = state.holding(task).max(by: { $0.until < $1.until }) {
      let left = DurationText.elapsed(until.milliseconds - now.milliseconds + 999)
      return words(
        "passing: \(check.text), must keep passing for \(left) more",
        "tient : \(check.text), et doit tenir encore \(left)")
    }
    var position = 0
    if case .afterAction(let check) = polling { position = check }
    if case .checkFailed(let check)? = task.lastPoll?.verdict { position = check }
    guard position < step.checks.count else {
      return words("running checks", "fait ses vérifications")
    }
    let check = step.checks[position]
    let within = state.amount(check.within, environment: step.environment) ?? 0
    let answer = task.lastAnswers.last { $0.stage == .check && $0.index == position }
    return waiting(for: check, got: answer.map { Printable.firstLine($0.text).text }, polls: task.pollCount, until: since + within)
  }

  /// `waiting for findmnt … says "xfs" (got "ext4"; try 3; 9s left)`
  private func waiting(for check: Check, got said: String?, polls: Int, until deadline: Timestamp) -> String {
    let left = deadline.milliseconds - now.milliseconds
    var notes: [String] = []
    if let said, !said.isEmpty {
      notes.append(words("got \"\(said)\"", "reçu « \(said) »"))
    }
    if polls > 0 {
      notes.append(words("try \(polls + 1)", "essai \(polls + 1)"))
    }
    if left > 0 {
      let left = DurationText.elapsed(left + 999)
      notes.append(words("\(left) left", "encore \(left)"))
    }
    return words("waiting for ", "attend ") + check.text
      + (notes.isEmpty ? "" : " (\(notes.joined(separator: "; ")))")
  }
}

/// The hosts that are not connected, grouped by reason.
struct ConnectionLines {
  private(set) var lines: [Line] = []

  init(_ state: RunState, _ liveProgress: LiveProgress, now: Timestamp) {
    var fresh: [String] = []
    var failing: [String: [(host: String, known: LiveProgress.Connecting)]] = [:]
    let silent = state.owner.awaited.mapValues {
      LiveProgress.Connecting(since: $0.since, tries: 0, reason: $0.reason, until: $0.until)
    }
    for (host, connecting) in liveProgress.connecting.merging(silent, uniquingKeysWith: { $0.reason == nil ? $1 : $0 }) {
      let name = Words.host(host)
      if let reason = connecting.reason {
        failing[state.withoutPlace(reason, of: host), default: []].append((name, connecting))
      } else if now.milliseconds - connecting.since.milliseconds >= 300 {
        fresh.append(name)
      }
    }
    if !fresh.isEmpty {
      lines.append(Line("connecting to " + Words.list(fresh.sorted()), .quiet))
    }
    for (reason, hosts) in failing.sorted(by: { $0.key < $1.key }) {
      let names = Words.list(hosts.map(\.host).sorted(), most: 4)
      func left(_ time: Timestamp?) -> String? {
        guard let time, time > now else { return nil }
        return DurationText.elapsed(time.milliseconds - now.milliseconds + 999)
      }
      // The countdowns come first, so that a narrow screen cuts only the reason.
      var line = Line("no connection to \(names): ", .attention)
      line.append(
        left(hosts.compactMap(\.known.nextTry).min()).map { "retrying in " + $0 } ?? "trying",
        .quiet)
      if let left = left(hosts.compactMap(\.known.until).min()) {
        line.append(", giving up in " + left, .quiet)
      }
      line.append("; " + reason)
      lines.append(line)
    }
  }
}
