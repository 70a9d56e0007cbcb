import Glibc
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem
import RunbookTransport

/// The containers and the network of one trial. All carry its name as a label.
struct Podman: Sendable {
  /// What the trial needs to know about the image and its storage.
  struct Image: Sendable {
    var id: String
    /// Its entry point and command.
    var command: [String]
    var isOnOverlay: Bool
  }

  let name: String = "reprise-test-" + String(UInt32.random(in: 1 << 26...1 << 30), radix: 36)

  /// Earlier ones can't give a container a fixed address in a network of our own.
  private static let oldestVersion: Int = 4

  /// The command that removes all of it.
  var removal: String {
    "podman ps --all --quiet --filter label=\(name) | xargs -r podman rm --force --time 0; podman network rm \(name)"
  }

  static func image(_ name: String) async throws(TrialError) -> Image {
    let version: String = try await run(["--version"])
    if let found = version.firstMatch(of: /version ((\d+)\S*)/), Int(found.2) ?? 0 < oldestVersion {
      throw .setUp(
        "--image needs Podman \(oldestVersion) or later, and this is version \(Printable.text(String(found.1)))",
        help:
          "install a newer one, as Debian 12 and Ubuntu 24.04 have, or use test hosts of your own with --on"
      )
    }
    let info = try await run([
      "info", "--format={{.Host.ServiceIsRemote}} {{.Store.GraphDriverName}}",
    ]).split(separator: " ")
    guard info.first == "false" else {
      throw .setUp(
        "--image needs Podman on this machine, but podman uses a remote service",
        help: "unset CONTAINER_HOST and CONTAINER_CONNECTION")
    }
    let format =
      #"--format={{.Id}}{{range .Config.Entrypoint}}{{"\x01"}}{{.}}{{end}}{{range .Config.Cmd}}{{"\x01"}}{{.}}{{end}}"#
    guard
      let found = try? await run(["image", "inspect", format, "--", name]).pieces(between: "\u{1}")
    else {
      let image = ShellQuoting.word(name)
      throw .setUp(
        "Podman has no image \(Printable.text(name))",
        help: Printable.text(
          "get it with `podman pull \(image)`, or build it with `podman build --tag \(image) DIRECTORY`"
        ))
    }
    return Image(
      id: found[0], command: Array(found.dropFirst()), isOnOverlay: info.last == "overlay")
  }

  /// Makes a network without a gateway or a name server.
  ///
  /// - Returns: addresses in it.
  func makeNetwork(for count: Int) async throws(TrialError) -> [String] {
    _ = try await Self.run([
      "network", "create", "--internal", "--disable-dns", "--label=" + name, name,
    ])
    let subnet = try await Self.run([
      "network", "inspect", "--format={{(index .Subnets 0).Subnet}}", name,
    ])
    let numbers = subnet.split { $0 == "." || $0 == "/" }.compactMap { Int($0) }
    guard numbers.count == 5, count + 10 < min(256, 1 << (32 - numbers[4])) else {
      throw .setUp(
        "Podman's network \(Printable.text(subnet)) has no room for \(count) hosts",
        help: "test with a smaller --inventory")
    }
    return (0..<count).map { "\(numbers[0]).\(numbers[1]).\(numbers[2]).\(numbers[3] + 10 + $0)" }
  }

  /// Starts a container that gets nothing of this machine: no volume, variable, proxy or name server. Nor can it change
  /// its network.
  ///
  /// - Parameter address: nil for no network.
  func start(
    _ container: String, from image: Image, hostName: String, address: String?, hasSystemd: Bool,
    script: String,
    arguments: [String] = []
  ) async throws(TrialError) {
    // A link-local address would reach this machine's end of the bridge.
    let network = address.map {
      [
        "--network=" + name, "--ip=" + $0, "--sysctl=net.ipv6.conf.eth0.disable_ipv6=1",
        "--dns=none",
      ]
    }
    let options = [
      "run", "--detach", "--pull=never", "--name=" + container, "--label=" + name,
      "--hostname=" + hostName,
      "--user=0", "--no-hosts", "--http-proxy=false", "--env-host=false", "--image-volume=ignore",
      "--no-healthcheck",
      "--cap-drop=NET_ADMIN,NET_RAW", "--cap-add=AUDIT_WRITE,SYS_CHROOT", "--stop-signal=KILL",
      "--systemd=" + (hasSystemd ? "always" : "false"), "--entrypoint=/bin/sh",
    ]
    _ = try await Self.run(
      options + Self.limits + (network ?? ["--network=none"]) + [image.id, "-c", script, "sh"]
        + arguments)
  }

  /// systemd stops its services in order at this signal. A host that takes over a minute loses its power.
  func shutDown(_ containers: [String]) async throws(TrialError) {
    _ = try await Self.run(["kill", "--signal=RTMIN+3"] + containers)
    let wait: [String] = ["wait", "--interval=50ms"] + containers
    _ = await blocking { try? Program.run("podman", wait, seconds: 60) }
    _ = try await Self.run(["stop", "--time=0"] + containers)
  }

  func remove(_ containers: [String]) async {
    if !containers.isEmpty { _ = try? await Self.run(["rm", "--force", "--time=0"] + containers) }
  }

  /// Podman would raise them, which not every root may do.
  private static var limits: [String] {
    [("nofile", RLIMIT_NOFILE.rawValue), ("nproc", __RLIMIT_NPROC.rawValue)].map { name, resource in
      var limit = rlimit()
      let most =
        getrlimit(__rlimit_resource_t(resource), &limit) == 0 ? min(limit.rlim_max, 16384) : 1024
      return "--ulimit=\(name)=\(most):\(most)"
    }
  }

  /// - Returns: what it prints.
  static func run(_ arguments: [String]) async throws(TrialError) -> String {
    let result = await blocking {
      Result { () throws(Program.Failure) in try Program.run("podman", arguments, seconds: 300) }
    }
    let reason: String
    switch result {
    case .success(let program) where program.exitStatus == 0:
      return String(decoding: program.output, as: UTF8.self).trimmed
    case .success(let program):
      reason = String(program.errors.split(separator: "\n").last ?? "no message")
    case .failure(.notInstalled):
      throw .setUp(
        "--image needs Podman, which is not installed",
        help: "install the package podman, or use test hosts of your own with --on")
    case .failure(.late): reason = "it did not finish in five minutes"
    case .failure(.reason(let text)): reason = text
    }
    throw .setUp(
      "`podman \(arguments[0])` fails: " + Printable.text(reason),
      help: "check that `podman run --rm IMAGE sh -c true` works for this user")
  }
}

/// Removes a trial's containers when this process ends, however it ends: a shell in a session of its own waits for the
/// end of its input.
struct Sweeper: Sendable {
  private let pipes: ProcessPipes

  init(_ podman: Podman, state: ScratchDirectory) throws(TrialError) {
    // A container whose start was underway appears late, and keeps the network in use.
    let script = """
      exec >/dev/null 2>&1
      read -r keep
      rm -rf -- "$1"
      [ "$keep" ] || for try in 1 2 3 4 5; do
        [ $try = 1 ] || sleep 2
        \(podman.removal)
        podman network exists \(podman.name) || break
      done
      """
    guard
      case .success(let pipes) = ProcessPipes.start("/bin/sh", ["-c", script, "sh", state.path])
    else {
      throw .setUp("no shell can be started", help: "check the limits on processes and open files")
    }
    self.pipes = pipes
  }

  /// Returns when it has done its work.
  func finish(keeping: Bool) async {
    if keeping { _ = send(pipes.input, "keep\n", 5, Int32(MSG_NOSIGNAL)) }
    pipes.close()
    await blocking { pipes.process.reapAlone(by: Deadline(after: .seconds(120))) }
  }
}

/// Leads every destination, this machine too, to a container. It knows no other way, so nothing real can be reached.
struct PodmanDialer: Dialer {
  let local: LocalDialer
  let containers: [Target: String]
  /// The image's accounts. A host whose user is not among them is entered as root.
  let users: Set<String>

  func dial(
    _ destination: Destination, command: String,
    receive: @escaping @Sendable (ByteChannelEvent) -> Void
  ) async throws(TransportError) -> any ByteChannel {
    guard let container = containers[destination.target] else {
      throw .unreachable("it is no host of this test")
    }
    let user = destination.host?.user.flatMap { users.contains($0) ? $0 : nil }
    var host = RunbookCore.Host(name: container, address: container, user: user)
    host.route = .container(ContainerClient(.podman, options: [], on: nil))
    return try await ContainerDialer(local: local, ssh: local).dial(
      .remote(host), command: command, receive: receive)
  }

  func shutDown() async {}
}
