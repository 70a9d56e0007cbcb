import Hummingbird
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// Choosing a runbook, previewing it and starting it.
@MainActor struct StartRoutes {
  let runs: RunCache
  let launcher: RunLauncher

  func register(on routes: RouterGroup<Visit>) {
    routes.get("start") { try await list($1) }
    // A proxy may decode the slash in `patroni%2Fdiagnose`.
    for path: RouterPath in ["start/:runbook", "start/:runbook/:nested"] {
      routes.get(path) { try await open($1) }
      routes.post(path) { try await submit($1) }
    }
  }

  private func list(_ visit: Visit) throws -> Response {
    guard visit.guest.rights.has(.start, for: nil) else { throw RunControl.Refusal.lacks(.start) }
    let all = launcher.catalog.names(for: visit.guest, role: .start).map {
      (name: $0, title: launcher.runbooks.title(of: $0))
    }
    return visit.page(StartPage.list(all, language: visit.language), title: visit.words.runs)
  }

  private func open(_ visit: Visit) async throws -> Response {
    let choices = launcher.catalog.identities(of: name(visit), for: visit.guest, role: .start)
    if visit.query["environment"] == nil, visit.query["from"] == nil,
      visit.query["schedule"] == nil,
      choices.contains(where: { $0.environment != nil }),
      launcher.runbooks.startableNames.contains(name(visit))
    {
      return visit.page(StartPage.menu(choices, of: name(visit), visit.words), title: name(visit))
    }
    return try await form(visit, given: earlierValues(visit))
  }

  /// For "Run now".
  private func schedule(_ visit: Visit) throws -> Schedule? {
    guard let name = visit.query["schedule"] else { return nil }
    let schedule = try visit.schedule(named: name)
    guard schedule.identity == identity(visit) else {
      throw HTTPError(.notFound, message: "There is no such schedule.")
    }
    return schedule.isExternal ? nil : schedule
  }

  /// For "Run again": the fields as the run `from` had them.
  private func earlierValues(_ visit: Visit) async throws -> [String: String] {
    guard let id = visit.query["from"] else { return [:] }
    _ = try launcher.catalog.inputs(of: identity(visit), for: visit.guest)
    guard RunID.isValid(id), let description = try await runs.store.description(of: id),
      description.identity == identity(visit),
      try await visit.guest.sees(runs.store.summary(of: id))
    else { throw JournalError.noSuchRun(id, suggestions: []) }
    let state = try await runs.store.state(of: id)
    let fields = InputFields.values(of: state, onlyGiven: true).merging(
      StepFields.values(of: state.binding.selection)
    ) { $1 }
    return fields.merging(["limit": description.limit.joined(separator: ",")]) { $1 }
  }

  /// - Parameter refusal: why the form's values have started nothing.
  private func form(
    _ visit: Visit, given: [String: String], preview: RunLauncher.Preview? = nil,
    refusal: String? = nil, needs: [Safeguard] = []
  ) async throws -> Response {
    let inputs = try launcher.catalog.inputs(of: identity(visit), for: visit.guest)
    let body = StartPage.form(
      identity(visit), inputs, schedule: try schedule(visit), given: given, preview: preview,
      refusal: refusal, needs: needs,
      warning: await runs.warning(for: identity(visit), to: visit.guest),
      mayOverride: visit.guest.rights.has(.force, for: identity(visit)), language: visit.language)
    var response = visit.page(visit.personalized(body), title: inputs.plan.title ?? name(visit))
    if refusal != nil { response.status = .conflict }
    return response
  }

  private func submit(_ visit: Visit) async throws -> Response {
    let plan = try launcher.catalog.inputs(of: identity(visit), for: visit.guest).plan
    do {
      let request = try request(visit, plan)
      guard visit.form["do"] == "run" else {
        return try await form(
          visit, given: visit.form, preview: launcher.forecast(request, asJSON: false))
      }
      return try await start(request, visit)
    } catch let refusal as RunLauncher.Refusal where refusal.kind != .busy {
      return try await form(visit, given: visit.form, refusal: refusal.reason)
    } catch RunControl.Refusal.blackout(let blackout) {
      return try await form(
        visit, given: visit.form, refusal: blackout.refusal, needs: blackout.safeguards)
    }
  }

  private func request(_ visit: Visit, _ plan: Plan) throws -> RunLauncher.Request {
    let secrets = SecretFields.read(visit.form)
    let overrides = Safeguard.overridable(by: "run").filter { visit.form[$0.field] == "yes" }
    if let schedule = try schedule(visit) {
      return try launcher.request(
        for: schedule, secrets: secrets, overriding: overrides, by: visit.guest)
    }
    return try launcher.request(
      for: identity(visit), inputs: InputFields.read(visit.form, plan), secrets: secrets,
      limit: visit.form["limit"], steps: StepFields.read(visit.form), overriding: overrides,
      by: visit.guest)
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
        request, previewed: digest, reason: visit.form["reason"], as: visit.guest.name,
        idempotencyKey: key)
      return .redirect(to: Markup.address("run", started.run))
    } catch let refusal as RunLauncher.Refusal where refusal.kind == .changed {
      let text = visit.words(
        "The runbook, its inputs or its hosts had changed since the preview. This is the new one.",
        "La procédure, ses paramètres ou ses hôtes avaient changé depuis l'aperçu. Voici le nouveau."
      )
      return try await form(
        visit, given: visit.form, preview: launcher.forecast(request, asJSON: false), refusal: text)
    }
  }

  private func identity(_ visit: Visit) -> RunIdentity {
    RunIdentity(
      name(visit),
      in: visit.query["environment"].flatMap { $0 == StartPage.noEnvironment ? nil : $0 })
  }

  private func name(_ visit: Visit) -> String { visit.path.dropFirst().joined(separator: "/") }
}
