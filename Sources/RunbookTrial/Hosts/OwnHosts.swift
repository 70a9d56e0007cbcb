import Glibc
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem
import RunbookTransport

/// The user's test hosts. All rounds share them, and local steps run on this machine.
struct OwnHosts: TrialSite {
  private let shared: TrialHosts
  private let shells: [ChannelShell]
  private let dialers: [any Dialer]
  private let state: ScratchDirectory
  private let undo: String

  @MainActor init(
    _ loaded: RunbookDirectory.Loaded, _ binding: Binding, _ access: HostAccess,
    connection: [String],
    asksSudoPassword: Bool, _ options: Trial.Options, notice: @escaping @Sendable (String) -> Void
  ) async throws(CommandError) {
    let plan = loaded.plan.forTrial
    let directory = Path.absolute(Path.directory(of: plan.origin.file))
    let binding = try await HostPlaces.resolve(binding, access)
    do throws(SecretProblem) {
      try await SudoLogin.prepare(
        RunState(plan: plan, binding: binding), directory: directory, asks: asksSudoPassword)
    } catch {
      throw .secret(error)
    }
    let (ssh, local) = (access.transport.dialer(options: access.ssh) { _ in }, LocalDialer())
    dialers = [ssh, local]
    shells = binding.hosts.map { host in
      switch host.route {
      case nil: ChannelShell(ssh, to: .remote(host))
      case .local?: ChannelShell(local, to: .remote(host))
      case .container?: ChannelShell(ContainerDialer(local: local, ssh: ssh), to: .remote(host))
      }
    }
    let surveys = zip(binding.hosts, shells).map { host, shell in
      Survey(
        .host(host.name), shell: shell, image: nil, places: options.directories,
        excuses: options.excuses, descriptions: options.descriptions)
    }
    state = try ScratchDirectory()
    shared = TrialHosts(
      plan: plan, binding: binding,
      transport: SessionTransport(access, hiding: plan.secretVariables),
      files: LocalFileReading(), secrets: SecretReading(plan, binding, directory: directory),
      store: try await StateLocation.openStore(state.path, forNewRun: true), surveys: surveys,
      sources: loaded.texts, connection: connection)
    undo = "reprise rollback \(plan.name) --state " + Commands.quoted(state.path)
    notice("if this is interrupted, undo its changes with:  " + undo)
  }

  func hosts() -> TrialHosts { shared }

  func close(keeping: Bool) async -> [String] {
    for shell in shells { await shell.close() }
    for dialer in dialers { await dialer.shutDown() }
    await shared.transport.shutDown()
    guard keeping else {
      state.remove()
      return []
    }
    guard let last = try? await shared.store.find(nil), last.state != .ended(.rolledBack) else {
      return [
        "The hosts are as the rollback left them. Its steps:  reprise history --state "
          + Commands.quoted(state.path)
      ]
    }
    return ["The run is not rolled back. To undo it:  " + undo]
  }
}

/// A temporary directory for the state of a trial's runs.
struct ScratchDirectory: Sendable {
  let path: String

  init() throws(CommandError) {
    var template = Array(
      "\(Terminal.environment("TMPDIR") ?? "/tmp")/reprise-test-XXXXXX".utf8CString)
    guard mkdtemp(&template) != nil else {
      throw .output(reason: "no temporary directory: " + systemMessage())
    }
    path = Path.whole(
      String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self))
  }

  func remove() { _ = try? Program.run("rm", ["-rf", "--", path], seconds: 60) }
}
