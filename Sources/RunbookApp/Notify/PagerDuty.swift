import FoundationEssentials
import RunbookCore
import RunbookReport

/// `https://HOST/v2/enqueue?routing_key=KEY`: PagerDuty's Events API v2. Blocks the calling thread.
struct PagerDuty: Sendable {
  /// Without the query: the key belongs in the body, and a proxy's log has no need of it.
  private let endpoint: Webhook
  private let routingKey: String
  private let severity: String

  private static let severities: [String] = ["critical", "error", "warning", "info"]

  init(_ url: URLComponents) throws(Receiver.Problem) {
    try url.refuseParameters(but: ["routing_key", "severity"])
    guard url.scheme == "https" || url.isLoopback else {
      throw Receiver.Problem("a routing key is not sent without TLS; use https://")
    }
    routingKey = url.values(of: "routing_key").last ?? ""
    severity = url.values(of: "severity").last ?? "error"
    guard !routingKey.isEmpty else { throw Receiver.Problem("its routing key is empty") }
    guard Self.severities.contains(severity) else {
      throw Receiver.Problem("its severity is not critical, error, warning or info")
    }
    let login: String? = url.percentEncodedUser.map { "\($0):\(url.percentEncodedPassword ?? "")@" }
    endpoint = Webhook(
      address: "\(url.scheme ?? "")://\(login ?? "")\(url.hostAndPort)\(url.percentEncodedPath)",
      avoidsProxy: url.isLoopback)
  }

  /// Stops at the first that is not accepted. Sending the others again does no harm.
  func send(_ events: [PagerEvent]) -> Delivery {
    for event in events {
      let json = event.json(routingKey: routingKey, severity: severity)
      let delivery = endpoint.post(json: json).delivery
      if !delivery.isAccepted { return delivery }
    }
    return .accepted()
  }
}
