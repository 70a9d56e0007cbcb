import Hummingbird
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport

/// The forms with which a guest decides about a run.
@MainActor struct DecisionRoutes {
  let runs: RunCache
  let control: RunControl

  private static let incomplete: HTTPError = HTTPError(
    .badRequest, message: "This form is incomplete. Reload the page.")

  func register(on routes: RouterGroup<Visit>) {
    routes.post("answer") { try await answer($1) }
    routes.post("diff") { try await differences($1) }
    for name in RunDecision.names {
      routes.post(RouterPath(name)) { try await decide(name, $1) }
    }
  }

  private func answer(_ visit: Visit) async throws -> Response {
    let form = visit.form
    guard let seen = form["seen"] else { throw Self.incomplete }
    return try await redirect(visit, askingAgainAt: nil) { run in
      guard let task = form["task"], let word = form["answer"], ["yes", "no"].contains(word) else {
        throw RunControl.Refusal.notAsked
      }
      let answer = RunControl.Answer(
        task: task, isYes: word == "yes", comment: form["comment"], value: form["value"],
        resumes: form["resume"] == "yes" ? true : form["may_resume"].map { _ in false })
      return try await control.answer(
        answer, on: run, seen: seen, original: form["original"] == "yes", by: visit.guest)
    }
  }

  private func differences(_ visit: Visit) async throws -> Response {
    let run = try visit.parameter("run")
    do {
      let done = try await control.differences(of: run, asJSON: false, for: visit.guest)
      return visit.page(
        DiffPage.body(done, of: run, visit.words), title: DiffPage.title(visit.words))
    } catch let refusal as RunLauncher.Refusal where refusal.kind != .busy {
      return visit.page(refusing: refusal.reason, back: Markup.address("run", run))
    }
  }

  private func decide(_ name: String, _ visit: Visit) async throws -> Response {
    let form = visit.form
    guard let decision = RunDecision(name: name, fields: form), let seen = form["seen"] else {
      throw Self.incomplete
    }
    let overrides = try Safeguard.all(in: form)
    return try await redirect(visit, askingAgainAt: decision) {
      try await control.decide(
        decision, overriding: overrides, secrets: SecretFields.read(form), on: $0, seen: seen,
        original: form["original"] == "yes",
        by: visit.guest)
    }
  }

  /// Returns to the run's page, with a note if the decision shows no effect there.
  ///
  /// - Parameter decision: its confirmation page is shown instead if its effects have changed.
  private func redirect(
    _ visit: Visit, askingAgainAt decision: RunDecision?,
    after work: (String) async throws -> RunControl.Outcome
  ) async throws -> Response {
    let run = try visit.parameter("run")
    let note: String
    do {
      note = try await work(run) == .pending ? "late" : ""
    } catch let refusal as RunControl.Refusal {
      switch refusal {
      case .stale, .notAvailable, .noSuchHost: note = "stale"
      case .laterRuns(let ids) where decision?.name != "rollback":
        return try await page(refusing: Blackout(laterRuns: ids), visit)
      case .changed, .laterRuns:
        if let decision {
          let query = decision.fields + [("note", "changed")]
          return .redirect(to: Markup.address("run", run, decision.name, query: query))
        }
        note = "reworded"
      case .lacks: throw refusal
      case .blackout(let blackout): return try await page(refusing: blackout, visit)
      case .edited(let edit):
        let roles = try await visit.guest.roles(on: runs.facts(of: run).state)
        return visit.page(
          refusing: edit, mayCorrect: roles.isSuperset(of: InputCorrection.roles), run: run)
      case .forbiddenPath: note = "path"
      case .beingTakenOver: note = "takeover"
      case .notAsked: note = "answered"
      case .expired: note = "expired"
      case .notApprover: note = "others"
      case .invalidValue: note = "invalid"
      }
    } catch JournalError.owned {
      note = "stale"
    } catch let refusal as RunLauncher.Refusal {
      return visit.page(refusing: refusal.reason, back: Markup.address("run", run))
    }
    return .redirect(to: Markup.address("run", run, query: [("note", note)]))
  }

  private func page(refusing blackout: Blackout, _ visit: Visit) async throws -> Response {
    let run = try visit.parameter("run")
    let roles = try await visit.guest.roles(on: runs.facts(of: run).state)
    return visit.page(refusing: blackout, mayOverride: roles.contains(.force), run: run)
  }
}

extension Safeguard {
  /// Those in the field `override`, separated by commas.
  static func all(in form: [String: String]) throws -> [Safeguard] {
    try (form["override"] ?? "").split(separator: ",").map { name in
      guard let safeguard = Safeguard(rawValue: String(name)) else {
        throw HTTPError(.badRequest, message: "This form is damaged. Reload the page.")
      }
      return safeguard
    }
  }
}
