import Glibc
import RunbookCore
import RunbookReport

/// Where and how to connect to one host: its inventory row, the options and the configuration
/// put together.
struct SSHTarget: Sendable {
  /// The host as the inventory calls it, for messages.
  var name: String
  var address: String
  var port: Int
  var user: String
  var configuration: OpenSSHConfiguration
  var options: SSHOptions
  /// The login comes before the host's turn.
  private(set) var isEarly: Bool = false
  /// Whether the port comes from an inventory column named `port`, which may be meant for another service.
  private let hasPortOfColumn: Bool

  /// The inventory's address, user and port win over the configuration.
  init(host: Host, configuration: OpenSSHConfiguration, options: SSHOptions) {
    name = host.name
    // The `hostname` of a configuration that all hosts share does not apply. `ssh -G` prints `host` only since 9.2.
    let isAlias = configuration["hostname"] != HostBlocks.anyHost
    address = isAlias ? configuration["hostname"] ?? host.address : host.address
    port = host.port ?? configuration["port"].flatMap { Int($0) } ?? 22
    hasPortOfColumn = host.port != nil && host.columns["port"] == String(port)
    user = host.user ?? configuration["user"] ?? Self.localUser
    self.configuration = configuration
    self.options = options
    self.options.identities = options.identities(for: host)
    if let seconds = configuration["connecttimeout"].flatMap({ Int($0) }) {
      // Ten minutes at most, so that a run eventually reports an unreachable host.
      self.options.connectTimeout = max(options.connectTimeout, .seconds(min(seconds, 600)))
    }
    // `ssh -G` prints `no` as "false". With `no`, OpenSSH accepts changed keys too; we never do.
    if ["accept-new", "no", "off", "false"].contains(configuration["stricthostkeychecking"]) {
      self.options.acceptNewHostKeys = true
    }
  }

  /// The same for an early login. By its turn, the machine may have been replaced, so its key is not recorded.
  var early: SSHTarget {
    var target: SSHTarget = self
    (target.isEarly, target.options.prompter, target.options.acceptNewHostKeys) = (true, nil, false)
    return target
  }

  static var localUser: String {
    guard let entry = getpwuid(getuid()), let name = entry.pointee.pw_name else { return "root" }
    return String(cString: name)
  }

  var log: HostLog { HostLog(place: name) }

  /// The target as error messages name it.
  var place: String { "\(user)@\(address) port \(port)" }

  /// A hint to append to an error if the port may belong to a service other than sshd.
  var portOrigin: String {
    hasPortOfColumn
      ? "; port \(port) is from the inventory's column `port`, which is for SSH" : ""
  }

  /// What the host's keys are recorded under: `name` or `[name]:port`, in lower case.
  var knownHostsName: String {
    if let alias = configuration["hostkeyalias"] { return alias.lowercased() }
    return port == 22 ? address.lowercased() : "[\(address.lowercased())]:\(port)"
  }

  /// OpenSSH also takes a key that is recorded without the port.
  var knownHostsNameWithoutPort: String? {
    configuration["hostkeyalias"] == nil && port != 22 ? address.lowercased() : nil
  }

  var userKnownHostsFiles: [String] {
    if let file = options.knownHostsFile { return [file] }
    return configuration.files("userknownhostsfile")
  }

  var knownHostsFiles: [String] {
    userKnownHostsFiles + configuration.files("globalknownhostsfile")
  }

  /// Key files to offer, in order. As with `ssh -i`, keys on the command line replace only the default ones.
  var identityFiles: [String] {
    options.identities.map(OpenSSHConfiguration.expandTilde)
      + configuredIdentities.compactMap { IdentityFileName.expand($0, for: self) }
  }

  private var configuredIdentities: [String] {
    options.identities.isEmpty || configuration.customized.contains("identityfile")
      ? configuration.all("identityfile") : []
  }

  /// The agent's socket; nil where none is to be asked.
  var agentSocket: String? {
    guard options.usesAgent else { return nil }
    if let socket = options.agentSocket { return socket }
    let environment = getenv("SSH_AUTH_SOCK").map { String(cString: $0) }
    guard let configured = configuration["identityagent"] else {
      let isDisabled = configuration.all("identityagent").first == "none"
      return isDisabled ? nil : environment
    }
    if configured == "SSH_AUTH_SOCK" { return environment }
    if configured.hasPrefix("$") {
      return getenv(String(configured.dropFirst().drop { $0 == "{" }.prefix { $0 != "}" }))
        .map { String(cString: $0) }
    }
    return OpenSSHConfiguration.expandTilde(configured)
  }
}

extension SSHTarget {
  /// The jump host or ProxyCommand, and how the operator can test it; nil for a direct connection.
  var proxy: (name: String, trial: String)? {
    guard let jumps = configuration["proxyjump"] else {
      return configuration["proxycommand"].map { ($0, "that ProxyCommand") }
    }
    let hops = jumps.split(separator: ",")
    let last = hops.last.map { $0.contains(":") && !$0.contains("/") ? "ssh://\($0)" : "\($0)" }
    let before =
      hops.count > 1 ? "-J \(Commands.quoted(hops.dropLast().joined(separator: ","))) " : ""
    return (jumps, "`ssh \(before)\(Commands.quoted(last ?? jumps))`")
  }

  /// What the configuration asks for and libssh2 lacks, as the end of "libssh2 can't …".
  var beyondLibSSH2: String? {
    if configuration["proxycommand"] != nil { return "use a ProxyCommand" }
    if configuration["proxyjump"] != nil { return "use a ProxyJump" }
    for option in ["bindaddress", "bindinterface"] where configuration[option] != nil {
      return "connect from a \(option)"
    }
    if configuration["knownhostscommand"] != nil { return "ask a KnownHostsCommand" }
    if configuration["revokedhostkeys"] != nil { return "read RevokedHostKeys" }
    if !configuration.all("certificatefile").isEmpty { return "log in with a CertificateFile" }
    if let name = configuredIdentities.first(where: {
      IdentityFileName.expand($0, for: self) == nil
    }) {
      return "expand the IdentityFile \(name)"
    }
    if let pkcs11 = configuration["pkcs11provider"] { return "use the PKCS#11 provider \(pkcs11)" }
    return nil
  }
}
