import ArgumentParser
import Runbook
import RunbookApp
import RunbookSystem
import RunbookWeb

/// `reprise serve`
struct ServeCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "serve", abstract: "Show runs in a browser, for all who watch or answer.",
    discussion: """
      reprise serve                      prints the address that lets you in
      reprise invite ada                 the same for somebody else
      ssh -L 7171:localhost:7171 HOST    from your own machine, when it serves on HOST

      It reads what runs write down and leaves answers for them, as `reprise approve` does: it can harm \
      no run, and may be stopped (Ctrl-C) and started at any time. What goes over the network is not \
      encrypted: without ssh put a proxy with TLS before it, and say with --url how it is reached.
      """)

  static let isOutputOnly = false

  @Option(help: ArgumentHelp("Where it listens.", valueName: "address:port"))
  var listen = "127.0.0.1:7171"
  @Option(
    help: ArgumentHelp(
      "How browsers reach it, where that is something else, such as https://runs.example.org.",
      valueName: "address"))
  var url: String?
  @Option(
    help: ArgumentHelp(
      "A proxy that lets people in, and the header in which it names them: 10.0.0.5=X-Remote-User.",
      valueName: "address=header"))
  var userHeader: String?
  @OptionGroup(title: "For runs that begin in the browser") var hosts: HostOptions
  @OptionGroup var runbooks: RunbookOptions
  @OptionGroup var common: CommonOptions

  mutating func validate() throws {
    if userHeader != nil, proxy == nil {
      throw ValidationError("--user-header takes ADDRESS=HEADER, such as 10.0.0.5=X-Remote-User")
    }
  }

  @MainActor func execute() async throws -> ExitStatus {
    guard let colon = listen.lastIndex(of: ":"),
      let port = Int(listen[listen.index(after: colon)...]),
      (0...65_535).contains(port)
    else {
      throw CommandError.usage(
        "--listen \(listen) has no port",
        help: "write --listen ADDRESS:PORT, such as 127.0.0.1:7171")
    }
    let host = String(listen[..<colon]).filter { $0 != "[" && $0 != "]" }
    let store = try await common.location.openStore(forNewRun: true)
    let launcher = RunLauncher(
      store: store, location: common.location, runbooks: RunbookDirectory(path: runbooks.directory),
      hostFlags: hosts.flags)
    let application = WebApplication(
      store: store, location: common.location, launcher: launcher, publicHost: name, proxy: proxy)
    let server: WebServer
    do {
      server = try await application.listen(on: host.isEmpty ? "127.0.0.1" : host, port: port)
    } catch {
      throw CommandError.usage(
        "can't listen on \(listen): \(error.reason)",
        help: "another `reprise serve` may run already; --listen takes another port")
    }
    var invitations = try Invitations(state: common.location.state)
    let shown = host.contains(":") ? "[\(host)]" : host.isEmpty ? "127.0.0.1" : host
    invitations.listens(on: url ?? "http://\(shown):\(server.port)")
    let guest = invitations.invite(Person.current.name)
    try invitations.save()
    Output.standard.write(invitations.address(of: guest) + "\n")
    let messenger = Messenger(store, state: common.location.state) { Output.error.write($0 + "\n") }
    messenger.start(isUrgent: true)
    // There is nothing to clean up, so a signal may end the process at once.
    Output.error.write("error: the server stopped: \(await server.waitForFailure().reason)\n")
    return .failed
  }

  /// `runs.example.org` of `https://runs.example.org:8443/`
  var name: String? {
    let parts = url?.split(separator: "/") ?? []
    return parts.count > 1 ? parts[1].split(separator: ":").first?.lowercased() : nil
  }

  /// The address of the proxy that is trusted to identify users, and the header with the user's name.
  var proxy: (address: String, header: String)? {
    let parts = userHeader?.split(separator: "=", maxSplits: 1) ?? []
    return parts.count == 2 ? (String(parts[0]), parts[1].lowercased()) : nil
  }
}
