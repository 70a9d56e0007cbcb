import RunbookTransport

/// How a command connects to hosts.
package struct HostAccess: Sendable {
  package var transport: SSHImplementation
  package var ssh: SSHOptions
  /// Whether the traffic with each host is logged on standard error.
  package var verbose: Bool

  package init(transport: SSHImplementation, ssh: SSHOptions, verbose: Bool) {
    self.transport = transport
    self.ssh = ssh
    self.verbose = verbose
  }
}
