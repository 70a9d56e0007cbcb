import HTTPTypes
import Hummingbird
import RunbookApp
import RunbookCore
import RunbookReport

/// Turns errors into responses, and adds the security headers that a route has not set itself.
struct ResponsePolicy: RouterMiddleware {
  let commands: Commands

  /// Forbids external resources, inline scripts and styles, and embedding in a frame.
  private static let headers: [HTTPField] = [
    (
      "Content-Security-Policy",
      """
      default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; \
      img-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'
      """
    ),
    ("X-Content-Type-Options", "nosniff"), ("Referrer-Policy", "same-origin"),
    ("Cross-Origin-Opener-Policy", "same-origin"), ("Cross-Origin-Resource-Policy", "same-origin"),
    ("Cache-Control", "no-store"),
  ].compactMap { name, value in HTTPField.Name(name).map { HTTPField(name: $0, value: value) } }

  func handle(
    _ request: Request, context: WebContext, next: (Request, WebContext) async throws -> Response
  ) async -> Response {
    var response: Response
    do {
      response = try await next(request, context)
    } catch {
      response = RequestFailure(error, commands: commands).response(asJSON: request.isForAPI)
    }
    for field in Self.headers where !response.headers.contains(field.name) {
      response.headers.append(field)
    }
    return request.method == .head ? response.createHeadResponse() : response
  }
}
