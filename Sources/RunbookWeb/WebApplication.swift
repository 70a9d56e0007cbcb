import Hummingbird
import Runbook
import RunbookApp

/// The pages and the API of `reprise serve`. It reads runs and leaves requests for their owners,
/// so stopping it never harms a run.
package struct WebApplication: Sendable {
  /// A reverse proxy that authenticates users and names them in a request header.
  package typealias TrustedProxy = (address: String, header: String)

  private let responder: RouterResponder<WebContext>

  /// - Parameter publicHost: the DNS name by which browsers reach the server, if there is one.
  @MainActor package init(
    store: any RunStore, location: StateLocation, launcher: RunLauncher, publicHost: String?,
    proxy: TrustedProxy?
  ) {
    let authenticator = Authenticator(location: location, proxy: proxy)
    let runs = RunCache(store: store, commands: location.commands)
    let router = Router(context: WebContext.self, options: .autoGenerateHeadEndpoints)
    router.add(middleware: ResponsePolicy(commands: location.commands))
    router.add(middleware: RequestValidator(publicHost: publicHost))
    PublicRoutes(authenticator: authenticator).register(on: router)

    // Middleware applies to every route that is registered after it, and to unknown paths.
    router.add(middleware: authenticator)
    router.add(middleware: WriteGuard())
    let guests = router.group(context: Visit.self)
    RunListRoutes(runs: runs).register(on: guests)
    StartRoutes(launcher: launcher).register(on: guests)
    APIRoutes(runs: runs).register(on: guests.group("api"))
    MetricsRoutes(runs: runs).register(on: guests)
    DecisionRoutes(store: store, launcher: launcher).register(on: guests.group("run/:run"))

    let run = guests.group("run/:run").add(middleware: RunRedirect(store: store))
    RunRoutes(runs: runs, location: location).register(on: run)
    OutputRoutes(runs: runs).register(on: run)
    EventRoutes(runs: runs, authenticator: authenticator).register(on: run)
    responder = router.buildResponder()
  }

  /// Starts serving. With port 0, the system chooses a free one.
  package func listen(on host: String, port: Int) async throws(WebServer.Failure) -> WebServer {
    try await WebServer(responder, host: host, port: port)
  }
}
