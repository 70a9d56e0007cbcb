import ArgumentParser
import Glibc
import RunbookApp
import RunbookCore
import RunbookSystem
import RunbookWeb

extension Period: ExpressibleByArgument {}

/// `reprise serve`
struct ServeCommand: ServiceCommand {
  static let configuration = CommandConfiguration(
    commandName: "serve", abstract: "Serve a web page and an API for handling runs.",
    discussion: """
      reprise serve                      prints your sign-in link
      reprise invite ada                 the same for somebody else
      ssh -L 7171:localhost:7171 HOST    from your own machine, if the server runs on HOST

      Each run has a process of its own, so you can stop the server (Ctrl-C) and restart it at any \
      time without affecting runs. A systemd unit needs KillMode=process for that, as the packaged \
      reprise-serve.service has. The API is described at /api/v1/openapi.yaml. Traffic is not encrypted: use an \
      SSH tunnel, or put a TLS proxy in front and pass the public address with --url.
      """)

  static let isOutputOnly = false
  static let section: ConfigurationFile.Section.Kind = .serve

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
      "The header in which that proxy lists the user's groups. People then have only the roles that `reprise invite` gives them or their groups.",
      valueName: "header"))
  var groupsHeader: String?
  @Option(help: ArgumentHelp("Where that proxy signs people out.", valueName: "address"))
  var signOutUrl: String?
  @Option(
    help: ArgumentHelp(
      "A runbook that can be started here, or DIR/* for several; may be repeated (default: all, also built-in ones).",
      valueName: "name"))
  var offer: [RunbookPattern] = []
  @Option(help: ArgumentHelp("Append a line for each request to this file; - is standard error.", valueName: "file"))
  var accessLog: String?
  @Flag(help: "Create and print no sign-in link. Implied if the output goes to systemd's journal.")
  var noLink: Bool = false
  @Option(help: ArgumentHelp("Send a reminder when a run has waited this long for a person, or never (default: 1h).", valueName: "duration"))
  var remindAfter: Period?
  @Option(help: ArgumentHelp("Archive finished runs of this age, and remove their backups from the hosts (default: never).", valueName: "duration"))
  var retain: Period?
  @Option(help: ArgumentHelp("With --retain: where to keep an archive for each month.", valueName: "dir"))
  var archiveTo: String?
  @Option(
    help: ArgumentHelp(
      "Override the declared inventory of every run started here.", valueName: "file"))
  var inventory: String?
  @OptionGroup(title: "For runs started in the browser") var hosts: HostOptions
  @OptionGroup var runbooks: RunbookOptions
  @OptionGroup var common: CommonOptions

  mutating func validate() throws {
    _ = try endpoint
    if userHeader != nil, proxy == nil {
      throw ValidationError("--user-header takes ADDRESS=HEADER, such as 10.0.0.5=X-Remote-User")
    }
    // With --config, the rest may be in the file.
    if userHeader == nil, common.config == nil, let problem = proxyProblem { throw ValidationError(problem) }
    if let url, let problem = PublicURL.problem(with: url) {
      throw ValidationError("--url " + problem)
    }
  }

  private var endpoint: (host: String, port: Int) {
    get throws {
      guard let colon = listen.lastIndex(of: ":"), let port = Int(listen[listen.index(after: colon)...]), (0...65_535).contains(port)
      else { throw ValidationError("--listen \(listen) has no port: write --listen ADDRESS:PORT, such as 127.0.0.1:7171") }
      return (String(listen[..<colon]).filter { $0 != "[" && $0 != "]" }, port)
    }
  }

  private var proxyProblem: String? {
    userHeader == nil && (groupsHeader ?? signOutUrl) != nil ? "--groups-header and --sign-out-url need --user-header" : nil
  }

  @MainActor func serve() async throws -> ExitStatus {
    if let proxyProblem { throw CommandError.usage(proxyProblem, help: "add it, such as 10.0.0.5=X-Remote-User") }
    if retain?.milliseconds != nil, archiveTo?.isEmpty != false || archiveTo?.contains("://") == true {
      throw CommandError.usage("--retain needs a directory for the old runs", help: "add --archive-to DIR")
    }
    let directory = RunbookDirectory(path: runbooks.directory)
    if let unknown = offer.first(where: { !directory.startableNames.contains(where: $0.matches) }) {
      Output.error.write("warning: --offer \(unknown) matches no runbook of `reprise list`\n")
    }
    let log = accessLog.map(LogFile.init)
    if let problem = log?.append("started") {
      throw CommandError.usage("can't write the access log \(problem)", help: "check --access-log")
    }
    let (host, port) = try endpoint
    if let inventory, !TextFile.exists(inventory) {
      throw CommandError.usage("there is no inventory \(inventory)", help: "check --inventory")
    }
    let publicURL = url.flatMap(PublicURL.init)
    let store = try await common.location.openStore(forNewRun: true)
    await store.shelve()
    let launcher = RunLauncher(
      store: store, location: common.location, runbooks: directory,
      hostFlags: hosts.flags, inventory: inventory, offered: offer)
    let application = WebApplication(
      store: store, location: common.location, launcher: launcher, publicURL: publicURL,
      proxy: proxy, accessLog: log)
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
      if noLink || Self.isOutputJournaled {
        list.ensureSalt()
        return "Serving \(address). For a sign-in link:  reprise invite NAME"
      }
      let guest = list.invite(Person.current.name) { if $0.hasExpired { $0.expires = nil } }
      return list.address(of: guest, on: address)
    }
    ConfigurationWatch(location: common.location, runbooks: directory).start()
    Output.standard.write(link + "\n")
    let messenger = Messenger(store, state: common.location.state) { Output.error.write($0 + "\n") }
    messenger.start(isUrgent: true)
    Reminders(store: store, messenger: messenger, after: remindAfter ?? .hour).start()
    Timetable(store: store, launcher: launcher, messenger: messenger).start()
    if let age = retain?.milliseconds, let archiveTo {
      Retention(age: age, directory: Path.whole(archiveTo), store: store, launcher: launcher).start()
    }
    Standby(store: store, options: hosts.flags, place: common.location.state, atMost: 64, serves: [], style: common.errorStyle)
      .continueAnswered()
    // There is nothing to clean up, so a signal may end the process at once.
    Output.error.write("error: the server stopped: \(await server.waitForFailure().reason)\n")
    return .failed
  }

  private var proxy: TrustedProxy? {
    let parts = userHeader?.split(separator: "=", maxSplits: 1) ?? []
    guard parts.count == 2 else { return nil }
    return TrustedProxy(address: String(parts[0]), userHeader: String(parts[1]), groupsHeader: groupsHeader, signOutURL: signOutUrl)
  }

  /// systemd names the device and inode of the stream that it connects to the journal.
  private static var isOutputJournaled: Bool {
    var facts = stat()
    return fstat(1, &facts) == 0 && Terminal.environment("JOURNAL_STREAM") == "\(facts.st_dev):\(facts.st_ino)"
  }
}
