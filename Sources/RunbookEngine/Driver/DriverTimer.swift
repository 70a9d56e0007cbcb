import RunbookCore

/// Wakes the driver at its next deadline, and notices when the driver itself was stalled.
struct DriverTimer {
  /// The end of the driver's last stall (a suspended laptop, an unreachable database). Reports from that time
  /// may still be unread, so a stall does not count towards the hosts' deadlines.
  private(set) var awakeSince: Timestamp
  private var lastTick: Timestamp
  /// The deadlines that a task is sleeping for.
  private var armed: [Timestamp] = []
  private let context: DriverContext

  init(_ context: DriverContext) {
    self.context = context
    lastTick = context.clock.now()
    awakeSince = lastTick
  }

  /// Arms the timer for `time`, unless it will fire by then anyway.
  mutating func wake(at time: Timestamp, _ group: inout DiscardingTaskGroup) {
    if armed.contains(where: { $0 <= time }) { return }
    armed.append(time)
    group.addTask { [context] in
      await context.clock.sleep(until: time)
      context.mailbox.put(.timer(time))
    }
  }

  mutating func fired(for deadline: Timestamp?) {
    // Compare with the timer's deadline, not with the clock: a sleep may end a little early.
    armed.removeAll { $0 == deadline }
  }

  /// Called at least every second, so a long gap means that the driver was stalled.
  mutating func tick(at now: Timestamp) {
    if now > lastTick + 10_000 { awakeSince = now }
    lastTick = now
  }
}
