import RunbookCore
import RunbookSystem

/// Finds the machine that the OpenSSH configuration means by a host, without contacting it.
package struct SSHPlaces: Sendable {
  /// Begins the remedy for a name that has moved. In the journal, it tells such a host from one that did not answer.
  package static let remedy: String = "point it back in your SSH configuration"

  /// A configuration may make a jump host its own jump host.
  private static let mostJumps: Int = 4

  private let options: SSHOptions
  private let configurations: OpenSSHConfigurationReader

  package init(options: SSHOptions) {
    self.options = options
    configurations = OpenSSHConfigurationReader(options: options)
  }

  /// Nil if the configuration can't be read; connecting will say why. Blocks the calling thread.
  package func place(of host: Host) -> HostPlace? {
    endpoint(of: host, jumpsLeft: Self.mostJumps).map(HostPlace.init(endpoint:))
  }

  private func endpoint(of host: Host, jumpsLeft: Int) -> String? {
    guard
      let configuration = try? configurations.configuration(
        for: host, by: Deadline(after: .seconds(5)))
    else { return nil }
    let target = SSHTarget(host: host, configuration: configuration, options: options)
    // A ProxyCommand may contain a credential.
    let command = configuration["proxycommand"].map {
      "ProxyCommand " + SHA256.hash(Array($0.utf8)).prefix(4).hexadecimal
    }
    let jumps = configuration["proxyjump"]?.split(separator: ",").map { jump -> String in
      guard jumpsLeft > 0, let host = Self.host(ofJump: jump) else { return String(jump) }
      return endpoint(of: host, jumpsLeft: jumpsLeft - 1) ?? String(jump)
    }
    let proxy = (jumps?.joined(separator: ", ") ?? command).map { " through " + $0 }
    return "\(target.address.lowercased()) port \(target.port)" + (proxy ?? "")
  }

  /// Parses `[ssh://][USER@]HOST[:PORT]`.
  private static func host(ofJump jump: Substring) -> Host? {
    guard let match = jump.wholeMatch(of: #/(?:ssh://)?(?:(.+)@)?(\[.+\]|[^:]+)(?::([0-9]+))?/#)
    else { return nil }
    let name = String(match.2).filter { $0 != "[" && $0 != "]" }
    // An option that changes nothing makes the reader ask for this very name, as the jump's `ssh` will.
    return Host(
      name: name, address: name, user: match.1.map { String($0) },
      port: match.3.flatMap { Int($0) }, sshOptions: ["batchmode=yes"])
  }
}
