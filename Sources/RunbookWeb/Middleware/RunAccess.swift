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
    guard redirects, !request.changesSomething, let run = try await latest(name, for: context.guest)
    else { throw JournalError.noSuchRun(name, suggestions: []) }
    let path: [String] = ["run", run.id] + context.path.dropFirst(2)
    return .redirect(to: Markup.address(path, query: context.query))
  }

  @MainActor private func latest(_ name: String, for guest: Invitations.Guest) async throws
    -> RunSummary?
  {
    if guest.rights.seesEverything { return try await runs.store.find(name) }
    return try await runs.store.latest(of: name, among: { guest.sees($0.example) })
  }
}
