import HTTPTypes
import Hummingbird

/// A reverse proxy that authenticates users, and names them and their groups in request headers.
package struct TrustedProxy: Sendable {
  let address: String
  private let userHeader: String
  private let groupsHeader: String?
  let signOutURL: String?

  package init(address: String, userHeader: String, groupsHeader: String?, signOutURL: String?) {
    self.address = address
    self.userHeader = userHeader.lowercased()
    self.groupsHeader = groupsHeader?.lowercased()
    self.signOutURL = signOutURL
  }

  /// Nil if the request names nobody. `groups` is nil if the proxy is not set up to name any.
  func user(of request: Request) -> (name: String, groups: [String]?)? {
    func values(_ header: String) -> [String] {
      request.headers.filter { $0.name.canonicalName == header }.map(\.value)
    }
    let (names, lists) = (values(userHeader), groupsHeader.map(values))
    // If a header occurs twice, one of them is not from the proxy.
    guard names.count == 1, (1...256).contains(names[0].count), !names[0].contains("\t"),
      lists?.count ?? 0 <= 1
    else {
      return nil
    }
    return (names[0], lists?.flatMap { $0.split(separator: /\s*,\s*/).map(String.init) })
  }
}
