import Glibc
import RunbookCore
import RunbookEngine

/// A monotonic clock: the wall time at first use plus the time elapsed since, including suspend. Setting the
/// wall clock therefore moves no deadline.
package struct SystemClock: RunClock {
  private static let start = (wall: read(CLOCK_REALTIME), uptime: read(CLOCK_BOOTTIME))
  private let lead: Int

  /// - Parameter earliest: the minimum time to show. If the previous owner's clock was ahead, this one
  ///   continues from there, so that the run's timestamps don't go backwards and its deadlines don't move
  ///   further away.
  package init(notBefore earliest: Timestamp? = nil) {
    lead = max(0, (earliest?.milliseconds ?? 0) - Self.milliseconds)
  }

  package func now() -> Timestamp { Timestamp(milliseconds: Self.milliseconds + lead) }

  /// The system's clock as it is set now. Schedules and windows follow it, also in a service that started before it was right.
  package static var wall: Timestamp { Timestamp(milliseconds: read(CLOCK_REALTIME)) }

  package func sleep(until deadline: Timestamp) async {
    let milliseconds = max(0, deadline.milliseconds - now().milliseconds)
    try? await Task.sleep(for: .milliseconds(milliseconds), tolerance: .zero)
  }

  private static var milliseconds: Int {
    let start = start
    return start.wall + read(CLOCK_BOOTTIME) - start.uptime
  }

  private static func read(_ clock: clockid_t) -> Int {
    var time = timespec()
    clock_gettime(clock, &time)
    return time.tv_sec * 1000 + time.tv_nsec / 1_000_000
  }
}
