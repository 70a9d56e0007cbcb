import Hummingbird
import RunbookApp

/// Tells each request which runbooks the site offers, so that no button leads to another.
struct Offer: RouterMiddleware {
  let runbooks: Offering

  func handle(
    _ request: Request, context: WebContext, next: (Request, WebContext) async throws -> Response
  ) async throws -> Response {
    var context = context
    context.offered = runbooks
    return try await next(request, context)
  }
}
