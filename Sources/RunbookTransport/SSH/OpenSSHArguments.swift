import RunbookCore

/// The command line of `ssh` for one channel.
enum OpenSSHArguments {
  /// - Parameters:
  ///   - log: nil for a session on the caller's terminal.
  ///   - destination: replaces the host's address.
  static func make(
    host: Host, command: String, options: SSHOptions, log: String?, destination: [String]? = nil
  ) -> [String] {
    var arguments: [String] = log.map { ["-T", "-x", "-E", $0] } ?? ["-t", "-x"]
    if let file = options.configurationFile { arguments += ["-F", file] }
    for key in options.identities(for: host) {
      arguments += ["-i", key.escaping(["%": "%%"])]
    }
    if let user = host.user { arguments += ["-l", user] }
    if let port = host.port { arguments += ["-p", String(port)] }
    if host.needsOwnLogin == true { arguments += ["-o", "ControlPath=none"] }
    for setting in settings(options) { arguments += ["-o", setting] }
    return arguments + (destination ?? ["--", host.address]) + [command]
  }

  /// With the AES instructions of a server's processor, GCM takes half the time of the default, ChaCha20.
  static func fastestFirst(ciphers: String) -> [String] {
    let all: [Substring] = ciphers.split(separator: ",")
    let fast: [Substring] = all.filter { $0.hasSuffix("-gcm@openssh.com") }
    return ["-c", (fast + all.filter { !fast.contains($0) }).joined(separator: ",")]
  }

  private static func settings(_ options: SSHOptions) -> [String] {
    let seconds = max(options.connectTimeout.components.seconds, 1)
    var settings = [
      // The debug log shows which keys were offered and when the command has started.
      "LogLevel=DEBUG1",
      "BatchMode=\(options.prompter == nil ? "yes" : "no")",
      "StrictHostKeyChecking=\(options.acceptNewHostKeys ? "accept-new" : "yes")",
      "ConnectTimeout=\(seconds)",
      "ConnectionAttempts=1",
      // Use an open master, but don't become one: other programs' sessions would end with ours.
      "ControlMaster=no",
      "ServerAliveInterval=15",
      "ServerAliveCountMax=3",
      "TCPKeepAlive=yes",
      // Override the user's settings for interactive sessions.
      "ClearAllForwardings=yes",
      "EscapeChar=none",
      "PermitLocalCommand=no",
      "RemoteCommand=none",
      "RequestTTY=no",
    ]
    if let file = options.knownHostsFile {
      settings.append("UserKnownHostsFile=" + quoted(path: file))
    }
    if !options.usesAgent {
      settings.append("IdentityAgent=none")
    } else if let socket = options.agentSocket {
      settings.append("IdentityAgent=" + quoted(path: socket))
    }
    return settings
  }
}

private func quoted(path: String) -> String {
  "\"" + path.escaping(["%": "%%", "\\": #"\\"#, "\"": #"\""#]) + "\""
}
