import Hummingbird
import NIOCore
import Runbook
import RunbookApp

/// What the middleware has established about a request.
struct WebContext: RequestContext {
  var coreContext: CoreRequestContextStorage
  /// The client's IP address.
  let peer: String?
  /// The percent-decoded components of the path.
  var path: [String] = []
  var query: [String: String] = [:]
  var form: [String: String] = [:]
  var language: ReportWords.Language = .en
  var guest: Invitations.Guest?

  init(source: ApplicationRequestContextSource) {
    coreContext = CoreRequestContextStorage(source: source)
    peer = source.channel.remoteAddress?.ipAddress
  }
}
