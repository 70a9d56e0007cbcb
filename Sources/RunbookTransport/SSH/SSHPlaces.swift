import RunbookCore
import RunbookSystem

/// Finds the machine that the OpenSSH configuration means by a host, without contacting it.
package struct SSHPlaces: Sendable {
  private let options: SSHOptions
  private let configurations: OpenSSHConfigurationReader

  package init(options: SSHOptions) {
    self.options = options
    configurations = OpenSSHConfigurationReader(options: options)
  }

  /// Nil if the configuration can't be read; connecting will say why. Blocks the calling thread.
  package func place(of host: Host) -> HostPlace? {
    guard
      let configuration = try? configurations.configuration(
        for: host, by: Deadline(after: .seconds(5)))
    else { return nil }
    let target = SSHTarget(host: host, configuration: configuration, options: options)
    // A ProxyCommand may contain a credential.
    let command = configuration["proxycommand"].map {
      "ProxyCommand " + SHA256.hash(Array($0.utf8)).prefix(4).hexadecimal
    }
    let proxy = (configuration["proxyjump"] ?? command).map { " through " + $0 }
    return HostPlace(endpoint: "\(target.address.lowercased()) port \(target.port)" + (proxy ?? ""))
  }
}
