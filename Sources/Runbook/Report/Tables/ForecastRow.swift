/// What a run would do with a task.
package struct ForecastRow: Hashable, Sendable {
  package enum Verdict: Hashable, Sendable {
    case wouldRun, wouldAsk, holds, leftOut
    /// `unless` number N holds now. An index past the last `unless` means that the step's file is up to date.
    case satisfied(Int)
    case stops(ProbeStage, Int, Answer)
    /// This machine can't do its part, and why.
    case cannot(String)
    /// It can't be known, and why.
    case unknown(String)
    case noAnswer(String)
  }
  package var task: TaskID
  package var verdict: Verdict
  /// The answer that decided the verdict.
  package var found: ProbeAnswer?
  /// What it would change in its file.
  package var change: FileChange?
  /// A failure here would not stop the run: the next alternative would be tried.
  package var isTakenOver: Bool

  package init(
    task: TaskID, verdict: Verdict, found: ProbeAnswer?, change: FileChange? = nil,
    isTakenOver: Bool = false
  ) {
    self.change = change
    self.task = task
    self.verdict = verdict
    self.found = found
    self.isTakenOver = isTakenOver
  }
}
