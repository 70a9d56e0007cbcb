import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookRehearsal

/// One run and its rollback, between two snapshots of the hosts.
actor Round {
  /// What a round has seen.
  struct Outcome: Sendable {
    var run: String = ""
    var timeline: Timeline = Timeline()
    var verdict: Timeline.Verdict = Timeline.Verdict()
    /// The checks that give another answer than before, each with its last answer.
    var checks: [CheckAnswers.Question: Bool] = [:]
    /// Those of them that an action which stays may have turned.
    var doubtfulChecks: [CheckAnswers.Question: Bool] = [:]
    var firstAnswers: CheckAnswers = CheckAnswers()
    /// The steps whose actions have run, and the number of actions.
    var done: [Instance] = []
    var actions: Int = 0
    var ran: Set<StepPath> = []
    /// An action that stays has followed one that is undone.
    var isMixed: Bool = false
    var hasCrossedPoint: Bool = false
    var repetition: Repetition?
    var stale: [Stale] = []
    var failure: RunFailure?
  }

  /// What a step's action did when it ran a second time.
  struct Repetition: Sendable {
    var step: StepPath
    var statuses: [Target: Int] = [:]
    var changes: [HostChange] = []
  }

  /// What is as before only when a `no rollback` step runs again, as after a reload.
  struct Stale: Sendable {
    var step: StepPath
    var changes: [HostChange]
    var checks: [CheckAnswers.Question]
  }

  private let run: RoundRun
  private let excuses: Excuses
  private let index: PlanIndex
  /// The step after which the run is rolled back; nil for the whole run.
  private let last: Instance?
  private var progression: Progression
  private var outcome: Outcome = Outcome()
  private var current: Timeline.Period = Timeline.Period(work: [], changes: [])
  private var hasUndoable: Bool = false
  private var hasKept: Bool = false
  /// The answers before the first action that is undone; and, in a mixed round, around the last step.
  private var answers: (first: CheckAnswers, beforeLast: CheckAnswers?, afterUndo: CheckAnswers?) =
    (.init(), nil, nil)
  /// The end of what each action has printed.
  private var printed: [AttemptKey: [UInt8]] = [:]
  private var problem: TrialError?

  init(_ run: RoundRun, _ excuses: Excuses, interruption: Progression.Interruption?) {
    (self.run, self.excuses, index) = (run, excuses, PlanIndex(run.hosts.plan))
    progression = Progression(index, interruption: interruption)
    last = if case .after(let step)? = interruption { step } else { nil }
  }

  /// - Parameters:
  ///   - isThrowaway: nobody needs the hosts afterwards, so the round may go past a point of no return.
  ///   - reported: the names of differences that are not worth waiting for again.
  func play(isThrowaway: Bool, reported: Set<String>) async throws(TrialError) -> Outcome {
    answers.first = await run.askChecks(isPatient: true)
    outcome.firstAnswers = answers.first
    _ = try await run.hosts.look()

    var (end, state) = try await drive(
      try await journaled { () throws(JournalError) in try await run.begin() })
    let id = state.runID
    outcome.run = id
    if last == nil, end == .journalFailed(TappedJournal.stop),
      let session = try await journaled({ () throws(JournalError) in try await run.resume(id) })
    {
      (end, state) = try await drive(session)
    }
    (outcome.done, outcome.actions, outcome.ran) = (
      progression.done, progression.actions, progression.ran
    )
    outcome.hasCrossedPoint = !state.barrier().isEmpty
    guard end == .ended(.succeeded) || end == .journalFailed(TappedJournal.stop) else {
      outcome.failure = RunFailure(end, state, isRollback: false, printed: printed)
      return outcome
    }
    if outcome.hasCrossedPoint, !isThrowaway { return outcome }
    try await repeatLastAction()

    progression.interruption = nil
    if let session = try await journaled({ () throws(JournalError) in try await run.rollBack(id) })
    {
      (end, state) = try await drive(session)
    }
    let isHalted =
      outcome.hasCrossedPoint
      && !state.tasks.values.contains { $0.isUndoneBadly || $0.doubt != nil }
    guard end == .ended(.rolledBack) || isHalted else {
      outcome.failure = RunFailure(end, state, isRollback: true, printed: printed)
      return outcome
    }
    try await judge(state, reported: reported)
    if isThrowaway, last == nil, outcome.isMixed, !outcome.hasCrossedPoint { try await findStale() }
    return outcome
  }

  private func journaled<Value>(_ work: () async throws(JournalError) -> Value)
    async throws(TrialError) -> Value
  {
    do throws(JournalError) { return try await work() } catch { throw .command(.journal(error)) }
  }

  private func drive(_ session: RunSession) async throws(TrialError) -> (
    end: DriveEnd, state: RunState
  ) {
    let result = await run.drive(
      session, commits: { await self.take($0) }, reports: { await self.beginReport() })
    if let problem { throw problem }
    try await turn(to: progression.running)
    return result
  }

  // MARK: - Snapshots

  private func take(_ entries: [JournalEntry]) async -> Int? {
    for entry in entries {
      guard case .outputReceived(let key, _, _, _, _) = entry.fact.event else { continue }
      printed[key] = Array((printed[key, default: []] + entry.output).suffix(4096))
    }
    let events = entries.map(\.fact.event)
    let count = progression.take(events)
    let starts = events.prefix(count ?? .max).contains {
      if case .attemptStarted = $0 { true } else { false }
    }
    guard starts, progression.running != current.work else { return count }
    do {
      try await turn(to: progression.running)
      return count
    } catch {
      problem = error
      return 0
    }
  }

  private func beginReport() async {
    do { try await turn(to: progression.running) } catch { problem = error }
    current.isExcused = true
  }

  private func stays(_ work: Timeline.Work) -> Bool {
    !work.isRollback && index.step(work.task.step)?.canBeUndone != true
  }

  /// Ends the current period with a snapshot, and begins one in which this work runs.
  private func turn(to work: Set<Timeline.Work>) async throws(TrialError) {
    let ended = current.work.subtracting(work)
    current.changes =
      ended.contains(where: stays)
      ? try await run.hosts.lookUntilQuiet(for: .milliseconds(400), excuses)
      : try await run.hosts.look()
    outcome.timeline.periods.append(current)

    let begun = work.subtracting(current.work).filter { !$0.isRollback }
    if progression.hasCrossedPoint, !outcome.hasCrossedPoint {
      (outcome.hasCrossedPoint, hasKept, outcome.isMixed) = (true, true, hasUndoable)
    }
    if begun.contains(where: { !stays($0) }) {
      if hasKept, !hasUndoable { answers.first = try await askMidway() }
      if outcome.isMixed, begun.contains(where: { $0.task.instance == last }) {
        answers.beforeLast = try await askMidway()
      }
      hasUndoable = true
    }
    if answers.beforeLast != nil,
      ended.contains(where: { $0.isRollback && $0.task.instance == last })
    {
      answers.afterUndo = try await askMidway()
    }
    if begun.contains(where: stays) { (hasKept, outcome.isMixed) = (true, hasUndoable) }
    current = Timeline.Period(work: work, changes: [])
  }

  private func askMidway() async throws(TrialError) -> CheckAnswers {
    let answers = await run.askChecks()
    outcome.timeline.periods.append(
      Timeline.Period(work: [], changes: try await run.hosts.look(), isExcused: true))
    return answers
  }

  private func repeatLastAction() async throws(TrialError) {
    guard let last, index.step(last.path)?.claimToRepeat != nil else { return }
    let attempts = progression.attempts.filter { $0.key.instance == last }
    var repetition = Repetition(step: last.path)
    for (task, key) in attempts {
      repetition.statuses[task.target] = try await run.repeatAction(key, seconds: 600)
    }
    // A service that was restarted again may need a moment to be as it was.
    let changes = try await run.hosts.lookUntilQuiet(for: .milliseconds(400), excuses)
    repetition.changes = Timeline(periods: [.init(work: [], changes: changes)])
      .verdict(excuses) { _ in false }.leftovers.map(\.change)
    outcome.repetition = repetition
    let work = attempts.keys.map { Timeline.Work(task: $0, isRollback: false) }
    outcome.timeline.periods.append(Timeline.Period(work: Set(work), changes: changes))
  }

  // MARK: - What is left

  /// Compares until nothing differs, or for some seconds: a rollback may end before its service has followed it.
  private func judge(_ state: RunState, reported: Set<String>) async throws(TrialError) {
    let start = ContinuousClock.now
    let hasCrossedPoint = outcome.hasCrossedPoint
    var isFirst = true
    while true {
      outcome.verdict = outcome.timeline.verdict(excuses) {
        isSetAside($0, by: state.runID)
      } stays: { task in
        stays(.init(task: task, isRollback: false))
          || hasCrossedPoint && state.tasks[task]?.undo == TaskState.RollbackProgress.none
      }
      if hasUndoable, isFirst || !outcome.checks.isEmpty {
        judge(await run.askChecks())
      }
      let changes = outcome.verdict.leftovers.map(\.change).filter {
        !reported.contains($0.item.name)
      }
      let checks = outcome.checks.filter { !reported.contains($0.key.name) }
      let isDown =
        changes.contains { $0.item.isActivity && $0.after == nil } || checks.values.contains(false)
      if changes.isEmpty && checks.isEmpty
        || ContinuousClock.now - start > .seconds(isDown ? 10 : 2)
      {
        return
      }
      try? await Task.sleep(for: .milliseconds(500))
      // What the checks have written is no work of the runbook.
      let known = Set(outcome.verdict.leftovers.map(\.change.item))
      let late = try await run.hosts.look().filter { known.contains($0.item) }
      outcome.timeline.periods.append(Timeline.Period(work: [], changes: late))
      isFirst = false
    }
  }

  /// What is named after the run, and the directory of a `stash`.
  private func isSetAside(_ leftover: Timeline.Leftover, by run: String) -> Bool {
    if case .stash? = leftover.step.flatMap(index.step)?.action {
      return leftover.change.after?.isDirectory == true
    }
    return leftover.isByRollback && leftover.change.item.name.contains(run)
  }

  /// Repeats each `no rollback` action that has left no data. If that restores something, it had put an earlier change
  /// into effect, which is still there.
  private func findStale() async throws(TrialError) {
    let firsts = Dictionary(outcome.timeline.periods.flatMap(\.changes).map { ($0.item, $0) }) {
      first, _ in first
    }
    var turned = Array(outcome.doubtfulChecks.keys)
    for path in outcome.done.map(\.path).withoutRepeats {
      let kept = outcome.verdict.kept.filter { $0.value == path }.keys
      guard let step = index.step(path), case (.run?, .refused) = (step.action, step.rollback),
        kept.allSatisfy({
          $0.isActivity || $0.name.hasSuffix(":settings") || $0.name.hasPrefix("/run/")
        }),
        !kept.isEmpty || !turned.isEmpty
      else { continue }
      // It may wait for a change that is gone now.
      for (task, key) in progression.attempts where task.step == path {
        _ = try await run.repeatAction(key, seconds: 20)
      }
      let restored = try await run.hosts.lookUntilQuiet(for: .seconds(1), excuses).filter {
        kept.contains($0.item) && $0.after == firsts[$0.item]?.before
      }
      let now = await run.askChecks()
      let checks = turned.filter { now.holds[$0] == answers.first.holds[$0] }
      turned.removeAll(where: checks.contains)
      if restored.isEmpty, checks.isEmpty { continue }
      let changes = restored.map { HostChange(item: $0.item, before: $0.after, after: $0.before) }
      outcome.stale.append(
        Stale(step: path, changes: changes.sorted { $0.item < $1.item }, checks: checks))
    }
  }

  /// In a mixed round, only the last step's own checks can be blamed: those that its action and rollback left turned.
  private func judge(_ now: CheckAnswers) {
    let changed = now.changes(since: answers.first).filter {
      excuses.reason(for: $0.key.name) == nil && !$0.key.readsLog
    }
    let own = answers.beforeLast.flatMap { answers.afterUndo?.changes(since: $0) } ?? [:]
    outcome.checks = changed.filter {
      !outcome.isMixed || $0.key.task.instance == last && own[$0.key] == $0.value
    }
    outcome.doubtfulChecks = changed.filter { outcome.checks[$0.key] == nil }
  }
}

extension CheckAnswers.Question {
  /// As `--ignore` takes it.
  var name: String { "check:" + task.step }

  /// No rollback takes back a line of a log.
  fileprivate var readsLog: Bool {
    guard case .code(let code, _) = check.subject else { return false }
    return code.text.contains("/var/log/") || code.text.contains("journalctl")
  }
}
