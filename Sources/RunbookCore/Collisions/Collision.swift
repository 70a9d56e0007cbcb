/// Why a run may not work now: another run is in its way.
package struct Collision: Sendable {
  package enum Cause: Hashable, Sendable {
    /// A process is driving the other run.
    case atWork
    /// A host says that an action of the other run is still running.
    case runningAction
    /// An action of the other run has no known end, and its host can't be asked.
    case silentHost
    /// The other run has stopped or is waiting, and a `rollback at end` is still due.
    case temporaryChange
  }

  package let cause: Cause
  package let other: RunState
  /// The tasks of the other run that are in the way. A run that is at work is in the way as a whole.
  package let tasks: [TaskID]

  /// What an operator has to override to go on regardless.
  package var safeguard: Safeguard { cause == .temporaryChange ? .temporaryChange : .overlap }
}

extension Safeguard {
  package static let collisions: [Safeguard] = [.overlap, .temporaryChange]
}
