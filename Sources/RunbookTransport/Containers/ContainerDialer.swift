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
    let words = Self.words(client, host) + ["/bin/sh", "-c", check, "sh"]
    let whole =
      "exec " + words.map(ShellQuoting.word).joined(separator: " ") + command.trimmingPrefix("exec")
    guard var machine = client.machine else {
      return try await local.dial(.local, command: whole, receive: receive)
    }
    machine.needsOwnLogin = host.needsOwnLogin
    return try await ssh.dial(.remote(machine), command: whole, receive: receive)
  }

  package func shutDown() async {}

  /// Tells what no retry can mend from a container that is not running yet.
  package static func explained(_ error: TransportError, by client: ContainerClient)
    -> TransportError
  {
    guard case .unreachable(let reason) = error else { return error }
    let (program, text) = (client.program.rawValue, reason.lowercased())
    let remedy = "use an image with these tools, or with BusyBox"
    if let start = reason.firstRange(of: lackOfTools) {
      let named = reason[start.upperBound...].split { !$0.isLetter }
      return .unsuitable(
        "its image lacks "
          + tools.split(separator: " ").filter(named.contains).joined(separator: ", "),
        remedy: remedy)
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

  private static func words(_ client: ContainerClient, _ host: Host) -> [String] {
    let start =
      [client.program.rawValue, "exec", "-i"] + client.options
      + (host.user.map { ["--user=" + $0] } ?? [])
    switch client.program {
    case .docker: return start + ["--", host.address]
    // Otherwise Ctrl-P Ctrl-Q in an uploaded file would end the session.
    case .podman: return start + ["--detach-keys=", "--", host.address]
    case .kubectl: return start + ["pod/" + host.address, "--"]
    }
  }
}
