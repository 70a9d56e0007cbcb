import RunbookCore
import RunbookEngine
import RunbookSystem

/// Starts the runs of the configuration's schedules, for `reprise serve`. Each schedule has a task of its own, so a slow start
/// delays no other.
///
/// A class because those tasks share what it knows.
@MainActor package final class Timetable {
  private let store: any RunStore
  private let launcher: RunLauncher
  /// When to look at each schedule again, by the name of its cursor.
  private var wakes: [String: Timestamp] = [:]
  private var noted: [String]?
  private var busy: Set<String> = []
  private let interrupted: InterruptedRuns
  private let problems: ScheduleProblems

  package init(store: any RunStore, launcher: RunLauncher, messenger: Messenger) {
    (self.store, self.launcher) = (store, launcher)
    interrupted = InterruptedRuns(store: store, launcher: launcher)
    problems = ScheduleProblems(messenger: messenger, runbooks: launcher.runbooks.path)
  }

  package func start() {
    guard ServiceConfiguration.current != nil else { return }
    Task {
      repeat {
        if let configuration = ServiceConfiguration.current?.content {
          await look(at: configuration)
        }
      } while (try? await Task.sleep(for: .seconds(1))) != nil
    }
  }

  private func look(at configuration: Configuration) async {
    let now = SystemClock.wall
    do {
      try await noteChanges(of: configuration, at: now)
    } catch {
      for schedule in configuration.schedules { _ = await problems.note(error, of: schedule) }
      return
    }
    for schedule in configuration.schedules {
      let wait = (wakes[schedule.cursorName] ?? now).milliseconds - now.milliseconds
      // A longer one means that the clock was set back.
      guard !(1...120_000).contains(wait), busy.insert(schedule.name).inserted else { continue }
      Task {
        wakes[schedule.cursorName] = await min(settle(schedule, at: now), now + 60_000)
        busy.remove(schedule.name)
      }
    }
  }

  /// A schedule that returns to this server's configuration has missed nothing while it was gone.
  private func noteChanges(of configuration: Configuration, at now: Timestamp) async throws {
    let names = configuration.schedules.map(\.cursorName)
    guard names != noted else { return }
    let setting = "schedules of \(Person.current.machine):\(configuration.path)"
    let before = try await store.setting(setting)?.pieces(between: "\n")
    for schedule in configuration.schedules where before?.contains(schedule.cursorName) == false {
      let book = ScheduleBook(of: schedule, in: store)
      // Another server may have had it all along, and be starting its run right now.
      if try await book.cursor() != nil { try await book.advance(to: now + -60_000) }
    }
    try await keepPauses(of: before ?? [], in: configuration)
    if before != nil || !names.isEmpty {
      try await store.updateSetting(setting) { _ in names.joined(separator: "\n") }
    }
    noted = names
  }

  /// Renaming a schedule lifts no pause.
  ///
  /// - Parameter before: the names of the cursors that this server had.
  private func keepPauses(of before: [String], in configuration: Configuration) async throws {
    let known = before.map { $0.pieces(between: " ").prefix(2).joined(separator: " ") }
    let gone = known.filter { person in !configuration.schedules.contains { $0.person == person } }
    for schedule in configuration.schedules {
      let runbook = schedule.identity.name
      if !known.contains(schedule.person),
        let former = try await ScheduleBook(of: schedule, in: store).inheritPause(
          of: gone, for: runbook)
      {
        Output.error.write("\(schedule.person) is paused, like \(former), which it replaces\n")
      }
      try await store.updateSetting(ScheduleBook.runbookSetting(of: schedule.person)) { _ in runbook
      }
    }
  }

  private func settle(_ schedule: Schedule, at now: Timestamp) async -> Timestamp {
    let times = DueTimes(
      schedule: schedule, store: store, start: { try await self.launcher.start(schedule, key: $0) },
      record: { [store, launcher] in
        try await StartRecord(schedule, in: launcher.runbooks.path).write($0, key: $1, to: store)
      },
      close: { try await self.launcher.takeOver($0, ["close"], as: schedule.person) },
      interrupted: interrupted)
    do {
      let next = try await times.settle(at: now)
      problems.clear(schedule)
      return next
    } catch {
      return await problems.note(error, of: schedule)
    }
  }
}
