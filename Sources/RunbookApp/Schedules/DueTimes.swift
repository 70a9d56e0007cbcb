import RunbookCore
import RunbookEngine
import RunbookReport

/// Settles the due times of a schedule in order, each by a run or by the record of why there was none.
///
/// Both take their id from the due time, and the store admits an id once. So servers need no leader, and one may die between
/// any two lines. The cursor only saves them from looking again, also at runs that have been archived.
@MainActor struct DueTimes {
  let schedule: Schedule
  let store: any RunStore
  /// Returns once the key has a run or a record. It throws a blackout while another run of the runbook is at work.
  let start: (StartKey) async throws -> Void
  let record: (NotStarted, StartKey) async throws -> Void
  /// Returns once the run has an owner that closes it.
  let close: (RunSummary) async throws -> Void
  var interrupted: InterruptedRuns?

  /// The most due times that one record stands for.
  private static let mostMissed: Int = 10_000
  /// How many milliseconds early an external start may be, since its machine has a clock of its own.
  private static let skew: Int = 10_000
  /// A cursor that is further ahead was written under a wrong clock.
  private static let mostLead: Int = 600_000

  /// - Returns: the time before which there is nothing more to do.
  func settle(at now: Timestamp) async throws -> Timestamp {
    let book = ScheduleBook(of: schedule, in: store)
    while true {
      // In this order, since the end of a pause moves the cursor first.
      guard try await book.pausedBy() == nil, let cursor = try await book.cursor() else {
        try await book.advance(to: now)
        return schedule.next(after: now)
      }
      guard cursor < now + Self.mostLead else {
        try await book.rewind(to: now)
        continue
      }
      let due = schedule.next(after: cursor)
      let earliest = schedule.isExternal ? deadline(of: due) : due
      if now < earliest {
        try await interrupted?.resumeAll(of: schedule)
        return earliest
      }
      let key = schedule.key(for: due)
      if let id = try await key.run(in: store)?.id {
        try await book.advance(
          to: min(now, max(due, store.description(of: id)?.notStarted?.through ?? due)))
      } else if now >= deadline(of: due) {
        if let missed = try await missed(from: due, now: now) {
          try await record(missed, key)
        } else {
          try await book.advance(to: due)
        }
      } else {
        switch try await PreviousRun(of: schedule, due: due, in: store) {
        case .harmless:
          do {
            try await start(key)
          } catch RunControl.Refusal.blackout(let collision) {
            if now + 10_000 < deadline(of: due) { return now + 3000 }
            try await record(NotStarted(.refused, reason: collision.reason), key)
          }
        case .idle(let run): try await close(run)
        case .beingClosed: return now + 1000
        case .holds(let run, let reason):
          if try await interrupted?.isCatchingUp(run, of: schedule) == true,
            now + 10_000 < deadline(of: due)
          {
            return now + 1000
          }
          try await record(NotStarted(.refused, reason: reason), key)
        }
      }
    }
  }

  /// From then on, the due time is missed.
  private func deadline(of due: Timestamp) -> Timestamp {
    min(due + schedule.grace, schedule.next(after: due))
  }

  /// The due times that were missed in a row; nil if something else has started the first.
  private func missed(from first: Timestamp, now: Timestamp) async throws -> NotStarted? {
    let others = RunQuery(activeSince: first + -Self.skew) { [schedule] in
      schedule.includes($0.example) && $0.operator != schedule.person
    }
    let starts = schedule.isExternal ? try await store.runs(others).map(\.started) : []
    var (due, all) = (first, [Timestamp]())
    while all.count < Self.mostMissed, case let end = deadline(of: due), now >= end,
      !starts.contains(where: ((due + -Self.skew)..<end).contains)
    {
      all.append(due)
      due = schedule.next(after: due)
    }
    guard let last = all.last else { return nil }
    let (from, to) = (schedule.clock.dateAndMinute(first), schedule.clock.dateAndMinute(last))
    let when = all.count == 1 ? "at \(from)" : "\(all.count) times from \(from) to \(to)"
    return NotStarted(
      .missed,
      reason:
        "it was due \(when), and \(schedule.isExternal ? "nothing" : "no server") started it in time",
      through: last)
  }
}

extension NotStarted {
  /// An `external` schedule has seen no run.
  var isExternalMiss: Bool { reason.hasSuffix(", and nothing started it in time") }
}
