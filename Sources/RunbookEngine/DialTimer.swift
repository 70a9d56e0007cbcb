import RunbookCore
import Synchronization

/// Tells the driver when a connection attempt really began. A transport may queue it behind others, and that time
/// does not count against the host.
///
/// A class because the driver and the transport share it.
package final class DialTimer: Sendable {
  /// Set for the duration of `Transport.connect`.
  @TaskLocal package static var current: DialTimer?

  private let clock: any RunClock
  private let start: Mutex<Timestamp?>

  init(_ clock: any RunClock) {
    self.clock = clock
    start = Mutex(clock.now())
  }

  /// Nil while the attempt is queued.
  var startedAt: Timestamp? { start.withLock { $0 } }

  package func markQueued() { start.withLock { $0 = nil } }

  package func markStarted() { start.withLock { $0 = clock.now() } }
}
