import Hummingbird
import HummingbirdCore
import Logging
import NIOCore
import RunbookCore
import RunbookSystem

/// A running Hummingbird server that applies `Limits`.
package struct WebServer: Sendable {
  package struct Failure: Error {
    package let reason: String

    fileprivate init(_ error: any Error) {
      switch error {
      case let error as IOError: reason = systemMessage(error.errnoCode)
      case is SocketAddressError, is SocketAddressError.UnknownHost:
        reason = "the name cannot be resolved"
      default: reason = "\(error)"
      }
    }
  }

  package let port: Int
  private let serving: Task<Failure, Never>

  /// Returns once the server accepts connections.
  init(_ responder: SubPathResponder, host: String, port: Int) async throws(Failure) {
    // A request's path may contain an invitation's secret, so nothing is logged.
    let logger = Logger(label: "web") { _ in SwiftLogNoOpLogHandler() }
    let (ports, listening) = AsyncStream.makeStream(of: Int.self)
    let http = HTTP1Channel.Configuration(
      additionalChannelHandlers: [SingleRequestHandler()],
      httpDecoderConfiguration: .init(
        maxHeaderFieldSize: Limits.headerBytes, maxHeaderListSize: Limits.headerBytes))
    let application = Application(
      responder: responder, server: .http1(configuration: http),
      configuration: ApplicationConfiguration(
        address: .hostname(host, port: port),
        availableConnectionsDelegate: .maximum(Limits.connections, logger: logger)),
      onServerRunning: { listening.yield($0.localAddress?.port ?? port) }, logger: logger)
    let serving = Task {
      defer { listening.finish() }
      do { try await application.run() } catch { return Failure(error) }
      return Failure(CancellationError())
    }
    guard let bound = await ports.first(where: { _ in true }) else { throw await serving.value }
    self.port = bound
    self.serving = serving
  }

  /// Waits for as long as the server is running.
  package func waitForFailure() async -> Failure { await serving.value }

  func stop() async {
    serving.cancel()
    _ = await serving.value
  }
}
