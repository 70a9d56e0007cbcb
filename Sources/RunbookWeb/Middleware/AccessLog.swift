import Hummingbird
import RunbookApp
import RunbookCore
import RunbookReport
import RunbookSystem
import Synchronization

/// Logs each request: time, client, person, method, path, status and milliseconds until the response began. Queries,
/// headers and bodies are left out, since they may hold inputs and tokens.
struct AccessLog: RouterMiddleware {
  /// A class, so that the log learns what later middleware finds out.
  final class Visitor: Sendable {
    let name: Mutex<String> = Mutex("-")
  }

  let file: LogFile

  func handle(
    _ request: Request, context: WebContext, next: (Request, WebContext) async throws -> Response
  ) async throws -> Response {
    let start = SystemClock().now()
    let response = try await next(request, context)
    let fields = [
      context.peer ?? "-", Commands.quoted(context.visitor.name.withLock(\.self)),
      request.method.rawValue,
      Self.withoutSecrets(request.uri.path), "\(response.status.code)",
      "\(SystemClock().now().milliseconds - start.milliseconds)ms",
    ]
    // A full disk must not keep people from their runs.
    _ = file.append(fields.joined(separator: " "))
    return response
  }

  /// Also hides a link that was mistyped, or pasted into another path.
  static func withoutSecrets(_ path: String) -> String {
    String(
      path.replacing(/(?i)enter(\/|%2f).*/, with: "enter/***").replacing(
        /[A-Za-z0-9]{24,}/, with: "***"
      ).prefix(300))
  }
}
