import Glibc
import RunbookSystem

/// The descriptors and state of one byte channel, served by an I/O thread.
///
/// A member belongs to the thread that serves it and is touched by no other, so it needs neither
/// locks nor `Sendable`. No call may block.
protocol IOMember: AnyObject {
  /// Adds the descriptors to watch. Like `hasBacklog` and `wakeAt`, it is read after each `serve`.
  func addInterests(to entries: inout [pollfd])
  /// Whether there is work to do without waiting: `serve` had to stop before the end.
  var hasBacklog: Bool { get }
  /// When to be served even if nothing happens.
  var wakeAt: Deadline? { get }
  /// Reads and writes a bounded amount, so that other members get their turn.
  func serve() -> IOProgress
  /// Bytes that wait for the far end.
  var waitingCount: Int { get }
  /// Queues bytes for the far end; `serve` follows.
  func queue(_ bytes: [UInt8])
  /// Frees everything. Called once, and nothing after it.
  func dispose()
}

enum IOProgress {
  case open
  /// The far end is gone; `dispose` follows.
  case finished
}

extension IOMember {
  var wakeAt: Deadline? { nil }
  var waitingCount: Int { 0 }
}
