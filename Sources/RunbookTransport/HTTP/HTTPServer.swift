import Glibc
import RunbookSystem
import Synchronization

/// A small HTTP/1.1 server for the few people who watch runs.
///
/// Each connection carries one request, so leftover bytes can never be mistaken for part of the next. A
/// request has ten seconds to arrive, and a client that reads nothing for 30 seconds is disconnected. At most
/// `mostConnections` are served at a time; the others wait.
///
/// A class because it owns a port until it is stopped.
package final class HTTPServer: Sendable {
  package typealias Handler = @Sendable (HTTPRequest) async -> HTTPResponse

  package struct Failure: Error {
    package var reason: String
  }

  private static let mostConnections = 512

  /// The port it listens on; chosen by the system if 0 was requested.
  package let port: Int
  private let thread: IOThread

  /// Listens on the first address of a name, such as `127.0.0.1`.
  package init(
    on name: String, port: Int, handler: @escaping Handler
  ) throws(Failure) {
    let descriptor = try Self.listen(on: name, port: port)
    guard let thread = IOThread() else {
      close(descriptor)
      throw Failure(reason: "the system has no thread left")
    }
    self.thread = thread
    self.port = Self.port(of: descriptor)
    let open = OpenConnections()
    _ = thread.adopt {
      HTTPListener(
        descriptor, isFull: { open.count.load(ordering: .relaxed) >= Self.mostConnections }
      ) { accepted, peer in
        let link = HTTPLink()
        open.count.add(1, ordering: .relaxed)
        let member = thread.adopt {
          HTTPConnection(accepted, peer: peer, link: link, handler: handler) {
            open.count.subtract(1, ordering: .relaxed)
          }
        }
        // No race: this same thread builds the member later, when the channel is already set.
        link.channel.withLock { $0 = IOChannel(thread: thread, member: member) }
      }
    }
  }

  /// Ends all connections.
  package func stop() async { await thread.stop() }

  private static func listen(on name: String, port: Int) throws(Failure) -> Int32 {
    let addresses: [NameLookup.Address]
    do {
      addresses = try NameLookup.addresses(of: name, port: port, by: Deadline(after: .seconds(10)))
    } catch {
      throw Failure(reason: error.reason)
    }
    guard let address = addresses.first else { throw Failure(reason: "the name has no address") }
    let type = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue)
    let descriptor = socket(address.family, type, 0)
    guard descriptor >= 0 else { throw Failure(reason: systemMessage()) }
    // Lets a restarted server bind while old connections are still in TIME_WAIT.
    TCPConnection.set(descriptor, SOL_SOCKET, SO_REUSEADDR, 1)
    let code = address.bytes.withUnsafeBytes { bytes in
      bind(
        descriptor, bytes.baseAddress!.assumingMemoryBound(to: sockaddr.self),
        socklen_t(bytes.count))
    }
    guard code == 0, Glibc.listen(descriptor, 128) == 0 else {
      let reason = systemMessage()
      close(descriptor)
      throw Failure(reason: reason)
    }
    return descriptor
  }

  private static func port(of descriptor: Int32) -> Int {
    var address = sockaddr_storage()
    var size = socklen_t(MemoryLayout<sockaddr_storage>.size)
    return withUnsafeMutablePointer(to: &address) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { address in
        getsockname(descriptor, address, &size)
        return Int(NumericAddress(address, size).port) ?? 0
      }
    }
  }
}

/// Counts open connections. A class because it is created on one thread and updated on the I/O thread.
private final class OpenConnections: Sendable {
  let count = Atomic(0)
}

/// A socket address as numeric host and port.
private struct NumericAddress {
  var host: String
  var port: String

  init(_ address: UnsafePointer<sockaddr>, _ size: socklen_t) {
    var host = [CChar](repeating: 0, count: 64)
    var port = [CChar](repeating: 0, count: 16)
    getnameinfo(
      address, size, &host, socklen_t(host.count), &port, socklen_t(port.count),
      NI_NUMERICHOST | NI_NUMERICSERV)
    func text(_ buffer: [CChar]) -> String {
      String(decoding: buffer.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
    }
    self.host = text(host)
    self.port = text(port)
  }
}

/// The listening socket.
private final class HTTPListener: IOMember {
  private let descriptor: Int32
  private let isFull: () -> Bool
  private let accepted: (Int32, _ peer: String) -> Void
  let hasBacklog = false

  init(
    _ descriptor: Int32, isFull: @escaping () -> Bool,
    accepted: @escaping (Int32, _ peer: String) -> Void
  ) {
    self.descriptor = descriptor
    self.isFull = isFull
    self.accepted = accepted
  }

  func addInterests(to entries: inout [pollfd]) {
    if !isFull() { entries.append(pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)) }
  }

  func serve(_ ready: ArraySlice<pollfd>) -> IOProgress {
    while !isFull() {
      var address = sockaddr_storage()
      var size = socklen_t(MemoryLayout<sockaddr_storage>.size)
      let (connection, peer) = withUnsafeMutablePointer(to: &address) {
        $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { address in
          let connection = accept(descriptor, address, &size)
          return (connection, connection < 0 ? "" : NumericAddress(address, size).host)
        }
      }
      guard connection >= 0 else {
        // Out of descriptors: pause, or `accept` would fail in a busy loop.
        if errno == EMFILE || errno == ENFILE { poll(nil, 0, 50) }
        return .open
      }
      _ = fcntl(connection, F_SETFD, FD_CLOEXEC)
      setNonBlocking(connection)
      TCPConnection.tune(connection)
      accepted(connection, peer)
    }
    return .open
  }

  func queue(_ bytes: [UInt8]) {}
  func dispose() { close(descriptor) }
}

/// Passes a connection its own channel. A class because the listener and the connection share it.
private final class HTTPLink: Sendable {
  let channel = Mutex<IOChannel?>(nil)
}

/// One request and its response.
private final class HTTPConnection: IOMember {
  private enum Phase {
    case reading(HTTPReader)
    case answering(Task<Void, Never>?)
    /// The response is sent. Input is still drained: closing with unread bytes resets the connection, and the
    /// client could lose the response.
    case leaving
  }

  /// The limit on bytes after the request; no legitimate client sends more.
  private static let mostAfterRequest = 1 << 20
  private static let patience = (request: Duration.seconds(10), reader: Duration.seconds(30))

  private let descriptor: Int32
  private let peer: String
  private let link: HTTPLink
  private let handler: HTTPServer.Handler
  private let gone: () -> Void
  private var traffic = PipeTraffic()
  private var phase = Phase.reading(HTTPReader())
  private var isComplete = false
  private var countAfterRequest = 0
  private(set) var wakeAt: Deadline? = Deadline(after: patience.request)

  var hasBacklog: Bool { traffic.hasBacklog }
  var waitingCount: Int { traffic.waitingCount }

  init(
    _ descriptor: Int32, peer: String, link: HTTPLink, handler: @escaping HTTPServer.Handler,
    gone: @escaping () -> Void
  ) {
    self.descriptor = descriptor
    self.peer = peer
    self.link = link
    self.handler = handler
    self.gone = gone
  }

  func addInterests(to entries: inout [pollfd]) {
    let events = POLLIN | (traffic.isWriting ? POLLOUT : 0)
    entries.append(pollfd(fd: descriptor, events: Int16(events), revents: 0))
  }

  func serve(_ ready: ArraySlice<pollfd>) -> IOProgress {
    traffic.beginTurn()
    var pieces: [[UInt8]] = []
    let isOpen = traffic.read(descriptor) { pieces.append($0) }
    // Parse only after `read` has returned: a refusal queues its response on the same `traffic`.
    for piece in pieces { take(piece) }
    // A client that has closed its end is assumed to have stopped reading too.
    if !isOpen || wakeAt?.hasPassed ?? false || countAfterRequest > Self.mostAfterRequest {
      return .finished
    }
    let before = traffic.waitingCount
    traffic.write(to: descriptor)
    if case .leaving = phase { return .open }
    if case .reading = phase { return .open }
    if traffic.isWriting {
      if wakeAt == nil || traffic.waitingCount < before {
        wakeAt = Deadline(after: Self.patience.reader)
      }
    } else {
      wakeAt = nil
      if isComplete {
        phase = .leaving
        shutdown(descriptor, Int32(SHUT_WR))
        wakeAt = Deadline(after: .seconds(2))
      }
    }
    return .open
  }

  /// An empty piece marks the end of the response.
  func queue(_ bytes: [UInt8]) {
    if bytes.isEmpty { isComplete = true } else { traffic.queue(bytes) }
  }

  func dispose() {
    if case .answering(let task) = phase { task?.cancel() }
    close(descriptor)
    gone()
  }

  private func take(_ bytes: [UInt8]) {
    guard case .reading(var reader) = phase else {
      countAfterRequest += bytes.count
      return
    }
    // Drop the second reference to the reader, or each piece would copy its whole buffer.
    phase = .answering(nil)
    switch reader.take(bytes) {
    case .incomplete: phase = .reading(reader)
    case .refused(let status):
      wakeAt = nil
      queue(HTTPResponse(status).head)
      queue([])
    case .request(var request):
      wakeAt = nil
      request.peer = peer
      guard let channel = link.channel.withLock(\.self) else { return }
      phase = .answering(Self.begin(request, handler, channel))
    }
  }

  private static func begin(
    _ request: HTTPRequest, _ handler: @escaping HTTPServer.Handler, _ channel: IOChannel
  ) -> Task<Void, Never> {
    Task {
      let response = await handler(request)
      channel.write(response.head)
      if request.method != "HEAD" {
        switch response.body {
        case .bytes(let bytes): if !bytes.isEmpty { channel.write(bytes) }
        case .stream(let send): await send(HTTPStream(channel: channel))
        }
      }
      channel.write([])
    }
  }
}
