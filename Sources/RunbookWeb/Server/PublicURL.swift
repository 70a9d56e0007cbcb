import FoundationEssentials
import Hummingbird

/// The address at which browsers reach the server through a proxy: `reprise serve --url`.
package struct PublicURL: Sendable, CustomStringConvertible {
  let isSecure: Bool
  /// In lower case; an IPv6 address has its brackets.
  let host: String
  /// Nil for the scheme's default.
  let port: Int?
  /// Empty, or a sub-path such as `/reprise`.
  let path: String

  /// A sub-path must not begin like a route, since a proxy may or may not remove it.
  private static let routes: Set<Substring> = [
    "api", "enter", "language", "metrics", "run", "start",
  ]

  package init?(_ text: String) {
    guard let url = URLComponents(string: text), let scheme = url.scheme?.lowercased(),
      ["http", "https"].contains(scheme), let host = url.encodedHost, !host.isEmpty
    else { return nil }
    isSecure = scheme == "https"
    self.host = host.lowercased()
    port = url.port == (isSecure ? 443 : 80) ? nil : url.port
    path = url.percentEncodedPath.split(separator: "/").map { "/" + $0 }.joined()
  }

  /// Why a text can't be the public URL; nil if it can.
  package static func problem(with text: String) -> String? {
    guard let url = PublicURL(text), !text.contains(where: "?#@;".contains) else {
      return
        "takes an address such as https://runs.example.org or https://ops.example.org:8443/reprise"
    }
    guard let first = url.path.split(separator: "/").first, routes.contains(first) else {
      return nil
    }
    return "can't have a path that begins with /\(first), which is one of the server's own routes"
  }

  var origin: String { (isSecure ? "https://" : "http://") + host + (port.map { ":\($0)" } ?? "") }

  package var description: String { origin + path }

  /// Whether a proxy has forwarded the request from this address. Debian's nginx leaves the port out.
  func isAddressed(by request: Request) -> Bool {
    let given = request.head.authority?.lowercased()
    return given == host || given == "\(host):\(port ?? (isSecure ? 443 : 80))"
  }
}
