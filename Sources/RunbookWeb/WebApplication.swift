import Hummingbird
import RunbookApp
import RunbookCore
import RunbookEngine

/// The pages and the API of `reprise serve`. It reads runs, leaves requests for their owners and starts
/// processes that outlive it, so stopping it never harms a run.
package struct WebApplication: Sendable {
  let routes: RouteTable = RouteTable()
  private let responder: SubPathResponder

  @MainActor package init(
    store: any RunStore, location: StateLocation, launcher: RunLauncher, publicURL: PublicURL?,
    proxy: TrustedProxy?, accessLog: LogFile? = nil
  ) {
    let authenticator = Authenticator(
      invitations: InvitationStore(store, state: location.state), proxy: proxy,
      publicURL: publicURL)
    let runs = RunCache(store: store, commands: location.commands)
    let control = RunControl(store: store, launcher: launcher)
    let router = Router(context: WebContext.self, options: .autoGenerateHeadEndpoints)
    if let accessLog { router.add(middleware: AccessLog(file: accessLog)) }
    router.add(middleware: ResponsePolicy(commands: location.commands))
    router.add(middleware: RequestValidator(publicURL: publicURL, routes: routes))
    PublicRoutes(authenticator: authenticator, probe: StateProbe(of: store)).register(on: router)

    // Middleware applies to every route that is registered after it, and to unknown paths.
    router.add(middleware: authenticator)
    router.add(middleware: WriteGuard(publicURL: publicURL))
    router.add(middleware: Offer(runbooks: launcher.offered))
    let guests = router.group(context: Visit.self)
    guests.post("sign-out") { request, _ in authenticator.signOut(request) }
    RunListRoutes(runs: runs, launcher: launcher, inputs: ListedInputs(store: store)).register(
      on: guests)
    StartRoutes(runs: runs, launcher: launcher).register(on: guests)
    MetricsRoutes(runs: runs).register(on: guests)

    let run = guests.group("run/:run").add(middleware: RunAccess(runs: runs, redirects: true))
    RunRoutes(runs: runs, location: location).register(on: run)
    OutputRoutes(runs: runs).register(on: run)
    EventRoutes(runs: runs, authenticator: authenticator).register(on: run)
    DecisionRoutes(runs: runs, control: control).register(on: run)
    CorrectionRoutes(runs: runs, control: control).register(on: run)

    let api = guests.group("api/v1")
    let apiRun = api.group("runs/:run").add(middleware: RunAccess(runs: runs, redirects: false))
    ScheduleRoutes(runs: runs, launcher: launcher).register(on: guests, api: api)
    StartAPI(runs: runs, launcher: launcher).register(on: api)
    AlertAPI(runs: runs, starter: AlertStarter(launcher, store: store)).register(on: api)
    CommandAPI(commands: RemoteCommands(launcher), authenticator: authenticator).register(on: api)
    RunAPI(runs: runs, location: location).register(on: api, run: apiRun)
    DecisionAPI(runs: runs, control: control).register(on: apiRun)
    NoteRoutes(runs: runs).register(on: run, api: apiRun)
    routes.fill(from: router)
    responder = SubPathResponder(root: publicURL?.path ?? "", next: router.buildResponder())
  }

  /// Starts serving. With port 0, the system chooses a free one.
  package func listen(on host: String, port: Int) async throws(WebServer.Failure) -> WebServer {
    try await WebServer(responder, host: host, port: port)
  }
}
