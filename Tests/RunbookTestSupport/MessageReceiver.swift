import Foundation
import Synchronization

@testable import Runbook
@testable import RunbookTransport

/// A chat on loopback, which keeps the messages that it gets.
package final class MessageReceiver: Sendable {
  package struct Message: Sendable {
    package var path: String
    package var fields: [String: String]
    package subscript(_ name: String) -> String { fields[name] ?? "" }
  }

  /// Shared with the server's connections.
  private final class Box: Sendable {
    let messages = Mutex<[Message]>([])
    /// The arguments of all programs of this machine, as they were while a message came.
    let arguments = Mutex("")
  }

  private let box = Box()
  private let server: HTTPServer

  /// - Parameter port: 0 for any that is free.
  package init(port: Int = 0, status: Int = 200) throws {
    server = try HTTPServer(on: "127.0.0.1", port: port) { [box] request in
      let object = try? JSONSerialization.jsonObject(with: Data(request.body)) as? [String: String]
      let path = "/" + request.path.joined(separator: "/")
      box.arguments.withLock { $0 += Self.allArguments() }
      box.messages.withLock { $0.append(Message(path: path, fields: object ?? [:])) }
      return HTTPResponse(status)
    }
  }

  package var port: Int { server.port }
  package var messages: [Message] { box.messages.withLock(\.self) }
  package var arguments: String { box.arguments.withLock(\.self) }
  package func stop() async { await server.stop() }

  private static func allArguments() -> String {
    let all = (try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []
    return all.filter { $0.allSatisfy(\.isNumber) }
      .compactMap { FileManager.default.contents(atPath: "/proc/\($0)/cmdline") }
      .map { String(decoding: $0, as: UTF8.self) }.joined(separator: "\n")
  }
}
