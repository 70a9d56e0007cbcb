import Hummingbird
import RunbookApp
import RunbookCore
import RunbookReport

/// Correcting the inputs of a stopped run, and resuming it with them.
@MainActor struct CorrectionRoutes {
  let runs: RunCache
  let control: RunControl

  func register(on routes: RouterGroup<Visit>) {
    routes.get("inputs") { try await open($1) }
    routes.post("inputs") { try await submit($1) }
  }

  /// The form starts with any edit of the run's files. One that can't be taken gets its message when it is sent.
  private func open(_ visit: Visit) async throws -> Response {
    let correction = try? await control.correction(
      of: visit.parameter("run"), inputs: [:], words: visit.words, by: visit.guest)
    return try await form(visit, correction: correction?.mark == nil ? nil : correction)
  }

  private func form(_ visit: Visit, correction: InputCorrection? = nil, refusal: String? = nil)
    async throws -> Response
  {
    let view = try await runs.facts(of: visit.parameter("run")).view(for: visit)
    try visit.require(InputCorrection.roles, on: view.state)
    let given = InputFields.values(of: view.state, onlyGiven: false).merging(visit.form) { $1 }
    let inputs = try GuestInputs(
      view.state.plan, view.state.identity, for: visit.guest, run: view.state)
    let fields = InputFields(
      inputs: inputs, given: given, words: visit.words, hidden: view.state.hiddenInputs,
      isForNewRun: false)
    let page = CorrectionPage(
      view: view, fields: fields, correction: correction, refusal: refusal)
    var response = visit.page(visit.personalized(page.body), title: page.title)
    if refusal != nil { response.status = .conflict }
    return response
  }

  private func submit(_ visit: Visit) async throws -> Response {
    let id = try visit.parameter("run")
    let state = try await runs.store.state(of: id)
    try visit.require(InputCorrection.roles, on: state)
    // A field that was left alone keeps its value, also if it is blank because that is a credential.
    let shown = InputFields.read(InputFields.values(of: state, onlyGiven: false), state.plan)
    let changed = InputFields.read(visit.form, state.plan).filter { shown[$0.key] != $0.value }
    let unticked = InputFields.unticked(visit.form, state.plan)
    if let name = unticked.first(where: { shown[$0]?.isEmpty == false }) {
      let text = visit.words(
        "Tick at least one box of \(name).", "Cochez au moins une case de \(name).")
      return try await form(visit, refusal: text)
    }
    do {
      let correction = try await control.correction(
        of: id, inputs: changed, words: visit.words, by: visit.guest)
      guard visit.form["do"] == "resume" else {
        return try await form(visit, correction: correction)
      }
      let seen = correction.mark.map { CorrectionPage.seen($0, correction.run) }
      guard let number = visit.form["way"].flatMap({ Int($0) }),
        correction.ways.indices.contains(number),
        seen != nil, visit.form["seen"] == seen
      else {
        let text = visit.words(
          "These are not the changes that you saw, or a choice is missing.",
          "Ce ne sont pas les changements que vous aviez vus, ou un choix manque.")
        return try await form(visit, correction: correction, refusal: text)
      }
      try await control.take(
        correction.ways[number], for: correction.run, secrets: SecretFields.read(visit.form),
        overriding: Safeguard.all(in: visit.form).filter(
          Safeguard.overridable(by: "rewind").contains),
        by: visit.guest)
      return .redirect(to: Markup.address("run", id))
    } catch RunControl.Refusal.notAvailable, RunControl.Refusal.stale {
      return .redirect(to: Markup.address("run", id, query: [("note", "stale")]))
    } catch RunControl.Refusal.blackout(let blackout) {
      return visit.page(
        refusing: blackout, mayOverride: visit.guest.roles(on: state).contains(.force), run: id)
    } catch RunControl.Refusal.laterRuns(let ids) {
      return visit.page(
        refusing: Blackout(laterRuns: ids),
        mayOverride: visit.guest.roles(on: state).contains(.force), run: id)
    } catch let refusal as RunLauncher.Refusal {
      return try await form(visit, refusal: refusal.reason)
    } catch let error as CommandError {
      return try await form(
        visit, refusal: ErrorText(commands: Commands(), style: .plain).text(error))
    }
  }
}
