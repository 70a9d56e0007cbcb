import NIOCore
import NIOHTTP1

/// Refuses a request for anything but a path, such as `GET http://host/`, whose host a proxy would
/// read differently. It has to precede Hummingbird's codec, which drops that host.
final class OriginFormHandler: ChannelInboundHandler {
  typealias InboundIn = HTTPServerRequestPart

  private var isRefused: Bool = false

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    if case .head(let head) = unwrapInboundIn(data), !head.uri.hasPrefix("/") {
      isRefused = true
      context.fireErrorCaught(HTTPParserError.invalidURL)
    }
    if !isRefused { context.fireChannelRead(data) }
  }
}
