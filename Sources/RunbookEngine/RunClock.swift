import RunbookCore

/// Tells the time and sleeps. Tests advance it manually.
package protocol RunClock: Sendable {
  func now() -> Timestamp
  /// Returns at `deadline` or when the task is cancelled.
  func sleep(until deadline: Timestamp) async
}
