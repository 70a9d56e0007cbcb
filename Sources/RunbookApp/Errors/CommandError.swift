import RunbookCore
import RunbookEngine
import RunbookLanguage

/// An error that ends a command early. The messages are in `ErrorText`.
package enum CommandError: Error {
  /// An option or argument makes no sense.
  case usage(String, help: String)
  /// The same, with commands that would be accepted.
  case usageWithWays(String, help: String, ways: [(lead: String, command: String)])
  case noSuchRunbook(String, directory: String, known: [String])
  case unreadable(path: String, reason: String, help: String)
  /// Mistakes in a runbook, its parts, its inventory or its inputs.
  case mistakes([Diagnostic])
  case journal(JournalError)
  case noRuns(directory: String)
  case noSuchTask(String, run: String, steps: [String])
  /// `--accept` or `--rerun` names nothing that is in doubt.
  case nothingToDecide(TaskName, run: String, doubts: [TaskID])
  /// The edited runbook can't replace the one that the run uses.
  case cannotAdopt([AdoptionProblem], run: String)
  case secret(SecretProblem)
  case blackout(Blackout)
  case collision(Collision)
  /// `again` is the command that starts a new run like this one.
  case rolledBack(run: String, again: String)
  /// Standard output or a requested file can't be written. A closed pipe does not count.
  case output(reason: String)
  /// The server does not know the caller, or they lack a role.
  case forbidden(String, help: String)
  /// The server can't be reached, or has not answered as `reprise serve` does.
  case server(String, help: String, mayHaveStarted: Bool)

  /// Wraps an error that a command threw: its own, or the store's.
  package init(_ error: any Error) {
    self = error as? CommandError ?? .journal(error as? JournalError ?? .other("\(error)"))
  }
}
