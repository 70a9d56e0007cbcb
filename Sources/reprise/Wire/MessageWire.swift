import Glibc
import Runbook
import RunbookSystem

/// JSON-RPC 2.0 over standard input and output, for editors and assistants.
///
/// Invalid input gets an error response and is skipped. No input can crash the program or take more memory
/// than one message of the maximum size.
struct MessageWire {
  enum Framing {
    /// Editors put `Content-Length: BYTES` and an empty line before each message.
    case header
    /// Assistants write each message on a line of its own.
    case line
  }
  struct Message {
    var method: String
    /// nil for a notification, which gets no response.
    var id: JSON?
    var parameters: JSON
  }
  enum Input {
    case message(Message)
    /// The timeout passed without input.
    case quiet
    case end
  }
  /// Why a request has no result.
  struct Refusal: Error {
    var code: Int
    var message: String
    var data: JSON?

    static func parameters(_ message: String) -> Refusal { Refusal(code: -32602, message: message) }
    static func method(_ name: String) -> Refusal {
      Refusal(code: -32601, message: "there is no method `\(name)`")
    }
    static func failed(_ message: String) -> Refusal { Refusal(code: -32803, message: message) }
  }

  /// The size limit of a message. The largest carry one hand-written file, which is never longer.
  static let limit = 64 << 20

  private let framing: Framing
  private var buffer: [UInt8] = []
  private var position = 0
  private var isTooLong = false

  init(_ framing: Framing) { self.framing = framing }

  // MARK: - Reading

  /// The next message.
  ///
  /// - Parameter milliseconds: how long to wait for its first byte; -1 is for ever.
  mutating func next(milliseconds: Int32 = -1) -> Input {
    while true {
      if position == buffer.count, milliseconds >= 0 {
        var waiting = pollfd(fd: 0, events: Int16(POLLIN), revents: 0)
        if poll(&waiting, 1, milliseconds) == 0 { return .quiet }
      }
      isTooLong = false
      guard let bytes = framing == .line ? line() : framed() else { return .end }
      if isTooLong {
        refuse(nil, Refusal(code: -32600, message: "the message is longer than 64 MiB"))
      } else if !bytes.allSatisfy({ $0 == 0x20 || $0 == 0x09 || $0 == 0x0D }) {
        if let message = message(bytes) { return .message(message) }
      }
    }
  }

  /// Parses a message. Returns nil for invalid input, after sending an error, and for a response, since we
  /// send no requests.
  private func message(_ bytes: [UInt8]) -> Message? {
    let value: JSON
    do {
      value = try JSONReader.parse(bytes)
    } catch {
      let reason = (error as? JSONSyntaxError)?.reason ?? "it is no JSON"
      refuse(nil, Refusal(code: -32700, message: "this is no message: \(reason)"))
      return nil
    }
    let id = value["id"]
    guard case .string(let method)? = value["method"] else {
      if value["result"] == nil, value["error"] == nil {
        refuse(id, Refusal(code: -32600, message: "this is no request: it has no method"))
      }
      return nil
    }
    return Message(method: method, id: id, parameters: value["params"] ?? .object([]))
  }

  /// Reads the headers and returns the body; nil at the end of input.
  private mutating func framed() -> [UInt8]? {
    var length: Int?
    while let bytes = line() {
      let line = String(decoding: bytes, as: UTF8.self).filter { $0 != "\r" && $0 != " " }
      if line.isEmpty {
        if let length { return take(length) }
        continue
      }
      let parts = line.lowercased().split(separator: ":", maxSplits: 1)
      guard parts.count == 2, parts[0] == "content-length" else { continue }
      length = Int(parts[1]).flatMap { $0 < 0 ? nil : $0 }
    }
    return nil
  }

  /// Reads one line, without its line break; nil at the end of input.
  private mutating func line() -> [UInt8]? {
    var line: [UInt8] = []
    while position < buffer.count || refill() {
      let end = buffer[position...].firstIndex(of: 0x0A)
      keep(buffer[position..<(end ?? buffer.count)], in: &line)
      position = end.map { $0 + 1 } ?? buffer.count
      if end != nil { return line }
    }
    return line.isEmpty ? nil : line
  }

  private mutating func take(_ length: Int) -> [UInt8]? {
    var bytes: [UInt8] = []
    var rest = length
    while rest > 0 {
      guard position < buffer.count || refill() else { return nil }
      let count = min(rest, buffer.count - position)
      keep(buffer[position..<position + count], in: &bytes)
      position += count
      rest -= count
    }
    return bytes
  }

  private mutating func keep(_ piece: ArraySlice<UInt8>, in bytes: inout [UInt8]) {
    if bytes.count + piece.count > Self.limit { isTooLong = true }
    if isTooLong { bytes = [] } else { bytes += piece }
  }

  private mutating func refill() -> Bool {
    position = 0
    buffer = [UInt8](unsafeUninitializedCapacity: 1 << 16) { storage, count in
      var got = read(0, storage.baseAddress, storage.count)
      while got < 0, errno == EINTR { got = read(0, storage.baseAddress, storage.count) }
      count = max(0, got)
    }
    return !buffer.isEmpty
  }

  // MARK: - Writing

  func answer(_ id: JSON?, _ result: JSON) {
    guard let id else { return }
    write(["jsonrpc": "2.0", "id": id, "result": result])
  }

  func refuse(_ id: JSON?, _ refusal: Refusal) {
    var error: JSON = ["code": .int(refusal.code), "message": .string(refusal.message)]
    if let data = refusal.data, case .object(let members) = error {
      error = .object(members + [.init(key: "data", value: data)])
    }
    write(["jsonrpc": "2.0", "id": id ?? .null, "error": error])
  }

  func notify(_ method: String, _ parameters: JSON) {
    write(["jsonrpc": "2.0", "method": .string(method), "params": parameters])
  }

  private func write(_ message: JSON) {
    var json = JSONWriter()
    message.write(to: &json)
    switch framing {
    case .header:
      Output.standard.write(Array("Content-Length: \(json.bytes.count)\r\n\r\n".utf8) + json.bytes)
    case .line: Output.standard.write(json.bytes + [0x0A])
    }
  }
}
