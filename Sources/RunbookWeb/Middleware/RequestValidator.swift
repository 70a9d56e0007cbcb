import HTTPTypes
import Hummingbird
import RunbookCore
import RunbookReport

/// Refuses requests that are ambiguous, too large or meant for another host, and decodes the rest.
struct RequestValidator: RouterMiddleware {
  static let languageCookie: String = "reprise-language"

  let publicURL: PublicURL?
  let routes: RouteTable

  func handle(
    _ request: Request, context: WebContext, next: (Request, WebContext) async throws -> Response
  ) async throws -> Response {
    try checkFraming(of: request)
    try checkMethod(of: request)
    guard let host = request.head.authority, isOurs(host) else {
      throw HTTPError(
        .forbidden, message: "Unknown host name. Set the public URL with `reprise serve --url`.")
    }
    var context = context
    context.path = try request.uri.path.split(separator: "/").map(URLEncoding.pathComponent)
    context.query = try URLEncoding.fields(request.uri.query ?? "")
    context.language =
      request.cookies[Self.languageCookie].flatMap { ReportWords.Language(rawValue: $0.value) }
      ?? (request.headers[.acceptLanguage]?.hasPrefix("fr") ?? false ? .fr : .en)
    context.zone = BrowserZone(named: request.cookies[BrowserZone.cookie]?.value)
    return try await next(request, context)
  }

  private func checkFraming(of request: Request) throws {
    let headers = request.headers
    // A proxy may pick another of two values than we do. The first `Host` is not among the fields.
    guard !headers.contains(where: { $0.name.canonicalName == "host" }),
      headers[values: .authorization].count <= 1, headers[values: .origin].count <= 1
    else { throw HTTPError(.badRequest) }
    if headers.contains(.transferEncoding) { throw HTTPError(.lengthRequired) }
    guard let length = Int(headers[.contentLength] ?? "0"), length <= Limits.bodyBytes else {
      throw HTTPError(
        .contentTooLarge, message: "A request is limited to \(Limits.bodyBytes >> 10) KiB.")
    }
  }

  private func checkMethod(of request: Request) throws {
    let known = routes.methods(for: request)
    let allowed = known.isEmpty ? [.get, .head, .post] : known
    if allowed.contains(request.method) { return }
    let names = allowed.map(\.rawValue).sorted().joined(separator: ", ")
    throw HTTPError(.methodNotAllowed, headers: [.allow: names], message: "Use \(names).")
  }

  /// An IP address is always safe. Another site can point its DNS name here to read our pages.
  private func isOurs(_ host: String) -> Bool {
    if host.hasPrefix("[") { return true }
    let name = host.split(separator: ":").first.map { $0.lowercased() } ?? ""
    let isNumeric = name.split(separator: ".").allSatisfy { UInt8($0) != nil }
    return isNumeric && !name.isEmpty || name == "localhost" || name == publicURL?.host
  }
}
