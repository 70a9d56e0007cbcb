import Foundation
import RunbookTestSupport
import Synchronization

/// Relays PostgreSQL's protocol until a chosen message, and then nothing, without closing the connection:
/// what a server sees of a machine that lost power.
final class SilentRelay: Sendable {
  let port: Int
  private let listener: Int32
  /// Messages until the silence; nil while none is planned.
  private let remaining = Mutex<Int?>(nil)

  init(to target: Int) throws {
    (listener, port) = try Loopback.listen()
    Thread.detachNewThread { [self] in
      while case let client = accept(listener, nil, nil), client >= 0 {
        if let server = try? Loopback.connect(port: target) {
          relay(client, server)
          while isSilent { usleep(50_000) }
          close(server)
        }
        close(client)
      }
      close(listener)
    }
  }

  var isSilent: Bool { remaining.withLock { $0 == 0 } }

  /// Counts Parse, Bind and Sync messages: before a statement, inside it, and before the reply.
  func fallSilent(at message: Int) { remaining.withLock { $0 = message } }
  func restore() { remaining.withLock { $0 = nil } }
  func stop() { shutdown(listener, Int32(SHUT_RDWR)) }

  private func relay(_ client: Int32, _ server: Int32) {
    var on: Int32 = 1
    for end in [client, server] { setsockopt(end, Int32(IPPROTO_TCP), TCP_NODELAY, &on, 4) }
    var buffer = [UInt8](repeating: 0, count: 1 << 16)
    // The startup message has no type byte.
    var headerSize = 4
    while true {
      var ends = [client, server].map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
      poll(&ends, 2, -1)
      if ends[1].revents != 0 {
        let count = read(server, &buffer, buffer.count)
        guard count > 0, send(client, buffer, count, Int32(MSG_NOSIGNAL)) == count else { return }
      }
      guard ends[0].revents != 0 else { continue }
      guard let header = receive(headerSize, client),
        let body = receive(header.suffix(4).reduce(0) { $0 << 8 | Int($1) } - 4, client)
      else { return }
      headerSize = 5
      if "PBS".utf8.contains(header[0]) { remaining.withLock { $0 = $0.map { $0 - 1 } } }
      if isSilent { return }
      send(server, header + body, header.count + body.count, Int32(MSG_NOSIGNAL))
    }
  }

  private func receive(_ count: Int, _ socket: Int32) -> [UInt8]? {
    var bytes = [UInt8](repeating: 0, count: count)
    return count == 0 || recv(socket, &bytes, count, Int32(MSG_WAITALL)) == count ? bytes : nil
  }
}
