/// A promise that a run broke while the world changed under it.
package struct Finding: Error, Hashable, Sendable, CustomStringConvertible {
  package enum Oracle: Sendable, CaseIterable {
    /// A script ran on a machine for which it was not meant.
    case machine
    /// A script ran on a host that was removed, left behind or outside `--limit`, or put one that was left behind
    /// back into service.
    case departed
    /// What had succeeded ran again, and nobody had asked for it.
    case repeated
    /// The run succeeded, but a selected host lacks a step.
    case skipped
    /// An action followed one that was left without hosts, and nobody had overridden that.
    case missed
    /// A script or a question got empty text for a value.
    case absent
    /// A script, a condition or a value was not the one that the run had adopted or read.
    case outdated
    /// An action ran without a yes, or with another value than the one that was approved.
    case approval
    /// A plain resume went back to a finished item.
    case finishedItem
    /// A command was refused, but changed something.
    case refusal
    /// The run ended while an action was running.
    case running
    /// A change that should have been undone is still there.
    case notUndone
    /// The run did not end, although nothing was in its way.
    case endless
  }

  package var oracle: Oracle
  package var text: String

  package var description: String { "\(oracle): \(text)" }
}
