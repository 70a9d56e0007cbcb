import HTTPTypes
import Hummingbird
import Runbook
import RunbookApp
import RunbookSystem

/// Identifies the caller by the trusted proxy's header, a bearer token or a cookie.
struct Authenticator: RouterMiddleware {
  let location: StateLocation
  let proxy: WebApplication.TrustedProxy?

  func handle(
    _ request: Request, context: WebContext, next: (Request, WebContext) async throws -> Response
  ) async throws -> Response {
    var context = context
    context.guest = try guest(of: request, from: context.peer)
    if context.guest == nil { return unauthorized(context) }
    return try await next(request, context)
  }

  /// Reads the invitations each time, so that revoking one takes effect at once.
  func guest(of request: Request, from peer: String?) throws -> Invitations.Guest? {
    let invitations = try Invitations(state: location.state)
    if let proxy, peer == proxy.address {
      // If the header occurs twice, one of them is not from the proxy.
      let names = request.headers.filter { $0.name.canonicalName == proxy.header }.map(\.value)
      return names.count == 1 && !names[0].isEmpty ? invitations.known(names[0]) : nil
    }
    // Any other authorization scheme is meant for a proxy.
    if let value = request.headers[.authorization], value.hasPrefix("Bearer ") {
      return invitations.guest(secret: String(value.trimmingPrefix("Bearer ")))
    }
    return request.cookies[cookieName(request)].flatMap { invitations.guest(secret: $0.value) }
  }

  /// Exchanges the secret in an invitation's URL for a cookie.
  func signIn(_ request: Request, _ context: WebContext) throws -> Response {
    let secret = try context.parameters.require("secret")
    guard let guest = try? Invitations(state: location.state).guest(secret: secret) else {
      return unauthorized(context)
    }
    // Lax: a link in a chat opens the page, but another site's form brings no cookie.
    let attributes = "Path=/; HttpOnly; SameSite=Lax; Max-Age=31536000"
    return .redirect(to: "/").with(
      .setCookie, "\(cookieName(request))=\(guest.secret); \(attributes)")
  }

  /// Includes the port, because browsers send a cookie to every port of a machine.
  private func cookieName(_ request: Request) -> String {
    "reprise-" + (request.head.authority?.split(separator: ":").last ?? "").filter(\.isNumber)
  }

  private func unauthorized(_ context: WebContext) -> Response {
    let frame = PageFrame(
      language: context.language, title: "reprise", now: SystemClock().now(), clock: .local)
    return .html(frame.page(RunsPage.forStrangers(context.language)).text, status: .unauthorized)
  }
}
