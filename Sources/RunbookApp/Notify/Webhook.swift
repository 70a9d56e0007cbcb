import RunbookCore
import RunbookReport
import RunbookSystem

/// A receiver's URL, to which JSON is posted. Blocks the calling thread.
struct Webhook: Sendable {
  let address: String
  var avoidsProxy: Bool = false

  /// Posts the message, and a short form of it if the receiver finds it too large.
  func post(_ message: ChatMessage) -> Delivery {
    let service = ChatMessage.Service(address: address)
    let whole = message.json(for: service)
    let (delivery, status) = post(json: whole)
    guard status == 413 else { return delivery }
    let short = message.json(for: service, limit: Limits.shortChatBytes)
    return short == whole ? delivery : post(json: short).delivery
  }

  func post(json: String) -> (delivery: Delivery, status: Int?) {
    var curl = Curl(url: address, protocols: "http,https")
    curl.set("header", "Content-Type: application/json")
    curl.set("data-raw", json)
    if avoidsProxy { curl.set("noproxy", "*") }
    var response: WebhookResponse?
    let delivery = curl.run { exitStatus, headers in
      if exitStatus == 0 { response = WebhookResponse(headers: headers, now: SystemClock().now()) }
      return response?.delivery
    }
    return (delivery, response?.status)
  }
}
