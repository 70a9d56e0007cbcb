import ArgumentParser
import Runbook
import RunbookApp
import RunbookSystem
import RunbookWeb

/// `reprise serve`
struct ServeCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "serve", abstract: "Serve a web page for watching and approving runs.",
    discussion: """
      reprise serve                      prints your sign-in link
      reprise invite ada                 the same for somebody else
      ssh -L 7171:localhost:7171 HOST    from your own machine, when it serves on HOST

      The server reads the state and records answers, like `reprise approve`. You can stop it \
      (Ctrl-C) and restart it at any time without affecting runs. Traffic is not encrypted: use an \
      SSH tunnel, or put a TLS proxy in front and pass the public address with --url.
      """)

  static let isOutputOnly = false

  @Option(help: ArgumentHelp("The address and port to listen on.", valueName: "address:port"))
  var listen = "127.0.0.1:7171"
  @Option(
    help: ArgumentHelp(
      "The public URL, if different, such as https://runs.example.org.",
      valueName: "address"))
  var url: String?
  @Option(
    help: ArgumentHelp(
      "An authenticating proxy, and the header that carries the user name: 10.0.0.5=X-Remote-User.",
      valueName: "address=header"))
  var userHeader: String?
  @OptionGroup(title: "For runs started in the browser") var hosts: HostOptions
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
        help: "another `reprise serve` may already be running; choose another port with --listen")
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
