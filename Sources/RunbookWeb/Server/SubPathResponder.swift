import Hummingbird
import RunbookCore
import RunbookReport

/// Serves the routes under the sub-path of the public URL, whether or not the proxy has removed it, and
/// adds it to every link.
struct SubPathResponder: HTTPResponder {
  typealias Context = WebContext

  let root: String
  let next: RouterResponder<WebContext>

  func respond(to request: Request, context: WebContext) async throws -> Response {
    var head = request.head
    if !root.isEmpty, let path = head.path, path.hasPrefix(root) {
      let rest = path.dropFirst(root.count)
      if rest.hasPrefix("/") { head.path = String(rest) }
      if rest.isEmpty || rest.hasPrefix("?") { head.path = "/" + rest }
    }
    return try await Markup.root.withValue(root) {
      try await next.respond(to: Request(head: head, body: request.body), context: context)
    }
  }
}
