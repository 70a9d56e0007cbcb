import RunbookApp
import RunbookCore

/// Why a trial can't go on.
package enum TrialError: Error {
  /// The test fails, since nothing can be said about this host.
  case incomparable(Target, String)
  /// No test can run.
  case command(CommandError)

  static func setUp(_ text: String, help: String) -> TrialError {
    .command(.usage(text, help: help))
  }
}
