import Hummingbird
import RunbookApp
import RunbookCore
import RunbookReport
import RunbookSystem

/// The pages of one run.
@MainActor struct RunRoutes {
  let runs: RunCache
  let location: StateLocation

  /// A report is self-contained: it may use its inline style and nothing else.
  private static let documentPolicy: String =
    "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'"

  func register(on routes: RouterGroup<Visit>) {
    routes.get { try await overview($1) }
    routes.get("step") { try await step($1) }
    routes.get("history") { try await history($1) }
    routes.get("report") { try await report($1) }
    routes.get("graph") { try await graph($1) }
    for name in RunDecision.names {
      routes.get(RouterPath(name)) { try await confirmation(of: name, $1) }
    }
  }

  private func overview(_ visit: Visit) async throws -> Response {
    let id = try visit.parameter("run")
    let run = try await runs.facts(of: id)
    try await run.readIncident(in: visit.language)
    let body = RunPage.body(
      run.parts(of: .overview, for: visit.reader(of: run.state), hasClocks: false), of: run.state,
      note: visit.query["note"] ?? "", visit.words)
    let stream = (Markup.address("run", id, "events"), run.event)
    return visit.page(visit.personalized(body), title: run.title, stream: stream)
  }

  private func step(_ visit: Visit) async throws -> Response {
    let run = try await runs.facts(of: visit.parameter("run"))
    guard let path = visit.query["step"],
      let body = StepPage.body(path, run.view(for: visit))
    else { throw HTTPError(.notFound, message: "The run has no such step.") }
    return visit.page(body, title: path)
  }

  private func confirmation(of name: String, _ visit: Visit) async throws -> Response {
    let view = try await runs.facts(of: visit.parameter("run")).view(for: visit)
    let decision = RunDecision(name: name, fields: visit.query)
    try visit.require([decision.map(Role.init) ?? .operate], on: view.state)
    guard let decision else {
      throw HTTPError(.notFound, message: "There is no such decision to confirm.")
    }
    guard let option = DecisionOption(decision, view) else {
      return .redirect(to: Markup.address("run", view.run, query: [("note", "stale")]))
    }
    let later = name == "rollback" ? try await LaterRun.all(after: view.state, in: runs.store) : []
    let body = ConfirmationPage(
      view: view, option: option, isRepeated: visit.query["note"] == "changed",
      laterRuns: later.map { $0.summary.map(visit.guest.sees) == true ? $0 : nil }
    ).body
    return visit.page(visit.personalized(body), title: option.text.label)
  }

  private func history(_ visit: Visit) async throws -> Response {
    let run = try await runs.facts(of: visit.parameter("run"))
    let source = try? await runs.store.source(of: run.summary.id)
    var rows = HistoryRows(visit.language, plan: source?.plan, binding: source?.binding)
    try await runs.store.forEachFact(of: run.summary.id) { rows.take($0.fact) }
    if run.summary.state == .interrupted { rows.interrupt() }
    if run.summary.isPartlyRolledBack { rows.markRollbackAsPartial() }
    let body = HistoryPage.body(rows.all, run.view(for: visit))
    return visit.page(body, title: run.title)
  }

  private func report(_ visit: Visit) async throws -> Response {
    let summary = try await runs.store.summary(of: visit.parameter("run"))
    return Self.page(
      of: try await runs.store.document(of: summary, state: location.shownState), visit.words)
  }

  static func page(of report: RunDocument, _ words: ReportWords) -> Response {
    .html(HTMLReport.render(report, words, time: SessionReporter.local))
      .with(.contentSecurityPolicy, documentPolicy)
  }

  private func graph(_ visit: Visit) async throws -> Response {
    let view = try await runs.glance(at: visit.parameter("run"), for: visit)
    let stream = Markup.address(
      "run", view.run, "events", query: [("page", LivePage.graph.rawValue)])
    return visit.page(
      GraphPage.body(view), title: view.summary.identity.heading(view.summary.title),
      stream: (stream, 0))
  }
}
