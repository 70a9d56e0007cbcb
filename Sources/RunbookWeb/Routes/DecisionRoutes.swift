import Hummingbird
import Runbook
import RunbookApp

/// The decisions that a guest can make about a run.
@MainActor struct DecisionRoutes {
  let store: any RunStore
  let launcher: RunLauncher

  func register(on routes: RouterGroup<Visit>) {
    routes.post("answer") { try await answer($1) }
    routes.post("resume") { try await resume($1) }
  }

  private func answer(_ visit: Visit) async throws -> Response {
    let run = try await store.summary(of: visit.parameter("run"))
    let state = try await store.state(of: run.id)
    guard !run.isOver, let answer = visit.form["answer"], ["yes", "no"].contains(answer),
      let task = state.questions.first(where: { $0.description == visit.form["task"] })
    else { return back(to: run.id, note: "answered") }
    guard state.mayAnswer(task.step, visit.guest.name, isKnown: true) else {
      return back(to: run.id, note: "others")
    }
    let comment = (visit.form["comment"] ?? "").split(whereSeparator: \.isWhitespace)
      .joined(separator: " ").prefix(Approval.longestComment)
    var text = comment.isEmpty ? nil : String(comment)
    if answer == "yes", let asked = state.index.step(task.step)?.askedValue {
      text = visit.form["value"]
      guard (try? asked.parse(answer: text ?? "")) != nil else {
        return back(to: run.id, note: "invalid")
      }
    }
    let approval = Approval(
      of: task.instance, isGranted: answer == "yes",
      comment: text, by: visit.guest.name)
    switch try await approval.submit(to: run, in: store, timeout: 10_000) {
    case .delivered, .recorded: return back(to: run.id)
    case .tooLate: return back(to: run.id, note: "answered")
    case .pending: return back(to: run.id, note: "late")
    }
  }

  private func resume(_ visit: Visit) async throws -> Response {
    let run = try await store.summary(of: visit.parameter("run"))
    if run.isResumable { try await launcher.resume(run, as: visit.guest.name) }
    return back(to: run.id)
  }

  private func back(to run: String, note: String = "") -> Response {
    .redirect(to: Markup.address("run", run, query: [("note", note)]))
  }
}
