import RunbookCore
import RunbookEngine

/// The local command line that starts a program on a host with the caller's terminal.
package enum TerminalCommand {
  package static func words(
    starting program: [String], on destination: Destination, _ options: SSHOptions
  )
    async throws(TransportError) -> [String]
  {
    guard let host = destination.host, host.route != .local else { return program }
    guard let client = host.containerClient else {
      let line: String = "exec " + program.map(ShellQuoting.word).joined(separator: " ")
      return try await ssh(line, on: host, options)
    }
    let line: String = ContainerCommand(client).exec(program, in: host, withTerminal: true)
    guard let machine = client.machine else { return ["/bin/sh", "-c", line] }
    return try await ssh(line, on: machine, options)
  }

  /// Always the system's client, which knows how to handle a terminal.
  private static func ssh(_ command: String, on host: Host, _ options: SSHOptions)
    async throws(TransportError) -> [String]
  {
    let target: SSHTarget
    do {
      target = try await SSHConnector(options: options).target(for: host)
    } catch {
      throw error.error
    }
    try target.requireUnmoved(host)
    let offer: KeyOffer = KeyOffer(for: target) == .everything ? .everything : .namedKeysAndPassword
    // Of two settings, `ssh` takes the first.
    let settings: [String] = ["-o", "LogLevel=ERROR", "-o", "BatchMode=no", "-o", "EscapeChar=~"]
    return ["ssh"] + settings + offer.arguments
      + OpenSSHArguments.make(
        host: host, command: command, options: target.options, log: nil,
        destination: target.configuration.destination)
  }
}
