import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem
import RunbookTransport

/// Podman containers that stand in for the hosts, and one more for this machine. Each round gets new ones.
actor ThrowawayHosts: TrialSite {
  /// What all rounds share.
  private struct Ground: Sendable {
    var image: Podman.Image
    var original: Survey.Image
    var hasSystemd: Bool
    var users: Set<String>
    var binding: Binding
    var localAddress: String
    var state: ScratchDirectory
    var runbooks: String?
  }

  private let imageName: String
  private let loaded: RunbookDirectory.Loaded
  private let sample: HostSample
  private let options: Trial.Options
  private let notice: @Sendable (String) -> Void
  private let podman: Podman = Podman()
  private let local: LocalDialer = LocalDialer()
  private var sweeper: Sweeper?
  private var ground: Ground?
  private var rounds: Int = 0
  private var containers: [Target: String] = [:]
  private var shells: [ChannelShell] = []
  private var transport: (any Transport)?

  /// Keeps a container up, and reaps what ends in it.
  private static let idle: String = "while :; do sleep 3600 & wait; done"
  /// Where it may not mount, systemd does without a service's sandbox, except for these settings.
  private static let systemd: String = #"""
    mkdir -p /run/systemd/system/service.d
    printf '[Service]\nBindReadOnlyPaths=\nTemporaryFileSystem=\n' >/run/systemd/system/service.d/reprise.conf
    exec /lib/systemd/systemd
    """#

  init(
    _ image: String, _ loaded: RunbookDirectory.Loaded, _ sample: HostSample,
    _ options: Trial.Options, notice: @escaping @Sendable (String) -> Void
  ) {
    self.notice = notice
    (imageName, self.loaded, self.sample, self.options) = (image, loaded, sample, options)
  }

  func hosts() async throws(TrialError) -> TrialHosts {
    await disconnect()
    await podman.remove(Array(containers.values))
    let ground = if let ground { ground } else { try await prepare() }
    self.ground = ground
    rounds += 1

    let targets = ground.binding.hosts.map { Target.host($0.name) }
    let names = ground.binding.hosts.enumerated().map {
      "\(podman.name)-\($0 + 1)-\(Self.word($1.name))"
    }
    containers = Dictionary(
      uniqueKeysWithValues: zip(targets + [.local], names + [podman.name + "-local"]))
    let asRoot = PodmanDialer(local: local, containers: containers, users: [])
    let destinations = ground.binding.hosts.map(Destination.remote) + [.local]
    shells = destinations.map { ChannelShell(asRoot, to: $0) }
    let surveys = try await Array(zip(destinations, shells)).concurrentMap {
      [self] (pair) throws(TrialError) in
      try await boot(pair.0, pair.1, ground)
    }

    let transport = SupervisedTransport(
      dialer: PodmanDialer(local: local, containers: containers, users: ground.users))
    self.transport = transport
    var plan = sample.plan.forTrial.withoutReboots(areRehearsed: ground.hasSystemd)
    plan.origin.file = Path.join(RunbookCopy.directory, Path.name(of: plan.origin.file))
    let localHost = try await LocalHost(
      podman.name + "-local", shells[shells.count - 1],
      for: [(plan, ground.binding)] + [options.preparation].compactMap(\.self))
    if let archive = ground.runbooks {
      try await RunbookCopy.unpack(archive, in: podman.name + "-local")
    }
    let store: any RunStore
    do throws(CommandError) {
      store = try await StateLocation.openStore(
        Path.join(ground.state.path, String(rounds)), forNewRun: true)
    } catch {
      throw .command(error)
    }
    var hosts = TrialHosts(
      plan: plan, binding: ground.binding, transport: transport, files: localHost,
      secrets: localHost, store: store,
      surveys: surveys)
    hosts.madeUpSecrets = localHost.madeUp
    if ground.hasSystemd {
      hosts.boot = { [self] (targets) throws(TrialError) in try await restart(targets) }
    }
    // Nothing tells when the image's own command is ready.
    if !ground.hasSystemd, !Self.isShell(ground.image.command) {
      _ = try await hosts.lookUntilQuiet(for: .seconds(1), options.excuses)
    }
    return hosts
  }

  func close(keeping: Bool) async -> [String] {
    await disconnect()
    await (ground?.original.shell as? ChannelShell)?.close()
    await local.shutDown()
    await sweeper?.finish(keeping: keeping)
    guard keeping, sweeper != nil else { return [] }
    return containers.sorted { $0.key < $1.key }.map {
      "To enter \($0.name ?? "the local host"):  podman exec -it \($1) sh"
    }
      + ["To remove them:  " + podman.removal]
  }

  /// All go down before any comes up, as the hosts of a cluster may wait for each other.
  private func restart(_ targets: [Target]) async throws(TrialError) {
    let names: [String] = targets.compactMap { containers[$0] }
    try await podman.shutDown(names)
    _ = try await Podman.run(["start"] + names)
    let all: [Target] = ground?.binding.hosts.map { .host($0.name) } ?? []
    _ = try await Array(zip(all, shells)).filter { targets.contains($0.0) }.concurrentMap {
      [self] (pair) throws(TrialError) in
      await pair.1.close()
      try await awaitBoot(pair.1, of: pair.0, isFirst: false)
    }
  }

  private func disconnect() async {
    for shell in shells { await shell.close() }
    await transport?.shutDown()
    transport = nil
  }

  private func prepare() async throws(TrialError) -> Ground {
    let image = try await Podman.image(imageName)
    let state: ScratchDirectory
    do throws(CommandError) { state = try ScratchDirectory() } catch { throw .command(error) }
    sweeper = try Sweeper(podman, state: state)
    let since = SystemClock.wall.milliseconds / 1000 - 1
    let addresses = try await podman.makeNetwork(for: sample.binding.hosts.count + 1)
    let container = podman.name + "-image"
    try await podman.start(
      container, from: image, hostName: "image", address: nil, hasSystemd: false, script: Self.idle)
    let shell = ChannelShell(
      PodmanDialer(local: local, containers: [.local: container], users: []), to: .local)
    let said: [Substring]
    do throws(TrialError) {
      let bytes = try await shell.run(
        "[ ! -x /lib/systemd/systemd ] || printf systemd; echo; cat /etc/passwd")
      said = String(decoding: bytes, as: UTF8.self).split(
        separator: "\n", omittingEmptySubsequences: false)
    } catch {
      guard case .incomparable(_, let reason) = error else { throw error }
      throw .setUp(
        "no shell works in \(Printable.text(imageName)): \(Printable.text(reason))",
        help: "use an image with a shell and coreutils, or with BusyBox")
    }
    var binding = sample.binding
    binding.hosts = zip(binding.hosts, addresses.dropFirst()).map(Self.standIn)
    let moved = zip(sample.binding.hosts, binding.hosts).filter { old, _ in old.address != old.name
    }
    binding.templateInventory?.replace(
      Dictionary(moved.map { ($0.address, $1.address) }) { first, _ in first })
    return Ground(
      image: image, original: Survey.Image(shell: shell, since: image.isOnOverlay ? since : nil),
      hasSystemd: said.first == "systemd",
      users: Set(said.dropFirst().map { String($0.prefix { $0 != ":" }) }),
      binding: binding, localAddress: addresses[0], state: state,
      runbooks: try await RunbookCopy(loaded, sample.binding).archive(in: state))
  }

  /// The host with its name and columns, at another address.
  private static func standIn(_ host: RunbookCore.Host, at address: String) -> RunbookCore.Host {
    let columns = host.columns.mapValues { $0 == host.address && $0 != host.name ? address : $0 }
    return RunbookCore.Host(
      name: host.name, address: address, user: host.user, port: host.port, columns: columns)
  }

  private func boot(_ destination: Destination, _ shell: ChannelShell, _ ground: Ground)
    async throws(TrialError) -> Survey
  {
    let host = destination.host
    let table = zip(ground.binding.hosts, sample.binding.hosts).map { new, old in
      ([new.address, new.name] + (old.address.contains(where: \.isLetter) ? [old.address] : []))
        .withoutRepeats
    }
    let lines = ["127.0.0.1 localhost", "::1 localhost", ground.localAddress + " reprise-local"]
    let hostsFile = (lines + table.map { $0.map(Self.word).joined(separator: " ") }).joined(
      separator: "\n")
    let columns = (host?.variables ?? [:]).map { "\($0)=\(ShellQuoting.word($1))" }.sorted().joined(
      separator: "\n")
    let hasSystemd = host != nil && ground.hasSystemd
    let command = host == nil || Self.isShell(ground.image.command) ? [] : ground.image.command
    let script =
      #"[ -e /etc/reprise-host ] || { printf '%s\n' "$1" >>/etc/hosts; printf '%s\n' "$2" >/etc/reprise-host; }; shift 2; "#
      + (hasSystemd ? Self.systemd : #"[ $# = 0 ] || { "$@" & }; "# + Self.idle)
    let container = containers[destination.target] ?? ""
    try await podman.start(
      container, from: ground.image,
      hostName: String(Self.word(host?.name ?? "reprise-local").prefix(64)),
      address: host?.address ?? ground.localAddress, hasSystemd: hasSystemd, script: script,
      arguments: [hostsFile, columns] + command)
    if hasSystemd { try await awaitBoot(shell, of: destination.target, isFirst: rounds == 1) }
    if host == nil { _ = try await shell.run("mkdir -p " + RunbookCopy.directory) }
    return Survey(
      destination.target, shell: shell, image: ground.original, places: options.directories,
      excuses: options.excuses, descriptions: host == nil ? [:] : options.descriptions)
  }

  private func awaitBoot(_ shell: ChannelShell, of host: Target, isFirst: Bool)
    async throws(TrialError)
  {
    let code = """
      reprise_end=$(($(date +%s) + 180))
      until case $(systemctl is-system-running) in running | degraded) ;; *) false ;; esac; do
        [ "$(date +%s)" -lt $reprise_end ] || { echo it waits for $(systemctl list-jobs --no-legend | cut -d ' ' -f 2); break; }
        sleep 0.1
      done
      """
    guard let said = try? await shell.run(code) else {
      throw .setUp(
        "systemd does not start on \(Words.host(host))",
        help:
          "it needs a cgroup that this user may change; use cgroup v2 and a login session, or root")
    }
    let complaint = String(decoding: said, as: UTF8.self).trimmed
    if isFirst {
      let failed = try await shell.run(
        "systemctl list-units --failed --plain --no-legend | cut -d ' ' -f 1")
      let units = String(decoding: failed, as: UTF8.self).split(separator: "\n").map(String.init)
      if !units.isEmpty {
        notice("warning: \(Words.list(units)) failed at the boot of \(Words.host(host))")
      }
    }
    guard complaint.isEmpty else {
      throw .setUp(
        "\(Words.host(host)) has not booted in three minutes: \(Printable.text(complaint))",
        help: "fix or disable these units in the image")
    }
  }

  /// A base image's command, which would wait for input.
  private static func isShell(_ command: [String]) -> Bool {
    command.count <= 1 && command.allSatisfy { ["sh", "bash", "ash"].contains(Path.name(of: $0)) }
  }

  /// The name in characters that suit a container and `/etc/hosts`.
  private static func word(_ name: String) -> String {
    String(name.map { $0.isASCII && ($0.isLetter || $0.isNumber) || ".-_".contains($0) ? $0 : "-" })
  }
}
