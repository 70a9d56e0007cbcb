/// The streams of an action. The raw values are stored in the journal.
package enum OutputStream: String, Codable, Hashable, Sendable, CaseIterable {
  case output, error
}

/// What a probe found, as the supervisor logged it.
package struct ProbeAnswer: Codable, Hashable, Sendable {
  package var stage: ProbeStage
  package var index: Int
  /// With `says` and `not` already applied.
  package var answer: Answer
  /// Exit status of the code; above 128: ended by a signal.
  package var status: Int
  package var timedOut = false
  /// Its standard output, at most 64 KiB (an `output` needs all of it; longer is `truncated`).
  package var text: [UInt8] = []
  /// The host keeps this many bytes from the start of standard error.
  package static let mostErrorText = 4096
  /// The first 4 KiB of its standard error.
  package var errorText: [UInt8] = []
  package var isTruncated = false
  /// Milliseconds it took, where the host can tell.
  package var duration: Int?

  package init(
    stage: ProbeStage, index: Int, answer: Answer, status: Int, timedOut: Bool = false,
    text: [UInt8] = [], errorText: [UInt8] = [], isTruncated: Bool = false, duration: Int? = nil
  ) {
    self.stage = stage
    self.index = index
    self.answer = answer
    self.status = status
    self.timedOut = timedOut
    self.text = text
    self.errorText = errorText
    self.isTruncated = isTruncated
    self.duration = duration
  }
}

/// How an exchange ended, from the status record that the wrapper wrote.
package struct ExchangeEnd: Codable, Hashable, Sendable {
  package enum Verdict: Codable, Hashable, Sendable {
    /// Every item ran, and every check held.
    case complete
    /// `require` number N did not hold or could not tell: the action was not started.
    case requireFailed(Int)
    /// `unless` number N could not tell: the action was not started.
    case unlessCannotTell(Int)
    /// One `unless` held: the action was not needed.
    case satisfied
    /// The action ended with a status other than 0, or ran into its timeout.
    case actionFailed
    /// The action succeeded, but check number N did not hold on the first try.
    case checkFailed(Int)
    /// The code of output number N failed, or its value could not be kept, and why (a full disk).
    indirect case outputFailed(Int, reason: String? = nil)
    /// The action was not started, and why (no space for the claim, no interpreter, …).
    indirect case notStarted(String)
    /// Another process holds the claim. The engine must request the status, not start the action.
    case alreadyClaimed
    /// Set by the engine: the action succeeded, but the wrapper died before it had run all checks and
    /// outputs, or their answers were lost. They run in a separate exchange.
    case interrupted
  }
  package var verdict: Verdict
  /// Exit status of the action; nil where it did not run. Above 128: ended by a signal.
  package var status: Int?
  package var timedOut = false
  package var cancelled = false
  package var outputSize = 0
  package var errorSize = 0
  package var logSize = 0
  /// Whether the output is complete. The journal records this as `outputSkipped`.
  package var outputEnd = OutputEnd.whole
  /// A signal ended the action or a check, and the host's init system reported a shutdown.
  package var isShuttingDown: Bool = false
  /// The action exited with 0 after a cancel, which the host records as 143. The journal does not store this flag.
  package var hasCaughtCancel: Bool = false
  /// The engine could not fetch the file. The verdict is `notStarted`, since the host is unchanged.
  package var isFailedDownload: Bool = false
  /// A file action or an `apply` found nothing to do.
  package var isUnchanged: Bool = false
  /// Processes that a timeout or a cancel could not end, each like `4711 (sleep)`; at most `mostSurvivors`.
  package var survivors: [String] = []
  package static let mostSurvivors = 10

  package init(
    verdict: Verdict, status: Int? = nil, timedOut: Bool = false, cancelled: Bool = false,
    outputSize: Int = 0, errorSize: Int = 0, logSize: Int = 0,
    outputEnd: OutputEnd = OutputEnd.whole
  ) {
    self.verdict = verdict
    self.status = status
    self.timedOut = timedOut
    self.cancelled = cancelled
    self.outputSize = outputSize
    self.errorSize = errorSize
    self.logSize = logSize
    self.outputEnd = outputEnd
  }

  package enum OutputEnd: Codable, Hashable, Sendable {
    case whole
    /// A process that the action started is still writing. That does not count as the action's output.
    case stillWritten
    /// The host could not keep all of it: its disk was full.
    case cut
    /// The action removed the state directory, with all that it had printed.
    case removed
  }

  /// The action succeeded, but not all checks and outputs ran: the wrapper died, or `cancel` killed a probe.
  /// They run in a separate exchange; the action is never restarted.
  package var wasInterrupted: Bool {
    switch verdict {
    case .interrupted: true
    case .checkFailed, .outputFailed: cancelled
    case .complete, .requireFailed, .unlessCannotTell, .satisfied, .actionFailed, .notStarted,
      .alreadyClaimed:
      false
    }
  }
}

extension Value {
  /// Parses what the code of an `output … from` printed.
  package init(answer: ProbeAnswer, as type: ValueType) throws(OutputProblem) {
    if answer.isTruncated { throw .tooLong }
    try self.init(output: answer.text, as: type)
  }
}

extension Step {
  /// The answer without the text that `keep nothing` forbids to store or show.
  package func kept(of answer: ProbeAnswer) -> ProbeAnswer {
    guard keepsNothing ?? false, answer.survey == nil else { return answer }
    var answer = answer
    answer.errorText = []
    if answer.stage != .output { answer.text = [] }
    return answer
  }
}
