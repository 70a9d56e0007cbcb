import FoundationEssentials
import Glibc
import RunbookCore
import RunbookSystem
import Synchronization
import SystemPackage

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
  enum Input {
    case message(RPC.Request)
    /// The timeout passed without input.
    case quiet
    case end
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
        refuse(nil, .request("the message is longer than 64 MiB"))
      } else if !bytes.allSatisfy({ $0 == 0x20 || $0 == 0x09 || $0 == 0x0D }) {
        if let message = message(bytes) { return .message(message) }
      }
    }
  }

  /// Parses a message. Returns nil for invalid input, after sending an error, and for a response, since we
  /// send no requests.
  private func message(_ bytes: [UInt8]) -> RPC.Request? {
    // Invalid UTF-8 is replaced, so that one bad byte does not cost a whole document.
    let data = Data(String(decoding: bytes, as: UTF8.self).utf8)
    do {
      let header = try JSONDecoder().decode(RPC.Header.self, from: data)
      if let method = header.method {
        return RPC.Request(method: method, id: header.id, data: data)
      }
      if !header.isResponse { refuse(header.id, .request("the request has no method")) }
    } catch DecodingError.dataCorrupted {
      refuse(nil, RPC.Failure(code: -32700, message: "the message is not valid JSON"))
    } catch {
      refuse(nil, .request("the message is not a request"))
    }
    return nil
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
    buffer = (try? FileDescriptor.standardInput.read(upTo: 1 << 16)) ?? []
    return !buffer.isEmpty
  }

  // MARK: - Writing

  func answer(_ id: RPC.Scalar?, _ result: (any Encodable)?) {
    if let id { write(.result(id, result)) }
  }

  func refuse(_ id: RPC.Scalar?, _ failure: RPC.Failure) { write(.failure(id, failure)) }

  func notify(_ method: String, _ parameters: some Encodable) {
    write(.notification(method, parameters))
  }

  /// Keeps messages from different threads apart.
  private static let writing: Mutex<Void> = Mutex(())

  private func write(_ message: RPC.Outgoing) {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    guard let body = try? [UInt8](encoder.encode(message)) else {
      preconditionFailure("only non-finite numbers fail to encode, and no message has any")
    }
    let bytes =
      framing == .line ? body + [0x0A] : Array("Content-Length: \(body.count)\r\n\r\n".utf8) + body
    Self.writing.withLock { _ in Output.standard.write(bytes) }
  }
}
