import RunbookCore
import RunbookEngine

extension RunSummary {
  /// Whether it is a single command, and has no runbook.
  package var isOneOff: Bool { listedName == AdHocCommand.listedName }
}
