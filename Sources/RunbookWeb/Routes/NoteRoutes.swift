import Hummingbird
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport

/// Adding a note to a run, from its page and through the API.
@MainActor struct NoteRoutes {
  let runs: RunCache

  func register(on pages: RouterGroup<Visit>, api: RouterGroup<Visit>) {
    pages.post("notes") { try await submit($1) }
    api.post("notes") { try await post($1) }
  }

  private func submit(_ visit: Visit) async throws -> Response {
    let state: RunState = try await notedRun(visit)
    try await add(visit.form["text"] ?? "", to: state, visit)
    return .redirect(to: Markup.address("run", state.runID))
  }

  private func post(_ visit: Visit) async throws -> Response {
    let state: RunState = try await notedRun(visit)
    try await add(JSONBody(visit, fields: ["text"]).required("text"), to: state, visit)
    let run: RunResource = try await RunResource(state.runID, in: runs, for: visit.guest)
    return try .json(run, status: .ok)
  }

  private func notedRun(_ visit: Visit) async throws -> RunState {
    let state: RunState = try await runs.store.state(of: visit.parameter("run"))
    guard Role.allowsNotes(visit.guest.roles(on: state)) else {
      throw HTTPError(.forbidden, message: "A note needs a role other than `view`.")
    }
    return state
  }

  private func add(_ text: String, to state: RunState, _ visit: Visit) async throws {
    guard let note = Remark(text) else {
      throw HTTPError(.badRequest, message: "A note must have \(Remark.rule).")
    }
    guard try await runs.store.add(note, to: state, by: visit.guest.name) else {
      throw HTTPError(.conflict, message: "The run already has \(Limits.notesPerRun) notes.")
    }
  }
}
