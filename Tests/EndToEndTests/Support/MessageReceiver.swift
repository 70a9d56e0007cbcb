import Foundation
import Hummingbird
import Synchronization

@testable import RunbookWeb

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
  private let server: WebServer

  /// - Parameter port: 0 for any that is free.
  convenience init(port: Int = 0, status: Int = 200) async throws {
    try await self.init(port: port) { _, _ in (status, [:]) }
  }

  /// - Parameter respond: gets each message and the number of those before it.
  init(
    port: Int = 0, respond: @escaping @Sendable (Message, Int) -> (Int, HTTPFields)
  ) async throws {
    let router = Router(context: WebContext.self)
    let receive: @Sendable (Request, WebContext) async throws -> Response = { [box] request, _ in
      let body = Data(try await request.body.collect(upTo: 1 << 20).readableBytesView)
      let object = try? JSONSerialization.jsonObject(with: body) as? [String: String]
      let path = request.uri.path
      box.arguments.withLock { $0 += Self.allArguments() }
      let message = Message(path: path, fields: object ?? [:], size: body.count)
      let (status, headers) = box.messages.withLock {
        $0.append(message)
        return respond(message, $0.count - 1)
      }
      return Response(status: .init(code: status), headers: headers)
    }
    router.post("/", use: receive).post("**", use: receive)
    let responder = SubPathResponder(root: "", next: router.buildResponder())
    server = try await WebServer(responder, host: "127.0.0.1", port: port)
  }

  var port: Int { server.port }
  var messages: [Message] { box.messages.withLock(\.self) }
  var arguments: String { box.arguments.withLock(\.self) }
  func stop() async { await server.stop() }

  private static func allArguments() -> String {
    let all = (try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []
    return all.filter { $0.allSatisfy(\.isNumber) }
      .compactMap { FileManager.default.contents(atPath: "/proc/\($0)/cmdline") }
      .map { String(decoding: $0, as: UTF8.self) }.joined(separator: "\n")
  }
}
