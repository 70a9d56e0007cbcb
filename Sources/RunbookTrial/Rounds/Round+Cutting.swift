import RunbookApp
import RunbookCore
import RunbookEngine

/// A round in which an action fails at a `Cut`. It goes on as an operator would.
extension Round {
  /// What has followed a cut.
  struct Aftermath: Sendable {
    /// False if the code has passed the cut by, as in a branch that it did not take.
    var hasFailed: Bool = false
    /// The engine would have asked before it ran the rollback.
    var neededOperator: Bool = false
    /// The step's rollback has failed, and was skipped.
    var rollbackFailure: RunFailure?
    /// Its rollback needs a value that the failed action has not given.
    var isLeftToOperator: Bool = false
    var resumeFailure: RunFailure?
    /// What the cut action had changed, before any rollback.
    var touched: Set<HostItem> = []
  }

  /// Each host and item of a loop is cut once.
  private static let mostResumes: Int = 32

  /// Nil if the run has failed for another reason than the cut.
  func follow(_ cut: Cut, resumes: Bool, from first: (end: DriveEnd, state: RunState))
    async throws(TrialError) -> (end: DriveEnd, state: RunState)?
  {
    var (end, state) = first
    func isCut(_ state: RunState) -> Bool {
      state.tasks.values.contains { task in
        task.id.step == cut.step && task.hasFailed
          && task.attempts.last.flatMap { state.attempts[$0]?.end?.status } == Cut.status
      }
    }
    outcome.aftermath.hasFailed = state.attempts.values.contains { $0.end?.status == Cut.status }
    guard outcome.aftermath.hasFailed else { return end == .ended(.succeeded) ? first : nil }
    outcome.aftermath.touched = Set(outcome.timeline.results(of: cut.step).keys)
    guard resumes else { return first }
    for _ in 0..<Self.mostResumes where end == .ended(.failed) && isCut(state) {
      guard let session = try await resume(state.runID, ResumeOptions()) else { break }
      (end, state) = try await drive(session)
    }
    // A runbook that rolls itself back after a failure leaves nothing to resume.
    if end != .ended(.succeeded), state.rollbacks.isEmpty, !state.isRollingBack {
      outcome.aftermath.resumeFailure = RunFailure(end, state, isRollback: false, printed: printed)
    }
    if end == .ended(.succeeded) { outcome.results = outcome.timeline.results(of: cut.step) }
    return (end, state)
  }

  /// Runs the cut step's rollback if the engine asks, and skips it if it fails. The comparison then shows what that has cost.
  func insist(on cut: Cut, from first: (end: DriveEnd, state: RunState)) async throws(TrialError)
    -> (end: DriveEnd, state: RunState)
  {
    var (end, state) = first
    for _ in 0..<Self.mostResumes {
      var options: ResumeOptions = ResumeOptions()
      let asked: [TaskID] = state.doubts.filter { $0.doubt == .actionUnfinished }.map(\.task)
      let failed: [TaskID] = state.tasks.values.filter {
        $0.isUndoneBadly && $0.id.step == cut.step
      }
      .map(\.id).filter(state.skippableRollbacks.contains)
      if !failed.isEmpty {
        outcome.aftermath.rollbackFailure = RunFailure(
          end, state, isRollback: true, printed: printed)
        options.skippedRollbacks = failed.map { TaskName($0.description) }
      } else if !asked.isEmpty {
        outcome.aftermath.neededOperator = true
        options.rerun = asked.map { TaskName($0.description) }
      } else {
        outcome.aftermath.isLeftToOperator =
          !state.doubts.isEmpty && state.doubts.allSatisfy { $0.task.step == cut.step }
        break
      }
      guard let session = try await resume(state.runID, options) else { break }
      (end, state) = try await drive(session)
    }
    return (end, state)
  }
}

extension Round.Outcome {
  /// What the resumed action of this round has left otherwise than all of the `uncut` rounds. Where those disagree, as on a file
  /// with a timestamp, only the number of lines counts. What none of them has made is left to the judgement of the rollback.
  func differences(from uncut: [Round.Outcome], after cut: Cut, _ excuses: Excuses) -> [HostChange]
  {
    guard let results, let usual = uncut.first else { return [] }
    let expected: [[HostItem: ItemState?]] = uncut.map { $0.timeline.results(of: cut.step) }
    let original: [HostItem: ItemState?] = Dictionary(
      usual.timeline.periods.flatMap(\.changes).filter { expected[0][$0.item] != nil }.map {
        ($0.item, $0.before)
      }
    ) { first, _ in first }
    return expected[0].compactMap { item, wanted -> HostChange? in
      let others: [ItemState?] = expected.compactMap { $0[item] }
      let found: ItemState? = results[item] ?? original[item] ?? nil
      let change: HostChange = HostChange(item: item, before: wanted, after: found)
      guard others.count == expected.count, found != wanted,
        !item.name.contains(/^\/var\/log\/|\.log$/),
        excuses.reason(for: item.name) == nil, !usual.verdict.noise.contains(item)
      else { return nil }
      if others.allSatisfy({ $0 == wanted }) { return change }
      let counts: Set<Int?> = Set(others.map { $0?.text?.count })
      return counts.count == 1 && !counts.contains(found?.text?.count) ? change : nil
    }.sorted { $0.item < $1.item }
  }
}
