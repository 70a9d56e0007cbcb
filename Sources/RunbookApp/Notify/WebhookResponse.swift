import CSpawn
import Glibc
import RunbookCore

/// What a receiver's response means for the message.
struct WebhookResponse: Sendable {
  let status: Int
  /// The `Retry-After` header in milliseconds, at most an hour.
  let retryAfter: Int?

  var delivery: Delivery {
    if isAccepted { return .accepted() }
    let text = "responded with status \(status)"
    return isRefusal
      ? .refused(text)
      : .failed(text, retryAfter: retryAfter, mayBeMessage: status == 500 && retryAfter == nil)
  }

  var isAccepted: Bool { (200..<300).contains(status) }

  /// Sending the same message again would get the same response. Redirects are not followed.
  var isRefusal: Bool {
    (300..<500).contains(status) && ![408, 425, 429].contains(status) && retryAfter == nil
  }

  /// - Parameter headers: what `curl --dump-header` writes. The responses of a proxy and interim
  ///   responses come before the final one.
  init?(headers: [UInt8], now: Timestamp) {
    let lines = headers.split { $0 == 0x0D || $0 == 0x0A }.map {
      String(decoding: $0, as: UTF8.self)
    }
    guard let start = lines.lastIndex(where: { $0.hasPrefix("HTTP/") }),
      let status = lines[start].split(separator: " ").dropFirst().first.flatMap({ Int($0) })
    else { return nil }
    func value(_ name: String) -> String? {
      lines[start...].first { $0.lowercased().hasPrefix(name + ":") }.map {
        $0.dropFirst(name.count + 1).split(whereSeparator: \.isWhitespace).joined(separator: " ")
      }
    }
    // A date counts from the receiver's own clock, which may differ from ours.
    let sent = value("date").flatMap(Self.seconds) ?? Double(now.milliseconds) / 1000
    let wait = value("retry-after").flatMap { text in
      text.utf8.allSatisfy { (0x30...0x39).contains($0) }
        ? Double(text) : Self.seconds(ofDate: text).map { $0 - sent }
    }
    self.status = status
    retryAfter = wait.map { Int(min(max($0, 0), Double(Limits.retryAfterSeconds)) * 1000) }
  }

  /// Reads the three formats of RFC 9110: `Sun, 06 Nov 1994 08:49:37 GMT`,
  /// `Sunday, 06-Nov-94 08:49:37 GMT` and `Sun Nov  6 08:49:37 1994`.
  private static func seconds(ofDate text: String) -> Double? {
    for format in ["%a, %d %b %Y %T", "%a, %d-%b-%y %T", "%a %b %d %T %Y"] {
      var parts = tm()
      if strptime(text, format, &parts) != nil { return Double(timegm(&parts)) }
    }
    return nil
  }
}
