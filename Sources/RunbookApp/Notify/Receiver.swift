import FoundationEssentials
import RunbookCore
import RunbookReport
import RunbookSystem

/// The kind of receiver that an address names.
enum Receiver: Sendable {
  /// Completes "can't notify the receiver: …". It never quotes the address, which may be secret.
  struct Problem: Error {
    let text: String
    init(_ text: String) { self.text = text }
  }

  case chat(Webhook)
  case mail(MailRelay)
  case pager(PagerDuty)

  init(_ address: String) throws(Problem) {
    let isMail = MailRelay.isNamed(by: address)
    guard isMail || ["http://", "https://"].contains(where: address.hasPrefix),
      address.utf8.allSatisfy({ (0x21...0x7E).contains($0) })
    else { throw Problem("its address is not an HTTP or SMTP URL") }
    guard isMail || address.contains(/^[^?]*\/v2\/enqueue\?(.*&)?routing_key=/) else {
      self = .chat(Webhook(address: address))
      return
    }
    guard let url = URLComponents(string: address), url.fragment == nil,
      url.encodedHost?.wholeMatch(of: /[\w.\-]+|\[[0-9A-Fa-f:.]+\]/) != nil
    else { throw Problem("its address is not a valid URL; are its values percent-encoded?") }
    self = isMail ? .mail(try MailRelay(url)) : .pager(try PagerDuty(url))
  }

  var isPager: Bool {
    if case .pager = self { true } else { false }
  }

  /// For the operator's warnings.
  var name: String {
    if case .mail = self { "mail" } else { "webhook" }
  }
}

extension URLComponents {
  /// `mail.example.org:587`
  var hostAndPort: String { (encodedHost ?? "") + (port.map { ":\($0)" } ?? "") }

  /// Only spellings that need no resolver count.
  var isLoopback: Bool {
    let host = (encodedHost ?? "").lowercased()
    return ["localhost", "[::1]"].contains(host)
      || host.wholeMatch(of: /127(\.(1?[0-9]?[0-9]|2[0-4][0-9]|25[0-5])){3}/) != nil
  }

  func values(of parameter: String) -> [String] {
    (queryItems ?? []).filter { $0.name == parameter }.map { $0.value ?? "" }
  }

  func refuseParameters(but known: [String]) throws(Receiver.Problem) {
    guard (queryItems ?? []).allSatisfy({ known.contains($0.name) }) else {
      throw Receiver.Problem(
        "its address takes only the parameters " + known.joined(separator: " and "))
    }
  }
}
