import RunbookCore
import RunbookEngine

/// Opens channels to shells in containers, by running `docker exec` or its like here or on another machine.
package struct ContainerDialer: Dialer {
  /// What the supervisor needs. A slim image may lack any of them.
  private static let tools: String = "cat dd grep head ls mkdir mv rm setsid sleep"
  private static let lackOfTools: String = "its image lacks:"

  private let local: any Dialer
  private let ssh: any Dialer

  /// The caller shuts both down.
  package init(local: any Dialer, ssh: any Dialer) { (self.local, self.ssh) = (local, ssh) }

  package func dial(
    _ destination: Destination, command: String,
    receive: @escaping @Sendable (ByteChannelEvent) -> Void
  ) async throws(TransportError) -> any ByteChannel {
    guard let host = destination.host, let client = host.containerClient else {
      preconditionFailure("asked to dial a host that is no container")
    }
    let check =
      #"m=;for t in \#(Self.tools);do command -v $t >/dev/null||m="$m $t";done;[ -z "$m" ]&&exec "$@";echo "\#(Self.lackOfTools)$m""#
    let whole =
      ContainerCommand(client).exec(["/bin/sh", "-c", check, "sh"], in: host)
      + command.trimmingPrefix("exec")
    guard var machine = client.machine else {
      return try await local.dial(.local, command: whole, receive: receive)
    }
    machine.needsOwnLogin = host.needsOwnLogin
    return try await ssh.dial(.remote(machine), command: whole, receive: receive)
  }

  package func shutDown() async {}

  /// Where a client leads; nil if it answers that it can't tell.
  package func place(of client: ContainerClient) async throws(TransportError) -> HostPlace? {
    let command = ContainerCommand(client)
    let (events, sender) = AsyncStream.makeStream(
      of: ByteChannelEvent.self, bufferingPolicy: .bufferingOldest(1000))
    let dialer: any Dialer = client.machine == nil ? local : ssh
    let channel = try await dialer.dial(
      client.machine.map(Destination.remote) ?? .local, command: command.survey,
      receive: { sender.yield($0) })
    let timer = Task {
      try await Task.sleep(for: .seconds(Limits.connectSeconds))
      sender.finish()
    }
    defer {
      timer.cancel()
      channel.close()
    }
    var output: [UInt8] = []
    for await event in events where output.count < Limits.programOutputBytes {
      if case .output(let bytes) = event { output += bytes }
      guard case .closed = event else { continue }
      if command.isWhole(output) { return command.place(in: output) }
      break
    }
    throw .unreachable("\(client.program.rawValue) has not said where it leads")
  }

  /// Tells what no retry can mend from a container that is not running yet.
  package static func explained(_ error: TransportError, for host: Host) -> TransportError {
    guard case .unreachable(let reason) = error, let client = host.containerClient else {
      return error
    }
    let (program, text) = (client.program.rawValue, reason.lowercased())
    let remedy = "use an image with these tools, or with BusyBox"
    if let start = reason.firstRange(of: lackOfTools) {
      let named = reason[start.upperBound...].split { !$0.isLetter }
      return .unsuitable(
        "its image lacks "
          + tools.split(separator: " ").filter(named.contains).joined(separator: ", "),
        remedy: remedy)
    }
    if let place = host.place, let start = reason.firstRange(of: ContainerCommand.lostPlace + " <")
    {
      return .refused(
        "\(program) now leads to \(reason[start.upperBound...].prefix { $0 != ">" }), "
          + "but this run is for \(place)",
        remedy: "point \(program) at \(place.endpoint) again")
    }
    if ["\(program): not found", "\(program): command not found", "not found: \(program)"].contains(
      where: { text.contains($0) })
    {
      return .unsuitable(
        "\(program) is not installed on \(client.machine?.name ?? "this machine")",
        remedy: "install it, or add it to the PATH")
    }
    if text.contains("/bin/sh"), text.contains("no such file") {
      return .unsuitable("its image lacks /bin/sh", remedy: remedy)
    }
    if text.contains("permission denied") || text.contains("(forbidden)") {
      return .refused(
        "\(program) exec: \(reason)", remedy: "allow this account to use `\(program) exec`")
    }
    return .unreachable(reason.replacing("the shell exited", with: "\(program) exec ended"))
  }
}
