import HTTPTypes
import Hummingbird
import NIOCore
import RunbookApp

/// Admits a request that changes something only from a writer's own form on one of our pages.
struct WriteGuard: RouterMiddleware {
  static let readOnly: HTTPError = HTTPError(.forbidden, message: "Your invitation is read-only.")

  func handle(
    _ request: Request, context: WebContext, next: (Request, WebContext) async throws -> Response
  ) async throws -> Response {
    if [.get, .head].contains(request.method) { return try await next(request, context) }
    var context = context
    let body = try await request.body.collect(upTo: WebLimits.bodyBytes)
    context.form = try URLEncoding.fields(String(buffer: body))
    guard let guest = context.guest, let host = request.head.authority,
      ["http://" + host, "https://" + host].contains(request.headers[.origin] ?? ""),
      context.form["token"] == guest.token
    else {
      throw HTTPError(.forbidden, message: "This form was not sent by a page of this server.")
    }
    guard guest.mayWrite else { throw Self.readOnly }
    return try await next(request, context)
  }
}
