import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// Starts the runs of the configuration's schedules, for `reprise serve`. Each schedule has a task of its own, so a slow start
/// delays no other.
///
/// A class because those tasks share what it knows.
@MainActor package final class Timetable {
  private let store: any RunStore
  private let launcher: RunLauncher
  /// When to look at each schedule again, by its name and times.
  private var wakes: [[String]: Timestamp] = [:]
  private var busy: Set<String> = []
  private var problems: [String: String] = [:]

  package init(store: any RunStore, launcher: RunLauncher) {
    (self.store, self.launcher) = (store, launcher)
  }

  package func start() {
    guard ServiceConfiguration.current != nil else { return }
    Task {
      look(isFirst: true)
      while (try? await Task.sleep(for: .seconds(1))) != nil { look(isFirst: false) }
    }
  }

  private func look(isFirst: Bool) {
    let (known, now) = (wakes, SystemClock.wall)
    wakes = [:]
    for schedule in ServiceConfiguration.current?.content.schedules ?? [] {
      let id = [schedule.name, schedule.cron.text, schedule.zone.name]
      wakes[id] = known[id] ?? now
      guard known[id] ?? now <= now, busy.insert(schedule.name).inserted else { continue }
      Task {
        wakes[id] = await min(
          settle(schedule, isAdded: !isFirst && known[id] == nil, at: now), now + 60_000)
        busy.remove(schedule.name)
      }
    }
  }

  /// - Parameter isAdded: while the service was running. If the schedule has existed before, it has missed nothing since.
  private func settle(_ schedule: Schedule, isAdded: Bool, at now: Timestamp) async -> Timestamp {
    let times = DueTimes(
      schedule: schedule, store: store, start: { try await self.launcher.start(schedule, key: $0) },
      record: { [store, launcher] in
        let start = StartRecord(
          schedule.identity.name, in: launcher.runbooks.path,
          environment: schedule.identity.environment, inputs: schedule.inputs,
          by: schedule.person)
        try await start.write($0, key: $1, to: store)
      })
    do {
      let book = ScheduleBook(of: schedule, in: store)
      // Another server may have had it all along, and be starting its run right now.
      if isAdded, try await book.cursor() != nil { try await book.advance(to: now + -60_000) }
      let next = try await times.settle(at: now)
      problems[schedule.name] = nil
      return next
    } catch {
      let text =
        (error as? RunLauncher.Refusal)?.reason ?? CommandError(error).sentence(withHelp: false)
      // A single failure usually means that another server was faster.
      guard let last = problems[schedule.name] else {
        problems[schedule.name] = ""
        return SystemClock.wall + 2000
      }
      if last != text {
        Output.error.write("\(schedule.person) will be retried: \(Printable.text(text))\n")
      }
      problems[schedule.name] = text
      return SystemClock.wall + 10_000
    }
  }
}
