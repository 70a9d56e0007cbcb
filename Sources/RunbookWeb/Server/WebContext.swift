import HTTPTypes
import Hummingbird
import NIOCore
import RunbookApp
import RunbookCore
import RunbookReport

/// What the middleware has established about a request.
struct WebContext: RequestContext {
  var coreContext: CoreRequestContextStorage
  /// The client's IP address.
  let peer: String?
  /// The percent-decoded components of the path.
  var path: [String] = []
  var query: [String: String] = [:]
  var form: [String: String] = [:]
  /// The body of a request that changes something.
  var body: [UInt8] = []
  var language: ReportWords.Language = .en
  var zone: BrowserZone = BrowserZone()
  var guest: Invitations.Guest?
  /// The runbooks that anyone can start here.
  var offered: Offering?
  /// The guest sent a bearer token. Unlike a cookie, a browser never adds one by itself.
  var hasToken: Bool = false
  var signOut: PageFrame.SignOut = .form
  let visitor: AccessLog.Visitor = AccessLog.Visitor()

  init(source: ApplicationRequestContextSource) {
    coreContext = CoreRequestContextStorage(source: source)
    peer = source.channel.remoteAddress?.ipAddress
  }
}

extension Request {
  var isForAPI: Bool { uri.path.split(separator: "/").first == "api" }
  var changesSomething: Bool { ![.get, .head].contains(method) }

  func header(_ name: String) -> String? { HTTPField.Name(name).flatMap { headers[$0] } }
}
