/// What a run would do if it began now, as far as that can be known without changing anything.
package struct Forecast: Sendable {
  package struct Item: Hashable, Sendable {
    package var task: TaskID
    package var verdict: Verdict
    /// The answer of the deciding check, with secrets masked.
    package var found: ProbeAnswer?
    /// The change that a `write` or `upload` would make.
    package var change: FileChange?
    /// A failure here would not stop the run: the next alternative of a `first of` would be tried.
    package var isTakenOver = false
  }

  package enum Verdict: Hashable, Sendable {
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
    /// The task reads an output that has no value until the given step has run.
    case output(String, StepPath)
    /// The run would stop earlier, at the given step.
    case blocked(StepPath)
    /// The task runs only if the earlier alternatives fail.
    case alternative
    /// The file's content needs this secret, which can't be read on this machine.
    case secret(String)
  }

  package var items: [Item] = []
  /// Hosts that could not be asked, and why.
  package var unreachable: [String?: TransportError] = [:]

  /// The first step at which the run would stop.
  package var stop: StepPath? {
    items.first { item in
      switch item.verdict {
      case .stops, .cannot: return !item.isTakenOver
      case .wouldRun, .wouldAsk, .satisfied, .holds, .leftOut, .unknown, .noAnswer: return false
      }
    }?.task.step
  }

  package init() {}
}
