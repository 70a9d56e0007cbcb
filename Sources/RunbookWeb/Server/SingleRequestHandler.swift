import HTTPTypes
import NIOCore
import NIOHTTP1
import NIOHTTPTypes
import NIOHTTPTypesHTTP1
import RunbookCore

/// Allows one request per connection, within a deadline. Leftover bytes can then never be taken
/// for a second request, which would be trusted if it came through the authenticating proxy.
final class SingleRequestHandler: ChannelDuplexHandler, RemovableChannelHandler {
  typealias InboundIn = HTTPRequestPart
  typealias OutboundIn = HTTPResponsePart
  typealias OutboundOut = HTTPResponsePart

  private var isRequestComplete: Bool = false
  private var hasOversizedHeaders: Bool = false
  private var deadline: Scheduled<Void>?

  /// For the client to close its end after the response.
  private static let lingerTimeout: TimeAmount = .seconds(2)

  func handlerAdded(context: ChannelHandlerContext) {
    deadline = context.channel.close(after: .seconds(Int64(Limits.requestSeconds)))
    do {
      // Hummingbird lets an application add handlers only after its codec.
      let pipeline = context.pipeline.syncOperations
      let codec = try pipeline.handler(type: HTTP1ToHTTPServerCodec.self)
      try pipeline.addHandler(OriginFormHandler(), position: .before(codec))
      try pipeline.addHandler(TrafficLimitHandler(), position: .first)
    } catch {
      context.close(promise: nil)
    }
  }

  func handlerRemoved(context: ChannelHandlerContext) { deadline?.cancel() }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    if isRequestComplete { return }
    if case .end = unwrapInboundIn(data) {
      isRequestComplete = true
      deadline?.cancel()
    }
    context.fireChannelRead(data)
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    if isRequestComplete, error is HTTPParserError { return }
    if case HTTPParserError.headerOverflow = error { hasOversizedHeaders = true }
    context.fireErrorCaught(error)
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    context.fireUserInboundEventTriggered(event)
    // A client that has closed its end is assumed to have stopped reading too.
    if case ChannelEvent.inputClosed = event { context.close(promise: nil) }
  }

  func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    switch unwrapOutboundIn(data) {
    case .head(var head):
      head.headerFields[.connection] = "close"
      // Hummingbird responds to every parser error with 400.
      if hasOversizedHeaders { head.status = .requestHeaderFieldsTooLarge }
      context.write(wrapOutboundOut(.head(head)), promise: promise)
    case .body: context.write(data, promise: promise)
    case .end:
      let (channel, written) = (context.channel, context.write(data))
      written.cascade(to: promise)
      // Closing at once, with input unread, would reset the connection and lose the response.
      written.whenComplete { _ in
        channel.close(mode: .output, promise: nil)
        _ = channel.close(after: Self.lingerTimeout)
      }
    }
  }
}
