import RunbookCore

/// The SSH options from the command line, the same for all hosts.
///
/// Everything else comes from the user's OpenSSH configuration, as `ssh -G` reports it.
package struct SSHOptions: Sendable {
  /// Private keys to offer, in this order, before anything else. Named keys replace the default
  /// keys of `~/.ssh`; the agent is still asked.
  package var identities: [String]
  /// Replaces the user's `known_hosts`; the system-wide files still apply, as with
  /// `ssh -o UserKnownHostsFile=F`.
  package var knownHostsFile: String?
  /// Whether to record and accept a host's key on first contact. A host with any recorded key is never a
  /// first contact. `StrictHostKeyChecking` in the host's configuration can also turn this on.
  package var acceptNewHostKeys: Bool
  /// The timeout for everything from the name look-up to the running command. A longer `ConnectTimeout` in
  /// the host's configuration overrides it, up to ten minutes.
  package var connectTimeout: Duration
  /// Whether the agent at `agentSocket` is asked for keys.
  package var usesAgent: Bool
  /// The socket of the agent; nil takes the one of the configuration, which by default is
  /// `$SSH_AUTH_SOCK`.
  package var agentSocket: String?
  /// Read instead of the user's and the system's configuration, as with `ssh -F`.
  package var configurationFile: String?
  /// Asks for passwords and passphrases; nil if nobody is at a terminal.
  package var prompter: LoginPrompter?
  package var concurrentLogins: Int = Limits.logins
  /// Whether the configuration is read once for the whole process. Not for one that outlives a run.
  package var readsConfigurationOnce: Bool = false

  package init(
    identities: [String] = [], knownHostsFile: String? = nil, acceptNewHostKeys: Bool = false,
    connectTimeout: Duration = .seconds(Limits.connectSeconds),
    usesAgent: Bool = true, agentSocket: String? = nil,
    configurationFile: String? = nil
  ) {
    self.identities = identities
    self.knownHostsFile = knownHostsFile
    self.acceptNewHostKeys = acceptNewHostKeys
    self.connectTimeout = connectTimeout
    self.usesAgent = usesAgent
    self.agentSocket = agentSocket
    self.configurationFile = configurationFile
  }
}

/// Which program speaks SSH: the value of `--transport`.
package enum SSHImplementation: String, CaseIterable, Sendable {
  /// libssh2, and the system's `ssh` for the hosts that libssh2 can't serve.
  case auto
  case libssh2
  case openssh
}
