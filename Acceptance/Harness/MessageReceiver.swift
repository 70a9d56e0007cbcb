import Foundation
import Glibc
import Synchronization

/// A chat on loopback, which keeps the messages that it gets.
final class MessageReceiver: Sendable {
  struct Message: Sendable {
    var path: String
    var fields: [String: String]
    var size: Int
    var time = ContinuousClock.now
    subscript(_ name: String) -> String { fields[name] ?? "" }
  }

  /// Shared with the server's connections.
  private final class Box: Sendable {
    let messages = Mutex<[Message]>([])
    /// The arguments of all programs of this machine, as they were while a message came.
    let arguments = Mutex("")
  }

  private let box = Box()
  private let listener: Int32
  let port: Int

  /// - Parameter port: 0 for any that is free.
  convenience init(port: Int = 0, status: Int = 200) throws {
    try self.init(port: port) { _, _ in (status, [:]) }
  }

  /// - Parameter respond: gets each message and the number of those before it.
  init(
    port: Int = 0, respond: @escaping @Sendable (Message, Int) -> (Int, [String: String])
  ) throws {
    (listener, self.port) = try Loopback.listen(port: port)
    Thread.detachNewThread { [box, listener] in
      while case let client = accept(listener, nil, nil), client >= 0 {
        defer { close(client) }
        guard let message = Self.message(from: client) else { continue }
        box.arguments.withLock { $0 += Self.allArguments() }
        let (status, headers) = box.messages.withLock {
          $0.append(message)
          return respond(message, $0.count - 1)
        }
        let lines =
          ["HTTP/1.1 \(status) Answer", "Content-Length: 0", "Connection: close"]
          + headers.map { "\($0): \($1)" }
        let response = lines.joined(separator: "\r\n") + "\r\n\r\n"
        send(client, response, response.utf8.count, Int32(MSG_NOSIGNAL))
      }
    }
  }

  deinit {
    stop()
    close(listener)
  }

  var messages: [Message] { box.messages.withLock(\.self) }
  var arguments: String { box.arguments.withLock(\.self) }
  func stop() { shutdown(listener, Int32(SHUT_RDWR)) }

  /// Nil unless a whole POST arrives.
  private static func message(from client: Int32) -> Message? {
    var received = Data()
    var buffer = [UInt8](repeating: 0, count: 1 << 16)
    while case let count = read(client, &buffer, buffer.count), count > 0 {
      received += buffer[..<count]
      guard let gap = received.firstRange(of: Data("\r\n\r\n".utf8)) else { continue }
      let head = String(decoding: received[..<gap.lowerBound], as: UTF8.self)
      guard let path = head.prefixMatch(of: /POST ([^ ?]+)/)?.1,
        let size = head.firstMatch(of: /(?i)content-length: *(\d+)/).flatMap({ Int($0.1) })
      else { return nil }
      let body = Data(received[gap.upperBound...])
      if body.count < size { continue }
      let fields = try? JSONSerialization.jsonObject(with: body) as? [String: String]
      return Message(path: String(path), fields: fields ?? [:], size: body.count)
    }
    return nil
  }

  private static func allArguments() -> String {
    let all = (try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []
    return all.filter { $0.allSatisfy(\.isNumber) }
      .compactMap { FileManager.default.contents(atPath: "/proc/\($0)/cmdline") }
      .map { String(decoding: $0, as: UTF8.self) }.joined(separator: "\n")
  }
}
