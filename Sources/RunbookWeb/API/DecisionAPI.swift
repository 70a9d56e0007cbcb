import Hummingbird
import RunbookApp
import RunbookCore
import RunbookReport

/// Deciding about a run. Each request names the revision that the caller saw, and gets the run as it is
/// afterwards.
@MainActor struct DecisionAPI {
  let runs: RunCache
  let control: RunControl

  func register(on routes: RouterGroup<Visit>) {
    routes.post("answer") { try await answer($1) }
    routes.post("diff") { try await differences($1) }
    for name in RunDecision.names {
      routes.post(RouterPath(name)) { try await decide(name, $1) }
    }
  }

  private func answer(_ visit: Visit) async throws -> Response {
    let body = try JSONBody(
      visit, fields: ["seen", "task", "answer", "comment", "value", "resume", "original"])
    let (word, comment) = try (body.required("answer"), body.string("comment"))
    guard ["yes", "no"].contains(word) else {
      throw JSONBody.invalid("`answer` must be \"yes\" or \"no\".")
    }
    guard comment?.unicodeScalars.count ?? 0 <= Limits.commentCharacters else {
      throw JSONBody.invalid("`comment` is limited to \(Limits.commentCharacters) characters.")
    }
    let answer = try RunControl.Answer(
      task: body.required("task"), isYes: word == "yes", comment: comment,
      value: body.string("value"), resumes: body["resume"] == nil ? nil : body.flag("resume"))
    let outcome = try await control.answer(
      answer, on: visit.parameter("run"), seen: body.required("seen"),
      original: body.flag("original"), by: visit.guest)
    return try await response(to: outcome, visit)
  }

  private func differences(_ visit: Visit) async throws -> Response {
    let done = try await control.differences(
      of: visit.parameter("run"), asJSON: true, for: visit.guest)
    guard [ExitStatus.done, .unreachable].map(\.rawValue).contains(done.exitStatus) else {
      throw RunLauncher.Refusal(reason: done.errors)
    }
    return Paging.page(done.lines.map(String.init), next: nil, digest: nil)
  }

  private func decide(_ name: String, _ visit: Visit) async throws -> Response {
    let known = RunDecision.Option.allCases.filter { $0 != .anyway }
    let takesTask = RunDecision(name: name, task: "", options: []) != nil
    let possible = known.filter {
      RunDecision(name: name, task: takesTask ? "" : nil, options: [$0]) != nil
    }
    var fields = Set(["seen"] + possible.map(\.rawValue))
    if takesTask { fields.insert("task") }
    if RunDecision(name: name, task: nil, options: [], without: [""]) != nil {
      fields.insert("without")
    }
    if !Safeguard.overridable(by: name).isEmpty { fields.formUnion(["override", "secrets"]) }
    if takesTask || name == "resume" { fields.insert("original") }
    let body = try JSONBody(visit, fields: fields)
    let options = try Set(possible.filter { try body.flag($0.rawValue) })
    let seen = try body.required("seen")
    if name == "continue", try body.strings("without").isEmpty {
      throw JSONBody.invalid("`without` is required.")
    }
    guard
      let decision = try RunDecision(
        name: name, task: takesTask ? body.required("task") : nil, options: options,
        without: body.strings("without"))
    else { throw RunControl.Refusal.notAvailable }
    let outcome = try await control.decide(
      decision, overriding: body.overrides(of: name), secrets: body.scalars("secrets"),
      on: visit.parameter("run"), seen: seen, original: body.flag("original"),
      by: visit.guest)
    return try await response(to: outcome, visit)
  }

  private func response(to outcome: RunControl.Outcome, _ visit: Visit) async throws -> Response {
    let run = try await RunResource(visit.parameter("run"), in: runs, for: visit.guest)
    return try .json(run, status: outcome == .pending ? .accepted : .ok)
  }
}
