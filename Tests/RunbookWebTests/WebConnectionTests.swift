import HTTPTypes
import NIOCore
import NIOEmbedded
import NIOHTTP1
import NIOHTTPTypesHTTP1
import Testing

@testable import RunbookWeb

/// The limits of one connection, on an event loop whose clock the test advances.
@Suite("Slow and greedy web clients")
struct WebConnectionTests {
  private let channel = EmbeddedChannel()

  init() throws {
    try channel.pipeline.syncOperations.addHandlers(
      ByteToMessageHandler(HTTPRequestDecoder()), HTTP1ToHTTPServerCodec(secure: false),
      SingleRequestHandler())
    channel.connect(to: try SocketAddress(ipAddress: "127.0.0.1", port: 1), promise: nil)
  }

  private func receive(_ text: String) throws { try channel.writeInbound(ByteBuffer(string: text)) }

  private func isOpen(after seconds: Int64) -> Bool {
    channel.embeddedEventLoop.advanceTime(by: .seconds(seconds))
    return channel.isActive
  }

  @Test func tricklingDoesNotExtendTheDeadline() throws {
    try receive("POST / HTTP/1.1\r\nContent-Length: 9\r\n\r\n")
    #expect(isOpen(after: 9))
    try receive("a")
    #expect(!isOpen(after: 1))
  }

  @Test func aStreamLastsUntilItsReaderStalls() throws {
    try receive("GET / HTTP/1.1\r\n\r\n")
    let encoder = try channel.pipeline.syncOperations.context(
      handlerType: HTTP1ToHTTPServerCodec.self)
    encoder.writeAndFlush(NIOAny(ByteBuffer(string: "read")), promise: nil)
    #expect(isOpen(after: 3600))
    encoder.write(NIOAny(ByteBuffer(string: "never read")), promise: nil)
    #expect(isOpen(after: 29))
    #expect(!isOpen(after: 1))
  }

  @Test func endlessInputClosesTheConnection() throws {
    try receive("GET / HTTP/1.1\r\n\r\n")
    try receive(String(repeating: "\n", count: 1 << 20))
    #expect(!isOpen(after: 0))
  }
}
