import Hummingbird
import Runbook
import RunbookApp
import RunbookSystem

/// Choosing a runbook, previewing it and starting it.
@MainActor struct StartRoutes {
  let launcher: RunLauncher

  func register(on routes: RouterGroup<Visit>) {
    routes.get("start") { try await list($1) }
    routes.get("start/:runbook") { try await form($1, forecast: nil) }
    routes.post("start/:runbook") { try await submit($1) }
  }

  private func list(_ visit: Visit) throws -> Response {
    guard visit.guest.mayWrite else { throw WriteGuard.readOnly }
    let directory = launcher.runbooks
    let all = directory.names.map { (name: $0, title: directory.title(of: $0)) }
    return visit.page(StartPage.list(all, language: visit.language), title: visit.words.runs)
  }

  private func form(_ visit: Visit, forecast: String?) throws -> Response {
    guard visit.guest.mayWrite else { throw WriteGuard.readOnly }
    let plan = try launcher.plan(named: visit.parameter("runbook"))
    let body = StartPage.form(plan, given: visit.form, found: forecast, language: visit.language)
    return visit.page(visit.personalized(body), title: plan.title ?? plan.name)
  }

  private func submit(_ visit: Visit) async throws -> Response {
    var inputs: [String: String] = [:]
    for (field, value) in visit.form where field.hasPrefix("input-") {
      inputs[String(field.trimmingPrefix("input-"))] = value
    }
    let request = try launcher.request(
      for: visit.parameter("runbook"), inputs: inputs, limit: visit.form["limit"])
    guard visit.form["do"] == "run" else {
      return try form(visit, forecast: await launcher.forecast(request))
    }
    let run = try await launcher.start(
      request, as: visit.guest.name, idempotencyKey: visit.form["once"] ?? StartPage.once)
    return .redirect(to: Markup.address("run", run))
  }
}
