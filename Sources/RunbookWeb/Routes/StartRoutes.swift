import Hummingbird
import RunbookApp
import RunbookCore
import RunbookReport
import RunbookSystem

/// Choosing a runbook, previewing it and starting it.
@MainActor struct StartRoutes {
  let launcher: RunLauncher

  func register(on routes: RouterGroup<Visit>) {
    routes.get("start") { try await list($1) }
    // A proxy may decode the slash in `patroni%2Fdiagnose`.
    for path: RouterPath in ["start/:runbook", "start/:runbook/:nested"] {
      routes.get(path) { try await form($1, preview: nil) }
      routes.post(path) { try await submit($1) }
    }
  }

  private func list(_ visit: Visit) throws -> Response {
    guard visit.guest.mayWrite else { throw WriteGuard.readOnly }
    let all = launcher.names(for: visit.guest).map {
      (name: $0, title: launcher.runbooks.title(of: $0))
    }
    return visit.page(StartPage.list(all, language: visit.language), title: visit.words.runs)
  }

  private func form(_ visit: Visit, preview: RunLauncher.Preview?, isOutdated: Bool = false) throws
    -> Response
  {
    guard visit.guest.mayWrite else { throw WriteGuard.readOnly }
    var plan = try launcher.plan(named: name(visit), for: visit.guest)
    // The form is sent back to this name.
    plan.name = name(visit)
    let body = StartPage.form(
      plan, given: visit.form, preview: preview, isOutdated: isOutdated, language: visit.language)
    return visit.page(visit.personalized(body), title: plan.title ?? plan.name)
  }

  private func submit(_ visit: Visit) async throws -> Response {
    var inputs: [String: String] = [:]
    for input in try launcher.plan(named: name(visit), for: visit.guest).inputs {
      inputs[input.name] = visit.form["input-" + input.name]
    }
    do {
      let request = try launcher.request(
        for: name(visit), inputs: inputs, limit: visit.form["limit"], by: visit.guest)
      guard visit.form["do"] == "run" else {
        return try await form(visit, preview: launcher.forecast(request, asJSON: false))
      }
      return try await start(request, visit)
    } catch let refusal as RunLauncher.Refusal where refusal.kind != .busy {
      return visit.page(refusing: refusal.reason, back: Markup.address("start", name(visit)))
    }
  }

  /// Shows a new preview instead if the run would differ from the one that the form came with.
  private func start(_ request: RunLauncher.Request, _ visit: Visit) async throws -> Response {
    let digest = try visit.form["digest"].map { text in
      guard let digest = PreviewDigest(argument: text) else {
        throw HTTPError(.badRequest, message: "This form is damaged. Reload the page.")
      }
      return digest
    }
    // With other values the same form starts another run.
    let key = ["form", visit.form["once"] ?? StartPage.once] + request.words
    do {
      let started = try await launcher.start(
        request, previewed: digest, as: visit.guest.name, idempotencyKey: key)
      return .redirect(to: Markup.address("run", started.run))
    } catch let refusal as RunLauncher.Refusal where refusal.kind == .changed {
      var response = try await form(
        visit, preview: launcher.forecast(request, asJSON: false), isOutdated: true)
      response.status = .conflict
      return response
    }
  }

  private func name(_ visit: Visit) -> String { visit.path.dropFirst().joined(separator: "/") }
}
