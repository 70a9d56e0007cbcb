import Glibc

/// An instant after which a blocking call gives up.
package struct Deadline: Comparable, Sendable {
  private let instant: ContinuousClock.Instant

  package init(after duration: Duration) { instant = .now + duration }
  private init(instant: ContinuousClock.Instant) { self.instant = instant }

  package static func < (one: Deadline, other: Deadline) -> Bool { one.instant < other.instant }

  package var hasPassed: Bool { ContinuousClock.now >= instant }

  /// The deadline passed so long ago that this process must have been stopped, or the machine suspended.
  package var wasMissed: Bool { ContinuousClock.now >= instant + .seconds(10) }

  /// The remaining time, for `poll`: at least 0, and rounded up so that a wait never ends early.
  package var milliseconds: Int32 {
    let left = ContinuousClock.now.duration(to: instant)
    guard left > .zero else { return 0 }
    let (seconds, attoseconds) = left.components
    let value = seconds * 1000 + attoseconds / 1_000_000_000_000_000 + 1
    return Int32(clamping: value)
  }

  /// A deadline after 1/`part` of the remaining time, for one of several tries.
  package func share(_ part: Int) -> Deadline {
    let now = ContinuousClock.now
    let left = now.duration(to: instant)
    return Deadline(instant: now + left / max(part, 1))
  }

  /// The earlier of this one and `limit` from now.
  package func within(_ limit: Duration) -> Deadline {
    Deadline(instant: min(instant, ContinuousClock.now + limit))
  }

  /// Waits until `descriptor` is ready for `events`. False: the deadline passed before.
  package func wait(for events: Int32, on descriptor: Int32) -> Bool {
    var entry = pollfd(fd: descriptor, events: Int16(truncatingIfNeeded: events), revents: 0)
    while true {
      switch retryOnInterrupt({ poll(&entry, 1, milliseconds) }) {
      case 1...: return true
      case 0: if hasPassed { return false }
      default: return false
      }
    }
  }
}
