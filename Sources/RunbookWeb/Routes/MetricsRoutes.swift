import Hummingbird
import RunbookCore

/// Metrics in the Prometheus text format.
@MainActor struct MetricsRoutes {
  let runs: RunCache

  func register(on routes: RouterGroup<Visit>) {
    routes.get("metrics") { try await scrape($1) }
  }

  private func scrape(_ visit: Visit) async throws -> Response {
    .text(metrics(of: try await runs.index.detailed(runs.index.runs(visibleTo: visit.guest))))
  }

  private func metrics(of runs: [RunSummary]) -> String {
    var counts: [String: Int] = [:]
    var lastSuccess: [String: Int] = [:]
    for run in runs {
      let runbook = label("runbook", run.runbook)
      counts[runbook + "," + label("state", run.shown.rawValue), default: 0] += 1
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
