import Hummingbird
import RunbookApp
import RunbookCore
import RunbookReport
import RunbookSystem

/// Listing schedules, and pausing them, on the page and in the API.
@MainActor struct ScheduleRoutes {
  let runs: RunCache
  let launcher: RunLauncher

  func register(on routes: RouterGroup<Visit>, api: RouterGroup<Visit>) {
    routes.get("schedules") { try await page($1) }
    api.get("schedules") { try await list($1) }
    for (name, pauses) in [("pause", true), ("resume", false)] {
      let path = RouterPath("schedules/:schedule/" + name)
      routes.post(path) { _, visit in
        _ = try await change(visit, pauses: pauses)
        return Response.redirect(to: Markup.address("schedules"))
      }
      api.post(path) { try await answer($1, pauses: pauses) }
    }
  }

  private func statuses(of schedules: [Schedule], _ visit: Visit) async throws -> [ScheduleStatus] {
    try await ScheduleStatus.all(of: schedules, at: SystemClock.wall, in: runs.store) {
      [guest = visit.guest] in guest.sees($0)
    }
  }

  private func page(_ visit: Visit) async throws -> Response {
    let rows = try await statuses(of: visit.schedules, visit).map { status in
      let (roles, identity) = (visit.guest.roles(on: status.schedule), status.schedule.identity)
      return SchedulesPage.Row(
        status: status, mayPause: roles.contains(.operate),
        mayStart: roles.contains(.start) && launcher.offered.contains(identity))
    }
    let page = SchedulesPage(
      rows: rows, words: visit.words, now: SystemClock.wall, clock: visit.zone.clock)
    return visit.page(visit.personalized(page.body), title: SchedulesPage.title(visit.words))
  }

  private func list(_ visit: Visit) async throws -> Response {
    let paging = try Paging(visit)
    let all = try await statuses(of: visit.schedules, visit).sorted {
      $0.schedule.name < $1.schedule.name
    }
    return try paging.page(of: all, item: \.record)
  }

  private func answer(_ visit: Visit, pauses: Bool) async throws -> Response {
    let schedule = try await change(visit, pauses: pauses)
    let lines = try await statuses(of: [schedule], visit).map { $0.record.json + "\n" }
    return .content(lines.joined(), type: "application/json")
  }

  private func change(_ visit: Visit, pauses: Bool) async throws -> Schedule {
    let schedule = try visit.schedule(named: visit.parameter("schedule"))
    guard visit.guest.roles(on: schedule).contains(.operate) else {
      throw RunControl.Refusal.lacks(.operate)
    }
    let book = ScheduleBook(of: schedule, in: runs.store)
    try await pauses ? book.pause(by: visit.guest.name) : book.resume(at: SystemClock.wall)
    return schedule
  }
}
