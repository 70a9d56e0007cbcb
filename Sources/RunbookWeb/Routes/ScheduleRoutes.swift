import Hummingbird
import RunbookApp
import RunbookCore
import RunbookReport
import RunbookSystem

/// Listing schedules, and pausing them.
@MainActor struct ScheduleRoutes {
  let runs: RunCache

  func register(on routes: RouterGroup<Visit>) {
    routes.get("schedules") { try await list($1) }
    routes.post("schedules/:schedule/pause") { try await change($1, pauses: true) }
    routes.post("schedules/:schedule/resume") { try await change($1, pauses: false) }
  }

  private func list(_ visit: Visit) async throws -> Response {
    let all = try await runs.index.runs(visibleTo: visit.guest)
    var rows: [SchedulesPage.Row] = []
    for schedule in visit.schedules {
      let last = all.filter { schedule.includes($0.summary) }.prefix(SchedulesPage.mostRuns)
      try await rows.append(
        SchedulesPage.Row(
          schedule: schedule, pausedBy: ScheduleBook(of: schedule, in: runs.store).pausedBy(),
          last: runs.index.detailed(last),
          mayPause: visit.guest.roles(on: schedule).contains(.operate)))
    }
    let page = SchedulesPage(rows: rows, words: visit.words, now: SystemClock.wall)
    return visit.page(visit.personalized(page.body), title: SchedulesPage.title(visit.words))
  }

  private func change(_ visit: Visit, pauses: Bool) async throws -> Response {
    let name = try visit.parameter("schedule")
    guard let schedule = visit.schedules.first(where: { $0.name == name }) else {
      throw HTTPError(.notFound, message: "There is no such schedule.")
    }
    guard visit.guest.roles(on: schedule).contains(.operate) else {
      throw RunControl.Refusal.lacks(.operate)
    }
    let book = ScheduleBook(of: schedule, in: runs.store)
    try await pauses ? book.pause(by: visit.guest.name) : book.resume(at: SystemClock.wall)
    return .redirect(to: Markup.address("schedules"))
  }
}
