import RunbookCore
import RunbookEngine
import RunbookLanguage

/// What `reprise` tells the shell: every exit of every command is one of these.
package enum ExitStatus: Int32 {
  case done = 0
  /// The run failed, was cancelled or rolled back; or nothing could be written to standard output.
  case failed = 1
  case usage = 64
  /// The runbook, a part of it or its inventory has errors.
  case runbook = 65
  /// A host can't be reached; resumable.
  case unreachable = 69
  /// The state can't be used.
  case state = 73
  /// Stopped before the end; resumable.
  case stopped = 75
  /// Another process or run holds the lock, or the environment is closed.
  case locked = 76
  /// The server does not know the caller, or they lack a role.
  case forbidden = 77

  package init(_ end: DriveEnd) {
    switch end {
    case .ended(.succeeded): self = .done
    case .ended(.failed), .ended(.cancelled), .ended(.rolledBack), .ended(.rollbackFailed),
      .ended(.closed):
      self = .failed
    case .stopped(.hostUnreachable): self = .unreachable
    case .stopped(.stateUnusable): self = .state
    case .stopped(.superseded), .stopped(.lockHeld): self = .locked
    case .stopped(.detached), .stopped(.inDoubt), .stopped(.waitingForPerson), .stopped(.denied),
      .stopped(.drifted), .stopped(.queued), .stopped(.lacking),
      .stopped(.copied), .stopped(.answered), .stopped(.rewound), .stopped(.blackout), .stopped(.deferred):
      self = .stopped
    case .journalFailed(let error): self.init(error)
    }
  }

  package init(_ error: JournalError) {
    switch error {
    case .owned, .lockHeld, .superseded: self = .locked
    case .noSuchRun, .ambiguousRun, .copied: self = .usage
    case .notFound, .notWritable, .full, .damaged, .newerVersion, .networkFilesystem, .foreign,
      .tracked, .busy, .away, .misconfigured, .outdated, .forgotten, .other:
      self = .state
    }
  }

  package init(_ error: CommandError) {
    switch error {
    case .usage, .usageWithWays, .noSuchRunbook, .unreadable, .noSuchTask, .nothingToDecide, .noRuns: self = .usage
    // A mistake in `--input` is on the command line, not in the runbook.
    case .mistakes(let found) where found.filter(\.isError).allSatisfy(\.code.isOfInput):
      self = .usage
    case .mistakes, .cannotAdopt, .secret: self = .runbook
    case .journal(let error): self.init(error)
    case .rolledBack, .output: self = .failed
    case .blackout, .collision: self = .locked
    case .forbidden: self = .forbidden
    case .server(_, _, let mayHaveStarted): self = mayHaveStarted ? .stopped : .state
    }
  }
}

extension DiagnosticCode {
  /// Whether the code is about an `--input` that is unknown, invalid or missing.
  fileprivate var isOfInput: Bool {
    self == .unknownInput || self == .badInput || self == .missingInput
  }
}
