/// The places that a host gets after its run has begun. Nil leaves one as it is.
package struct PlacedHost: Hashable, Sendable {
  package let name: String
  /// Of its `sshLogin`.
  package let machine: HostPlace?
  package let container: HostPlace?

  package init(_ name: String, machine: HostPlace? = nil, container: HostPlace? = nil) {
    (self.name, self.machine, self.container) = (name, machine, container)
  }
}

extension Binding {
  package mutating func place(_ placed: [PlacedHost]) {
    let byName = Dictionary(placed.map { ($0.name, $0) }) { $1 }
    for (position, host) in hosts.enumerated() {
      if let place = byName[host.name]?.machine { hosts[position].sshLogin?.place = place }
      if let place = byName[host.name]?.container { hosts[position].place = place }
    }
  }
}
