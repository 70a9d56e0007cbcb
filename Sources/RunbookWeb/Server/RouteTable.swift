import HTTPTypes
import Hummingbird
import Synchronization

/// The methods that each path takes. Hummingbird treats a wrong method like an unknown path.
///
/// A class because middleware is added before the routes that fill it.
final class RouteTable: Sendable {
  typealias Route = (path: [Substring], method: HTTPRequest.Method)

  private let routes: Mutex<[Route]> = Mutex([])

  var all: [Route] { routes.withLock(\.self) }

  func fill(from router: Router<WebContext>) {
    let all = router.routes.map { ($0.path.description.split(separator: "/"), $0.method) }
    routes.withLock { $0 = all }
  }

  /// Empty for an unknown path.
  func methods(for request: Request) -> Set<HTTPRequest.Method> {
    let path = request.uri.path.split(separator: "/")
    let matching = all.filter { route in
      route.path.elementsEqual(path) { $0 == $1 || $0.hasPrefix("{") }
    }
    let methods = Set(matching.map(\.method))
    return methods.contains(.get) ? methods.union([.head]) : methods
  }
}
