import Hummingbird
import Runbook
import RunbookApp

/// Redirects `/run/RUNBOOK/…` to that runbook's latest run, so that the URL can be bookmarked.
struct RunRedirect: RouterMiddleware {
  let store: any RunStore

  func handle(
    _ request: Request, context: Visit, next: (Request, Visit) async throws -> Response
  ) async throws -> Response {
    let name = try context.parameter("run")
    let run = try await store.find(name).id
    if run == name { return try await next(request, context) }
    let path: [String] = ["run", run] + context.path.dropFirst(2)
    return .redirect(to: Markup.address(path, query: context.query))
  }
}
