import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookSystem
import RunbookWeb

/// `reprise serve`
struct ServeCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "serve", abstract: "Serve a web page and an API for handling runs.",
    discussion: """
      reprise serve                      prints your sign-in link
      reprise invite ada                 the same for somebody else
      ssh -L 7171:localhost:7171 HOST    from your own machine, when it serves on HOST

      Each run has a process of its own, so you can stop the server (Ctrl-C) and restart it at any \
      time without affecting runs. The API is described at /api/v1/openapi.yaml. Traffic is not encrypted: use an \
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
  @Option(
    help: ArgumentHelp(
      "Override the declared inventory of every run started here.", valueName: "file"))
  var inventory: String?
  @OptionGroup(title: "For runs started in the browser") var hosts: HostOptions
  @OptionGroup var runbooks: RunbookOptions
  @OptionGroup var common: CommonOptions

  mutating func validate() throws {
    if userHeader != nil, proxy == nil {
      throw ValidationError("--user-header takes ADDRESS=HEADER, such as 10.0.0.5=X-Remote-User")
    }
    if let url, let problem = PublicURL.problem(with: url) {
      throw ValidationError("--url " + problem)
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
    if let inventory, !TextFile.exists(inventory) {
      throw CommandError.usage("there is no inventory \(inventory)", help: "check --inventory")
    }
    let publicURL = url.flatMap(PublicURL.init)
    let store = try await common.location.openStore(forNewRun: true)
    let launcher = RunLauncher(
      store: store, location: common.location, runbooks: RunbookDirectory(path: runbooks.directory),
      hostFlags: hosts.flags, inventory: inventory)
    let application = WebApplication(
      store: store, location: common.location, launcher: launcher, publicURL: publicURL,
      proxy: proxy)
    let server: WebServer
    do {
      server = try await application.listen(on: host.isEmpty ? "127.0.0.1" : host, port: port)
    } catch {
      throw CommandError.usage(
        "can't listen on \(listen): \(error.reason)",
        help: "another `reprise serve` may already be running; choose another port with --listen")
    }
    let shown = host.contains(":") ? "[\(host)]" : host.isEmpty ? "127.0.0.1" : host
    let link = try await InvitationStore(store, state: common.location.state).update { list in
      // With a shared database, a private server must not replace the address that chats link to.
      let isPrivate = url == nil && common.location.isDatabase && list.isPublic
      let address = publicURL?.description ?? "http://\(shown):\(server.port)"
      if !isPrivate { list.listens(on: address) }
      let guest = list.invite(Person.current.name) { if $0.hasExpired { $0.expires = nil } }
      return list.address(of: guest, on: address)
    }
    Output.standard.write(link + "\n")
    let messenger = Messenger(store, state: common.location.state) { Output.error.write($0 + "\n") }
    messenger.start(isUrgent: true)
    // There is nothing to clean up, so a signal may end the process at once.
    Output.error.write("error: the server stopped: \(await server.waitForFailure().reason)\n")
    return .failed
  }

  /// The address of the proxy that is trusted to identify users, and the header with the user's name.
  var proxy: (address: String, header: String)? {
    let parts = userHeader?.split(separator: "=", maxSplits: 1) ?? []
    return parts.count == 2 ? (String(parts[0]), parts[1].lowercased()) : nil
  }
}
