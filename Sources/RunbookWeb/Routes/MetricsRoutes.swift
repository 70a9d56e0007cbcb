import Hummingbird
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookSystem

/// Metrics in the Prometheus text format.
@MainActor struct MetricsRoutes {
  let runs: RunCache

  func register(on routes: RouterGroup<Visit>) {
    routes.get("metrics") { try await scrape($1) }
  }

  /// A run that stands for `count` alike, and has the latest end of them.
  private struct Group {
    var run: RunSummary
    let count: Int
  }

  private func scrape(_ visit: Visit) async throws -> Response {
    let sees = visit.sees
    var all = try await runs.store.census().filter { $0.key.outcome != nil && sees($0.key) }.map {
      kind, count in
      var group = Group(run: kind.example, count: count.runs)
      group.run.ended = count.lastEvent
      return group
    }
    let open = try await runs.index.runs(RunQuery { $0.outcome == nil && sees($0) })
    all += try await runs.index.detailed(open).map { Group(run: $0, count: 1) }
    return try await .text(
      byPlainName(all.filter { $0.run.notStarted == nil }) + byIdentity(all, visit.schedules)
        + service(visit.schedules))
  }

  /// What has never succeeded or been refused has a 0, since no alert fires for a series that is absent.
  private func byIdentity(_ runs: [Group], _ schedules: [Schedule]) -> String {
    var (counts, successes, notStarted, lastNotStarted) = (
      [String: Int](), [String: Int](), [String: Int](), [String: Int]()
    )
    var groups = Dictionary(grouping: runs, by: \.run.identity)
    for schedule in schedules { groups[schedule.identity, default: []] += [] }
    for (identity, runs) in groups {
      let labels = labels(of: identity)
      for (state, same) in Dictionary(
        grouping: runs.filter { $0.run.notStarted == nil }, by: \.run.shown)
      {
        counts[labels + "," + label("state", state.rawValue)] = count(of: same)
      }
      successes[labels] = lastEnd(of: runs.filter { $0.run.state == .ended(.succeeded) })
      for reason in NotStarted.Kind.allCases.map(\.rawValue) + ["frozen"] {
        let series = labels + "," + label("reason", reason)
        let records = runs.filter {
          $0.run.notStarted.map { $0.isPlanned ? "frozen" : $0.kind.rawValue } == reason
        }
        (notStarted[series], lastNotStarted[series]) = (count(of: records), lastEnd(of: records))
      }
    }
    return [
      gauge("reprise_runs_by_environment", counts),
      gauge("reprise_last_success_by_environment_timestamp_seconds", successes),
      gauge("reprise_not_started", notStarted),
      gauge("reprise_last_not_started_timestamp_seconds", lastNotStarted),
    ].joined()
  }

  private func service(_ schedules: [Schedule]) async throws -> String {
    var (next, paused) = ([String: Int](), [String: Int]())
    for schedule in schedules {
      let labels = label("schedule", schedule.name) + "," + labels(of: schedule.identity)
      next[labels] = schedule.next(after: SystemClock.wall).milliseconds / 1000
      paused[labels] =
        try await ScheduleBook(of: schedule, in: runs.store).pausedBy() == nil ? 0 : 1
    }
    let isValid = ServiceConfiguration.current?.problem == nil
    return gauge("reprise_schedule_next_timestamp_seconds", next)
      + gauge("reprise_schedule_paused", paused)
      + "# TYPE reprise_configuration_valid gauge\nreprise_configuration_valid \(isValid ? 1 : 0)\n"
  }

  private func count(of runs: [Group]) -> Int { runs.reduce(0) { $0 + $1.count } }

  private func lastEnd(of runs: [Group]) -> Int {
    (runs.compactMap(\.run.ended).max()?.milliseconds ?? 0) / 1000
  }

  private func labels(of identity: RunIdentity) -> String {
    label("runbook", identity.name) + "," + label("environment", identity.environment ?? "")
  }

  /// The series of the first release, which merge environments and directories.
  private func byPlainName(_ groups: [Group]) -> String {
    var counts: [String: Int] = [:]
    var lastSuccess: [String: Int] = [:]
    for group in groups {
      let run = group.run
      let runbook = label("runbook", run.runbook)
      counts[runbook + "," + label("state", run.shown.rawValue), default: 0] += group.count
      if run.state == .ended(.succeeded), let ended = run.ended {
        lastSuccess[runbook] = max(lastSuccess[runbook] ?? 0, ended.milliseconds / 1000)
      }
    }
    return gauge("reprise_runs", counts)
      + gauge("reprise_last_success_timestamp_seconds", lastSuccess)
  }

  private func label(_ name: String, _ value: String) -> String {
    let escaped = value.escaping(["\\": #"\\"#, "\"": #"\""#, "\n": #"\n"#])
    return "\(name)=\"\(escaped)\""
  }

  private func gauge(_ name: String, _ valuesByLabels: [String: Int]) -> String {
    "# TYPE \(name) gauge\n" + valuesByLabels.map { "\(name){\($0)} \($1)\n" }.sorted().joined()
  }
}
