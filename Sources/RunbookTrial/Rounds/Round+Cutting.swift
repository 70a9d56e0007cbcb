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
      let failed: [TaskID] = state.tasks.values.filter { $0.isUndoneBadly && $0.id.step == cut.step }
        .map(\.id).filter(state.skippableRollbacks.contains)
      if !failed.isEmpty {
        outcome.aftermath.rollbackFailure = RunFailure(end, state, isRollback: true, printed: printed)
        options.skippedRollbacks = failed.map { TaskName($0.description) }
      } else if !asked.isEmpty {
        outcome.aftermath.neededOperator = true
        options.rerun = asked.map { TaskName($0.description) }
      } else {
        break
      }
      guard let session = try await resume(state.runID, options) else { break }
      (end, state) = try await drive(session)
    }
    return (end, state)
  }
}
