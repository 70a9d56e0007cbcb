import NIOCore
import RunbookCore

/// Disconnects a client that sends too much or stops reading. It sees the bytes below HTTP.
final class TrafficLimitHandler: ChannelDuplexHandler {
  typealias InboundIn = ByteBuffer
  typealias OutboundIn = IOData
  typealias OutboundOut = IOData

  /// Progress shows only when a write completes, so large writes are split.
  private static let sliceBytes: Int = 16 << 10

  private var receivedBytes: Int = 0
  private var pendingWrites: Int = 0
  private var timeout: Scheduled<Void>?

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    receivedBytes += unwrapInboundIn(data).readableBytes
    guard receivedBytes <= Limits.connectionBytes else { return context.close(promise: nil) }
    context.fireChannelRead(data)
  }

  func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    guard case .byteBuffer(var rest) = unwrapOutboundIn(data) else {
      return context.write(data, promise: promise)
    }
    while let slice = rest.readSlice(length: Self.sliceBytes) { send(slice, context) }
    send(rest, context).cascade(to: promise)
  }

  @discardableResult
  private func send(_ bytes: ByteBuffer, _ context: ChannelHandlerContext) -> EventLoopFuture<Void>
  {
    let channel = context.channel
    pendingWrites += 1
    if pendingWrites == 1 { restartTimeout(on: channel) }
    let written = context.write(wrapOutboundOut(.byteBuffer(bytes)))
    written.assumeIsolated().whenComplete { _ in
      self.pendingWrites -= 1
      self.restartTimeout(on: channel)
    }
    return written
  }

  private func restartTimeout(on channel: any Channel) {
    timeout?.cancel()
    timeout =
      pendingWrites > 0 ? channel.close(after: .seconds(Int64(Limits.responseSeconds))) : nil
  }
}

extension Channel {
  func close(after delay: TimeAmount) -> Scheduled<Void> {
    eventLoop.scheduleTask(in: delay) { self.close(promise: nil) }
  }
}
