import RunbookCore

/// What the engine tells a host's supervisor. Each frame asserts the epoch of its link.
package enum HostFrame: Hashable, Sendable {
  /// One attempt: guards, action, checks and outputs in one trip.
  case exchange(Exchange)
  /// Asks for the state of an attempt and for what it wrote since the given offsets.
  case requestStatus(StatusRequest)
  /// Records the cancellation on the host, then sends the action TERM, and KILL after the grace period.
  case cancel(key: String, graceSeconds: Int)
  /// The outcome is committed: the output files of these attempts may go. Claims and status stay.
  case discard(keys: [String])
  /// The journal holds everything before `offset`: the host frees that disk space if it can.
  case punch(key: String, stream: OutputStream, offset: Int)
  /// Removes the state directory. After a final outcome, `mark` stays behind, so that the host can refuse an
  /// old copy of the run's journal.
  case cleanUp(mark: String?)
  /// Answered by `.pong` with the same number.
  case ping(Int)
}

/// The frame that starts an attempt. The host runs the items in order, until one fails or an `unless` holds
/// (see `ExchangeEnd`).
package struct Exchange: Hashable, Sendable {
  /// One piece of code and how it is run.
  package struct Script: Hashable, Sendable {
    /// Complete text, `shell` declarations included.
    package var text: String
    /// The command of a `#!` line; nil: `/bin/sh -eu`.
    package var interpreter: String?
    /// Values that only this script's environment gets. Never written to a file, never in argv.
    package var secrets: [String: [UInt8]] = [:]
    /// Standard input is the file uploaded for the attempt (`Transport.bring`) instead of empty.
    package var readsInput = false
    /// It prints the rendered template of its step, which the exchange gets last.
    var takesRendering: Bool = false
    /// The name of a mentioned secret that has no value now. The script must not run without it.
    package var missing: String?
    /// Variables that get the path of the host's copy of a directory.
    package var directories: [String: CodeDirectory] = [:]

    package init(
      text: String, interpreter: String? = nil, secrets: [String: [UInt8]] = [:],
      readsInput: Bool = false, missing: String? = nil
    ) {
      self.text = text
      self.interpreter = interpreter
      self.secrets = secrets
      self.readsInput = readsInput
      self.missing = missing
    }

    /// Takes on what `inner` needs from its environment, because its code has become part of this script.
    mutating func provide(for inner: Script) {
      secrets.merge(inner.secrets) { $1 }
      missing = missing ?? inner.missing
      directories.merge(inner.directories) { $1 }
    }
  }

  /// Code that answers a question, such as a check or an output. It is safe to repeat.
  package struct Probe: Hashable, Sendable {
    package var stage: ProbeStage
    /// The position within its stage, from 0.
    package var index: Int
    package var script: Script
    /// `says`: this text must be in its standard output.
    package var says: String?
    package var isNegated = false
    /// After this many milliseconds it is ended and the answer is `cannotTell`.
    package var limit: Int

    package init(
      stage: ProbeStage, index: Int, script: Script, says: String? = nil, isNegated: Bool = false,
      limit: Int
    ) {
      self.stage = stage
      self.index = index
      self.script = script
      self.says = says
      self.isNegated = isNegated
      self.limit = limit
    }
  }

  package enum Item: Hashable, Sendable {
    case probe(Probe)
    /// The action. At most one; started once for each key, whatever happens.
    case action(Script, timeout: Int?)
  }

  /// Unique in the run; names the claim.
  package var key: String
  package var items: [Item]
  package var environment: [String: String]
  /// `as "USER"`: everything runs through `sudo -u USER`.
  package var user: String?
  /// The working directory of the scripts; nil means the home directory.
  package var directory: String?

  package init(
    key: String, items: [Item], environment: [String: String], user: String? = nil,
    directory: String? = nil
  ) {
    self.key = key
    self.items = items
    self.environment = environment
    self.user = user
    self.directory = directory
  }

  /// Every piece of code, in the order in which it is run.
  package var scripts: [Script] {
    items.map { item in
      switch item {
      case .probe(let probe): probe.script
      case .action(let script, _): script
      }
    }
  }

  /// Why the exchange can't be sent now.
  package var problem: String? {
    scripts.lazy.compactMap(\.missing).first.map { "the secret \($0) can't be read" }
  }
}

/// A question about one attempt.
package struct StatusRequest: Hashable, Sendable {
  /// An offset past the end of any stream: the host reports the size and sends no bytes.
  package static let beyond = 1 << 50

  package var key: String
  package var outputOffset = 0
  package var errorOffset = 0
  /// Offset in the supervisor's own log of the attempt (answers of probes).
  package var logOffset = 0
  /// Bytes of each stream to send at most.
  package var limit: Int = 131_072
  /// Also look for living members of the process group (costs a walk over the process table).
  package var asksAlive = false
  /// Only output and answers are wanted, so the link may answer with what came with the end.
  package var isAfterEnd: Bool = false
}
