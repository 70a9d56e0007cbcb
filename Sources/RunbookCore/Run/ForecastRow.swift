/// What a run would do with one task: one row of `reprise plan`.
package struct ForecastRow: Hashable, Sendable {
  package var task: TaskID
  package var verdict: Prediction
  /// The answer of the deciding check, with secrets masked.
  package var found: ProbeAnswer?
  /// The change that a `write` or `upload` would make.
  package var change: FileChange?
  /// A failure here would not stop the run: the next alternative of a `first of` would be tried.
  package var isTakenOver = false
  /// The items of the enclosing `for` loops; `$NAME` for a list that is not known yet.
  package var items: [String] = []
  /// The empty list or optional group because of which the step is left out.
  package var emptySource: String?
  /// The outputs in a question whose values are known already.
  package var knownOutputs: [String: String] = [:]

  package init(
    task: TaskID, verdict: Prediction, found: ProbeAnswer? = nil, change: FileChange? = nil,
    isTakenOver: Bool = false, items: [String] = [], emptySource: String? = nil
  ) {
    self.task = task
    self.verdict = verdict
    self.found = found
    self.change = change
    self.isTakenOver = isTakenOver
    self.items = items
    self.emptySource = emptySource
  }

  package enum Prediction: Hashable, Sendable {
    case wouldRun
    /// A person would be asked.
    case wouldAsk
    /// `unless` number N holds now. If N is past the step's last `unless`, the file of its `write` or
    /// `upload` is already up to date.
    case satisfied(Int)
    /// The step is read-only, and all its checks hold now.
    case holds
    /// `when` is false.
    case leftOut
    /// The check does not hold now, or cannot tell: the run would stop here.
    case stops(ProbeStage, Int, Answer)
    /// The run would stop here because of a local problem, such as an unreadable file.
    case cannot(String)
    case unknown(Reason)
    /// The host was asked and gave no usable answer.
    case noAnswer(String)
  }

  /// Why something can't be known yet.
  package enum Reason: Hashable, Sendable {
    /// The given step runs first and may change what the task's guards test.
    case after(StepPath)
    /// The given step runs at the same time and may change what the task's guards test.
    case concurrent(StepPath)
    /// The result depends on which parallel branch finishes first.
    case timing
    /// The task reads an output that has no value until the given step has run.
    case output(String, StepPath)
    /// The run would stop earlier, at the given step.
    case blocked(StepPath)
    /// The task needs something that only the run can tell, once it gets there.
    case notReached
    /// The task runs only if the earlier alternatives fail.
    case alternative
    /// The file's content needs this secret, which can't be read on this machine.
    case secret(String)
  }
}
