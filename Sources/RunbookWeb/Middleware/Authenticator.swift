import HTTPTypes
import Hummingbird
import RunbookApp
import RunbookCore
import RunbookReport
import RunbookSystem

/// Identifies the caller by a bearer token, the trusted proxy's header or a cookie, and limits their rate.
struct Authenticator: RouterMiddleware {
  private let invitations: InvitationStore
  private let proxy: TrustedProxy?
  private let publicURL: PublicURL?
  private let reads: RateLimiter = RateLimiter(Limits.guestReads)
  private let writes: RateLimiter = RateLimiter(Limits.guestWrites)
  private let strangers: RateLimiter = RateLimiter(Limits.strangerRequests)

  init(invitations: InvitationStore, proxy: TrustedProxy?, publicURL: PublicURL?) {
    self.invitations = invitations
    self.proxy = proxy
    self.publicURL = publicURL
  }

  func handle(
    _ request: Request, context: WebContext, next: (Request, WebContext) async throws -> Response
  ) async throws -> Response {
    guard let caller = try await caller(of: request, from: context.peer) else {
      return try unauthorized(request, context)
    }
    try (request.changesSomething && !request.isForCommand ? writes : reads).admit(
      caller.guest.name)
    var context = context
    (context.guest, context.hasToken) = caller
    if let proxy, context.peer == proxy.address {
      context.signOut = proxy.signOutURL.map { .link($0) } ?? .impossible
    }
    context.visitor.name.withLock { $0 = caller.guest.name }
    return try await next(request, context)
  }

  func countChange(by guest: Invitations.Guest) throws { try writes.admit(guest.name) }

  /// Reads the invitations each time, so that revoking one takes effect at once.
  func caller(
    of request: Request, from peer: String?
  ) async throws -> (guest: Invitations.Guest, hasToken: Bool)? {
    let isFromProxy = proxy != nil && peer == proxy?.address
    // Any other scheme is meant for a proxy, which may also pass on a bearer token of its own.
    let words = request.headers[.authorization]?.split(separator: " ") ?? []
    if words.count == 2, words[0].lowercased() == "bearer",
      !isFromProxy || words[1].utf8.count == Invitations.secretLength
    {
      return try await invitations.read().guest(secret: String(words[1])).map { ($0, true) }
    }
    if isFromProxy {
      guard let user = proxy?.user(of: request) else { return nil }
      return try await invitations.read().known(user.name, groups: user.groups).map { ($0, false) }
    }
    guard let secret = request.cookies[cookieName(request)]?.value else { return nil }
    return try await invitations.read().guest(secret: secret).map { ($0, false) }
  }

  /// Exchanges the secret in an invitation's URL for a cookie.
  func signIn(_ request: Request, _ context: WebContext) async throws -> Response {
    let secret = try context.parameters.require("secret")
    guard let guest = try await invitations.read().guest(secret: secret) else {
      return try unauthorized(request, context)
    }
    context.visitor.name.withLock { $0 = guest.name }
    return .redirect(to: Markup.address()).with(
      .setCookie, cookie(guest.secret, seconds: 31_536_000, for: request))
  }

  /// Removes the cookie. The invitation's link stays valid.
  func signOut(_ request: Request) -> Response {
    .redirect(to: Markup.address()).with(.setCookie, cookie("", seconds: 0, for: request))
  }

  private func cookie(_ value: String, seconds: Int, for request: Request) -> String {
    let isSecure =
      request.header("X-Forwarded-Proto") == "https"
      || publicURL.map { $0.isSecure && $0.isAddressed(by: request) } ?? false
    let root = Markup.root.get()
    // Lax: a link in a chat opens the page, but another site's form brings no cookie.
    return
      "\(cookieName(request))=\(value); Path=\(root.isEmpty ? "/" : root); HttpOnly; SameSite=Lax; Max-Age=\(seconds)"
      + (isSecure ? "; Secure" : "")
  }

  /// Includes the port, because browsers send a cookie to every port of a machine.
  private func cookieName(_ request: Request) -> String {
    if let publicURL, let port = publicURL.port, publicURL.isAddressed(by: request) {
      return "reprise-\(port)"
    }
    return "reprise-"
      + (request.head.authority?.split(separator: ":").last ?? "").filter(\.isNumber)
  }

  private func unauthorized(_ request: Request, _ context: WebContext) throws -> Response {
    try strangers.admit(context.peer ?? "")
    if request.isForAPI {
      throw HTTPError(
        .unauthorized, headers: [.wwwAuthenticate: "Bearer"],
        message: "Send the token of a valid invitation as `Authorization: Bearer TOKEN`.")
    }
    let frame = PageFrame(
      language: context.language, title: "reprise", now: SystemClock().now(), clock: .local)
    let isFromProxy = proxy != nil && context.peer == proxy?.address
    let body = RefusalPage.forStrangers(
      named: isFromProxy ? proxy?.user(of: request)?.name : nil, context.language)
    return .html(frame.page(body).text, status: .unauthorized)
  }
}
