import RunbookCore

/// When the run was at work after a task had changed its files. A host compares the times of files with these
/// periods, to tell the run's own changes from those that a rollback has to ask about.
struct LaterWork {
  private typealias Period = ClosedRange<Timestamp>

  private let id: TaskID
  private let state: RunState
  private let now: Timestamp
  /// Nil if the task's last attempt has not ended.
  private let end: Timestamp?
  private let isStash: Bool

  private static let mostPeriods: Int = 100

  init(after id: TaskID, in state: RunState, now: Timestamp) {
    self.id = id
    self.state = state
    self.now = now
    end = state.tasks[id].flatMap(state.lastForwardAttempt)?.period?.upperBound
    isStash = state.index.step(id.step)?.action?.rollback?.ownChanges == .whileRunIsActive
  }

  /// As `reprise_is_of_run` reads them.
  var variables: [String: String] {
    let (own, staying) = isStash ? (activePeriods, stayingAttempts) : workOnWrittenFile
    return [
      "reprise_idle": own.map { ago($0.lowerBound) + ":" + ago($0.upperBound) }.joined(
        separator: " "),
      "reprise_staying": periods(of: staying).joined(separator: " "),
    ]
  }

  private func ago(_ time: Timestamp) -> String { String(now.milliseconds - time.milliseconds) }

  /// The later actions with `no rollback` on the task's host, oldest first, unless the file's history has them.
  private var stayingAttempts: [AttemptState] {
    let paths = Set(
      state.index.steps.filter { $0.reasonForNoRollback != nil }
        .map(\.path))
    // A temporary stash clears the place for such work, and says that the old files come back.
    let isMeantForThem = isStash && state.index.step(id.step)?.isUndoneAtEnd == true
    guard let end, !paths.isEmpty, !isMeantForThem else { return [] }
    return attempts {
      paths.contains($0.id.step) && $0.isTouched && state.site(of: $0.id) == id.target
        && !sharesHistory($0.id)
    }
    .filter {
      $0.attempt.purpose == .forward && ($0.end == nil || $0.end?.status != nil)
        && self.end(of: $0) > end
    }
    .sorted { $0.startedAt < $1.startedAt }
  }

  /// By the host's clock where it was read. If there are too many, the oldest become one.
  private func periods(of staying: [AttemptState]) -> [String] {
    let kept = staying.suffix(Self.mostPeriods)
    let onHost = isStash && !kept.isEmpty ? attempts { state.site(of: $0.id) == id.target } : []
    return kept.map { attempt in
      let first = attempt.id == kept.first?.id ? staying[0] : attempt
      let from =
        ClockProbe.start(of: first).map { "@\($0 + 1)" } ?? ago(first.startedAt)
      let end = end(of: attempt)
      let next = onHost.filter { $0.id != attempt.id && (end...end + 1000).contains($0.startedAt) }
        .compactMap(ClockProbe.start).min()
      return from + ":" + (next.map { "@\($0)" } ?? ago(end))
    }
  }

  /// An attempt in doubt has no end of its own.
  private func end(of attempt: AttemptState) -> Timestamp {
    attempt.endedAt ?? state.tasks[attempt.task]?.endedAt ?? now
  }

  /// For a `stash`: whenever the run was active, on any host.
  private var activePeriods: [Period] {
    guard let end else { return applyingAttempts.compactMap(\.period) }
    let ends = state.tasks.values.filter { $0.id.step == id.step }.compactMap(\.endedAt)
    var periods = state.workPeriods.filter { $0.upperBound > ends.max() ?? end }.suffix(
      Self.mostPeriods)
    // If the rollback directly follows a period of work, extend that period: a service started in it may
    // keep writing until its own step is undone.
    if let last = periods.last, last == state.workPeriods.last, last.lowerBound < last.upperBound {
      periods.removeLast()
      periods.append(last.lowerBound...max(last.upperBound, now + 3_600_000))
    }
    return Array(periods)
  }

  /// A file has only the time of its last change. So once a step with `no rollback` has begun, any action may hide what
  /// that step wrote, until the comparison at the start of a rollback has found that it wrote nothing.
  private var workOnWrittenFile: (own: [Period], staying: [AttemptState]) {
    let covered = coveredAttempts
    var staying = stayingAttempts
    if state.tasks[id]?.isCompared == true,
      let undoing = covered.filter({ $0.attempt.purpose == .rollback }).map(\.startedAt).min()
    {
      staying.removeAll { end(of: $0) <= undoing }
    }
    let trusted = covered.filter { attempt in
      staying.first.map { end(of: attempt) <= $0.startedAt } ?? true
    }
    return (trusted.compactMap(\.period), staying)
  }

  /// The task's `apply`, and the later steps that are undone with it.
  private var coveredAttempts: [AttemptState] {
    guard let end else { return applyingAttempts }
    let later = attempts {
      $0.id != id && $0.isTouched && (state.site(of: $0.id) == id.target || $0.id.host == nil)
        && isCovered($0.id)
    }.filter { $0.endedAt ?? end > end }
    return applyingAttempts
      + later.sorted { self.end(of: $0) > self.end(of: $1) }.prefix(Self.mostPeriods)
  }

  /// An `apply` may make a service rewrite its file.
  private var applyingAttempts: [AttemptState] {
    let tasks = state.applies(after: id) + (state.index.step(id.step)?.apply == nil ? [] : [id])
    return tasks.flatMap { state.tasks[$0]?.attempts ?? [] }.compactMap { state.attempts[$0] }
      .filter { $0.end?.status != nil }.suffix(20)
  }

  /// Whether what the other task did to the task's files may be undone with them, although the host has no record of it.
  private func isCovered(_ other: TaskID) -> Bool {
    guard let step = state.index.step(other.step) else { return false }
    return step.reasonForNoRollback == nil && !sharesHistory(other)
      && (step.isUndoneAtEnd == true || state.isUndone(other))
  }

  /// Whether the host has recorded all that the other task wrote, where this task's user can read it.
  private func sharesHistory(_ other: TaskID) -> Bool {
    guard let step = state.index.step(other.step), step.action?.file != nil, step.apply == nil
    else { return false }
    return state.index.step(id.step)?.action?.file != nil && id.host == other.host
      && state.user(of: id) == state.user(of: other)
  }

  private func attempts(ofTasks isWanted: (TaskState) -> Bool) -> [AttemptState] {
    state.tasks(where: isWanted).flatMap(\.attempts).compactMap { state.attempts[$0] }
  }
}

extension AttemptState {
  fileprivate var period: ClosedRange<Timestamp>? { endedAt.map { startedAt...max(startedAt, $0) } }
}
