/// A complete request that is within the size limits.
package struct HTTPRequest: Sendable {
  /// `GET`, `HEAD` or `POST`.
  package var method: String
  /// The names between the slashes of its path, decoded.
  package var path: [String]
  /// The parameters of the query string, decoded.
  package var query: [String: String]
  /// Keyed by lower-case name. The values of a repeated header are joined with commas (cookies: semicolons).
  package var headers: [String: String]
  /// The names of headers that occurred more than once.
  package var repeated: Set<String> = []
  package var body: [UInt8] = []
  /// The client's address.
  package var peer = ""

  /// The fields of a form that was sent.
  package var form: [String: String] {
    Self.fields(String(decoding: body, as: UTF8.self)[...]) ?? [:]
  }

  package func cookie(_ name: String) -> String? {
    for pair in (headers["cookie"] ?? "").split(separator: ";") {
      let parts = pair.drop { $0 == " " }.split(
        separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      if parts.count == 2, parts[0] == name { return String(parts[1]) }
    }
    return nil
  }
}

/// Parses one request incrementally. It is strict, because a lenient parser and a lenient proxy in front of
/// it may read the same bytes as different requests.
struct HTTPReader {
  enum Progress {
    case incomplete
    case request(HTTPRequest)
    /// With the HTTP status to answer.
    case refused(Int)
  }

  private static let mostHead = 16 << 10
  private static let mostBody = 64 << 10
  /// Headers that must not repeat: request smuggling exploits parsers that disagree on which one counts.
  private static let single: Set = [
    "host", "content-length", "transfer-encoding", "authorization", "origin",
  ]

  private var bytes: [UInt8] = []
  /// How many bytes have been searched for the end of the head.
  private var scanned = 0
  private var head: (request: HTTPRequest, bodyLength: Int)?

  mutating func take(_ more: [UInt8]) -> Progress {
    bytes += more
    if head == nil {
      guard let end = endOfHead() else {
        return bytes.count > Self.mostHead ? .refused(431) : .incomplete
      }
      guard end <= Self.mostHead else { return .refused(431) }
      switch Self.parse(bytes[..<end]) {
      case .success(let parsed): head = parsed
      case .failure(let refusal): return .refused(refusal.status)
      }
      bytes.removeFirst(end + 4)
    }
    guard let (known, length) = head else { return .incomplete }
    guard length <= Self.mostBody else { return .refused(413) }
    guard bytes.count >= length else { return .incomplete }
    var request = known
    request.body = Array(bytes.prefix(length))
    return .request(request)
  }

  private mutating func endOfHead() -> Int? {
    var position = max(0, scanned - 3)
    while position + 3 < bytes.count {
      if bytes[position] == 0x0D, bytes[position...].starts(with: [0x0D, 0x0A, 0x0D, 0x0A]) {
        return position
      }
      position += 1
    }
    scanned = bytes.count
    return nil
  }

  private struct Refusal: Error {
    var status = 400
  }

  private static func parse(
    _ head: ArraySlice<UInt8>
  ) -> Result<(request: HTTPRequest, bodyLength: Int), Refusal> {
    // Refuse control characters, so that none is ever shown, logged or sent back.
    guard let text = String(validating: head, as: UTF8.self),
      text.unicodeScalars.allSatisfy({
        $0.value >= 0x20 && $0.value != 0x7F || "\r\n\t".unicodeScalars.contains($0)
      })
    else { return .failure(Refusal()) }
    let lines = text.split(separator: "\r\n", omittingEmptySubsequences: false)
    // Refuse a bare CR or LF: only some parsers take it as the end of a line.
    guard !lines.contains(where: { $0.utf8.contains(0x0A) || $0.utf8.contains(0x0D) }) else {
      return .failure(Refusal())
    }
    let words = lines[0].split(separator: " ", omittingEmptySubsequences: false)
    guard words.count == 3, words[2].hasPrefix("HTTP/1."), words[1].hasPrefix("/") else {
      return .failure(Refusal())
    }
    guard ["GET", "HEAD", "POST"].contains(words[0]) else { return .failure(Refusal(status: 405)) }
    var headers: [String: String] = [:]
    var repeated: Set<String> = []
    for line in lines.dropFirst() {
      guard let colon = line.firstIndex(of: ":"), colon > line.startIndex else {
        return .failure(Refusal())
      }
      let name = line[..<colon].lowercased()
      guard name.utf8.allSatisfy({ $0 > 0x20 }) else { return .failure(Refusal()) }
      let value = line[line.index(after: colon)...].trimmed
      if let known = headers[name] {
        guard !single.contains(name) else { return .failure(Refusal()) }
        headers[name] = known + (name == "cookie" ? "; " : ", ") + value
        repeated.insert(name)
      } else {
        headers[name] = value
      }
    }
    if headers["transfer-encoding"] != nil { return .failure(Refusal(status: 411)) }
    let length = headers["content-length"] ?? "0"
    guard !length.isEmpty, length.utf8.allSatisfy({ (0x30...0x39).contains($0) }) else {
      return .failure(Refusal())
    }
    let target = words[1].split(separator: "?", maxSplits: 1, omittingEmptySubsequences: false)
    let names = target[0].split(separator: "/").map { decoded($0, isForm: false) }
    let path = names.compactMap(\.self)
    guard path.count == names.count,
      let query = HTTPRequest.fields(target.count > 1 ? target[1] : "")
    else { return .failure(Refusal()) }
    let request = HTTPRequest(
      method: String(words[0]), path: path, query: query, headers: headers, repeated: repeated)
    return .success((request, Int(length) ?? .max))
  }

  /// Percent-decodes `text`; nil if an escape is malformed or the result is not UTF-8.
  fileprivate static func decoded(_ text: Substring, isForm: Bool) -> String? {
    var bytes: [UInt8] = []
    var rest = Array(text.utf8)[...]
    while let byte = rest.popFirst() {
      switch byte {
      case UInt8(ascii: "%"):
        let digits = rest.prefix(2)
        guard digits.count == 2, !digits.contains(UInt8(ascii: "+")),
          let value = UInt8(String(decoding: digits, as: UTF8.self), radix: 16)
        else { return nil }
        bytes.append(value)
        rest = rest.dropFirst(2)
      case UInt8(ascii: "+") where isForm: bytes.append(0x20)
      default: bytes.append(byte)
      }
    }
    return String(validating: bytes, as: UTF8.self)
  }
}

extension HTTPRequest {
  /// Parses `a=1&b=2`. If a name is repeated, the last value wins.
  fileprivate static func fields(_ text: Substring) -> [String: String]? {
    var fields: [String: String] = [:]
    for pair in text.split(separator: "&") {
      let parts = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      guard let name = HTTPReader.decoded(parts[0], isForm: true),
        let value = HTTPReader.decoded(parts.count > 1 ? parts[1] : "", isForm: true)
      else { return nil }
      fields[name] = value
    }
    return fields
  }
}

extension Substring {
  fileprivate var trimmed: String {
    var text = self
    while let last = text.last, last == " " || last == "\t" { text.removeLast() }
    return String(text.drop { $0 == " " || $0 == "\t" })
  }
}
