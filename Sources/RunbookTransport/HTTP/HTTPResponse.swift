package struct HTTPResponse: Sendable {
  package enum Body: Sendable {
    case bytes([UInt8])
    /// Streamed until the closure returns; then the connection is closed.
    case stream(@Sendable (HTTPStream) async -> Void)
  }
  package var status: Int
  package var headers: [String: String]
  package var body: Body

  package init(_ status: Int, headers: [String: String] = [:], _ body: Body = .bytes([])) {
    self.status = status
    self.headers = headers
    self.body = body
  }

  /// The status line and headers. Every response closes its connection.
  var head: [UInt8] {
    var text = "HTTP/1.1 \(status) \(Self.reasons[status] ?? "Other")\r\nConnection: close\r\n"
    var headers = headers
    if case .bytes(let bytes) = body { headers["Content-Length"] = String(bytes.count) }
    for (name, value) in headers.sorted(by: { $0.key < $1.key }) {
      // A line break in the value would inject another header.
      let safe = String(value.unicodeScalars.filter { $0.value >= 0x20 && $0.value != 0x7F })
      text += "\(name): \(safe)\r\n"
    }
    return Array((text + "\r\n").utf8)
  }

  private static let reasons = [
    200: "OK", 204: "No Content", 303: "See Other", 304: "Not Modified", 400: "Bad Request",
    401: "Unauthorized", 403: "Forbidden", 404: "Not Found", 405: "Method Not Allowed",
    409: "Conflict", 411: "Length Required", 413: "Content Too Large",
    431: "Request Header Fields Too Large", 500: "Internal Server Error",
    503: "Service Unavailable",
  ]
}

/// Sends the body of a streamed response.
package struct HTTPStream: Sendable {
  let channel: IOChannel

  /// Returns once the queue is nearly empty, so a slow client slows the sender down. False: the client has
  /// disconnected.
  package func send(_ bytes: [UInt8]) async -> Bool {
    if Task.isCancelled { return false }
    if !bytes.isEmpty { channel.write(bytes) }
    await channel.drained(to: 64 << 10)
    return !Task.isCancelled
  }
}
