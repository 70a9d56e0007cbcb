import RunbookCore

/// What a host's supervisor tells the engine.
package enum HostReport: Hashable, Sendable {
  /// An exchange ended on this link: its status, and whether there is anything to read with `requestStatus`.
  case ended(key: String, ExchangeEnd, hasOutput: Bool, hasLog: Bool)
  case status(StatusReport)
  case pong(Int)
  /// A frame was refused and nothing was done: a newer owner exists.
  case stale(knownEpoch: Int)
  /// The frame could not be carried out: the state directory is gone, no space, no fork.
  case notStarted(key: String, String)
  case lost(TransportError)

  /// The key of the exchange that the report is about.
  var key: String? {
    switch self {
    case .ended(let key, _, _, _), .notStarted(let key, _): key
    case .status(let statusReport): statusReport.key
    case .pong, .stale, .lost: nil
    }
  }
}

/// The answer to `requestStatus`.
package struct StatusReport: Hashable, Sendable {
  package enum Claim: String, Hashable, Sendable {
    case absent, present
    /// Created, but its content is not complete.
    case torn
  }
  package var key: String
  /// Read anew for each report, so that a reboot between two reports is never missed.
  package var bootID: String
  package var claim: Claim
  /// The complete status record of the whole exchange, where the wrapper wrote it.
  package var end: ExchangeEnd?
  /// The action's exit status: the wrapper writes it down (in the status file, in place) as soon
  /// as the action has ended, before it asks checks and outputs, so that it is known even when
  /// the exchange never comes to its end.
  package var actionStatus: Int?
  /// The wrapper that does the exchange is alive.
  package var wrapperIsAlive = false
  /// Some member of the action's group is alive; nil when not asked.
  package var actionIsAlive: Bool?
  /// Present sizes; the final ones where `end` is set.
  package var outputSize = 0
  package var errorSize = 0
  package var logSize = 0
  package var output: [UInt8] = []
  package var error: [UInt8] = []
  /// How many bytes from the requested offset on the host has freed, under a lower limit than the present one.
  package var holes: [OutputStream: Int] = [:]
  /// The complete records of the log.
  package var answers: [ProbeAnswer] = []
  /// The log offset after each answer. It is journaled with the answer, so a resume reads on from there.
  package var answerEnds: [Int] = []
  /// How far the log was read, including a torn record at its end.
  package var logOffset = 0

  package init(
    key: String, bootID: String, claim: Claim, end: ExchangeEnd? = nil, actionStatus: Int? = nil,
    wrapperIsAlive: Bool = false, actionIsAlive: Bool? = nil, outputSize: Int = 0,
    errorSize: Int = 0, logSize: Int = 0, output: [UInt8] = [], error: [UInt8] = [],
    answers: [ProbeAnswer] = [], answerEnds: [Int] = [], logOffset: Int = 0
  ) {
    self.key = key
    self.bootID = bootID
    self.claim = claim
    self.end = end
    self.actionStatus = actionStatus
    self.wrapperIsAlive = wrapperIsAlive
    self.actionIsAlive = actionIsAlive
    self.outputSize = outputSize
    self.errorSize = errorSize
    self.logSize = logSize
    self.output = output
    self.error = error
    self.answers = answers
    self.answerEnds = answerEnds
    self.logOffset = logOffset
  }
}
