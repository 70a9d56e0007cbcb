import HTTPTypes
import Hummingbird
import NIOCore
import RunbookApp
import RunbookCore

/// Admits a request that changes something only from a writer: with their own form on one of our pages, or
/// with their bearer token for the API. The routes check the particular role.
struct WriteGuard: RouterMiddleware {
  private static let readOnly: HTTPError = HTTPError(
    .forbidden, message: "Your invitation is read-only.")

  let publicURL: PublicURL?

  func handle(
    _ request: Request, context: WebContext, next: (Request, WebContext) async throws -> Response
  ) async throws -> Response {
    guard request.changesSomething else { return try await next(request, context) }
    var context = context
    let body = try await request.body.collect(upTo: Limits.bodyBytes)
    if request.isForAPI {
      context.body = Array(body.readableBytesView)
      guard context.hasToken, request.headers[.origin] == nil || isSameOrigin(request) else {
        throw HTTPError(
          .forbidden, message: "This request needs a bearer token, and not another site's page.")
      }
    } else {
      context.form = try URLEncoding.fields(String(buffer: body))
      guard isSameOrigin(request), let guest = context.guest, context.form["token"] == guest.token
      else {
        throw HTTPError(
          .forbidden,
          message: "This form was not sent by a page of this server. Reload the page; behind a "
            + "proxy, check `reprise serve --url`.")
      }
    }
    guard
      context.guest?.rights.isReadOnly == false || context.path == ["sign-out"]
        || request.isForCommand
    else {
      throw Self.readOnly
    }
    return try await next(request, context)
  }

  private func isSameOrigin(_ request: Request) -> Bool {
    guard let origin = request.headers[.origin], let host = request.head.authority else {
      return false
    }
    // Only the browser can set this header, and it knows the port that a proxy has dropped.
    if origin == publicURL?.origin || request.header("Sec-Fetch-Site") == "same-origin" {
      return true
    }
    if let publicURL, publicURL.port != nil, host.lowercased() == publicURL.host { return false }
    return ["http://" + host, "https://" + host].contains(origin)
  }
}
