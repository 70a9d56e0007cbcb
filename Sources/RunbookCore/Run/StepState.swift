/// A step that the run has reached.
package struct StepState: Codable, Hashable, Sendable {
  package var hosts: [Target]
  package var isLeftOut = false
  /// Set where the step failed before it had tasks.
  package var failure: Failure?
  package var startedAt: Timestamp?
}

package enum RollbackState: Codable, Hashable, Sendable {
  case underway, succeeded, failed
  /// It stopped at a point of no return.
  case halted
}
