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
    /// Those of them that could not be asked after the rollback.
    var unasked: Set<CheckAnswers.Question> = []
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

  let run: RoundRun
  let excuses: Excuses
  let index: PlanIndex
  /// The step after which the run is rolled back; nil for the whole run.
  private let last: Instance?
  private(set) var progression: Progression
  var outcome: Outcome = Outcome()
  private var current: Timeline.Period = Timeline.Period(work: [], changes: [])
  private(set) var hasUndoable: Bool = false
  private var hasKept: Bool = false
  /// The answers before the first action that is undone; and, in a mixed round, around the last step.
  private(set) var answers:
    (first: CheckAnswers, beforeLast: CheckAnswers?, afterUndo: CheckAnswers?) =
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

  func stays(_ work: Timeline.Work) -> Bool {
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
    let answers = await run.askChecks(as: self.answers.first)
    outcome.timeline.periods.append(
      Timeline.Period(work: [], changes: try await run.hosts.look(), isExcused: true))
    return answers
  }

  private func repeatLastAction() async throws(TrialError) {
    guard let last, index.step(last.path)?.rerunIfInterrupted == true else { return }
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
}
