import Hummingbird
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport

/// Admits a request only to a run that the guest may see. To the guest, other runs don't exist.
struct RunAccess: RouterMiddleware {
  let runs: RunCache
  /// Redirect `/run/RUNBOOK/…` to that runbook's latest run, so that the URL can be bookmarked. A decision
  /// always needs the id.
  let redirects: Bool

  func handle(
    _ request: Request, context: Visit, next: (Request, Visit) async throws -> Response
  ) async throws -> Response {
    let name = try context.parameter("run")
    if let run = try await runs.store.summary(ifAny: name), context.guest.sees(run) {
      return try await next(request, context)
    }
    if let response = try await archived(name, for: context, request) { return response }
    guard redirects, !request.changesSomething, let run = try await latest(name, for: context.guest)
    else { throw JournalError.noSuchRun(name, suggestions: []) }
    let path: [String] = ["run", run.id] + context.path.dropFirst(2)
    return .redirect(to: Markup.address(path, query: context.query))
  }

  /// The link of an archived run shows its report.
  @MainActor private func archived(_ id: String, for visit: Visit, _ request: Request) async throws
    -> Response?
  {
    guard let run = try? await ArchivedRun(id, of: runs.store), visit.guest.sees(run.summary) else {
      return nil
    }
    guard redirects, !request.changesSomething else {
      throw HTTPError(.notFound, message: "Run \(id) has been archived. Its page shows its report.")
    }
    return RunRoutes.page(
      of: try await run.store.document(of: run.summary, state: run.directory), visit.words)
  }

  @MainActor private func latest(_ name: String, for guest: Invitations.Guest) async throws
    -> RunSummary?
  {
    if guest.rights.seesEverything { return try await runs.store.find(name) }
    return try await runs.store.latest(of: name, among: { guest.sees($0.example) })
  }
}
