import RunbookCore
import RunbookEngine
import RunbookReport

/// How a schedule is doing, for its page, the API and `reprise schedules`.
package struct ScheduleStatus: Sendable {
  package let schedule: Schedule
  package let next: Timestamp
  package let pausedBy: String?
  /// Its latest runs and the records of starts that did not happen, newest first.
  package private(set) var last: [RunSummary] = []
  /// The run that nobody drives, and that keeps the next one from starting.
  package private(set) var holder: (run: RunSummary, reason: String)?

  private static let mostRuns: Int = 12

  /// - Parameter isVisible: whether the reader may see a run.
  @MainActor package init(
    of schedule: Schedule, at now: Timestamp, in store: any RunStore,
    where isVisible: @escaping @Sendable (RunSummary) -> Bool = { _ in true }
  ) async throws {
    (self.schedule, next) = (schedule, schedule.next(after: now))
    pausedBy = try await ScheduleBook(of: schedule, in: store).pausedBy()
    let own = RunQuery(limit: Self.mostRuns) {
      schedule.includes($0.example) && isVisible($0.example)
    }
    last = try await store.runs(own)
    for index in last.indices where index == 0 || last[index].owner != nil {
      last[index] = try await store.detailed(last[index])
    }
    guard !schedule.isExternal,
      case .holds(let run, let reason) = try await PreviousRun(of: schedule, due: next, in: store),
      run.owner == nil || run.isWaiting, isVisible(run)
    else { return }
    holder = (run, reason)
  }

  package var isWell: Bool {
    holder == nil
      && last.first.map {
        [.done, .running].contains($0.shown) || $0.notStarted?.isPlanned == true
      } ?? true
  }

  /// Those that need attention come first.
  @MainActor package static func all(
    of schedules: [Schedule], at now: Timestamp, in store: any RunStore,
    where isVisible: @escaping @Sendable (RunSummary) -> Bool = { _ in true }
  ) async throws -> [ScheduleStatus] {
    var all: [ScheduleStatus] = []
    for schedule in schedules {
      all.append(try await ScheduleStatus(of: schedule, at: now, in: store, where: isVisible))
    }
    return all.filter { !$0.isWell } + all.filter(\.isWell)
  }

  package var record: some JSONRecord {
    Record(
      schedule: schedule.name, runbook: schedule.identity.name,
      environment: schedule.identity.environment, cron: schedule.cron.text,
      timeZone: schedule.zone.name, next: pausedBy == nil ? next.rfc3339 : nil, pausedBy: pausedBy,
      heldBy: holder?.run.id, reason: holder?.reason, lastRun: last.first.map(RunRow.init))
  }

  private struct Record: JSONRecord {
    let schedule: String
    let runbook: String
    let environment: String?
    let cron: String
    let timeZone: String
    let next: String?
    let pausedBy: String?
    let heldBy: String?
    let reason: String?
    let lastRun: RunRow?
  }
}
