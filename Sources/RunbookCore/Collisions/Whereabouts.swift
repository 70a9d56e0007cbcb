/// The machine or container that a host is, whatever an inventory calls it and whoever logs in.
package struct Whereabouts: Hashable, Sendable {
  /// As the inventory has it.
  fileprivate let address: String
  /// What a run has made of the address, if it has journaled that.
  fileprivate let place: String?
  /// The inventory's options for a container's client, by name.
  private let options: [Substring: String]

  /// - Parameter host: nil for the engine's machine.
  package init(of host: Host?) {
    guard let host, let client = host.containerClient else {
      address = host.map { "\($0.address.lowercased()):\($0.port ?? 22) \($0.proxy ?? "")" } ?? ""
      (place, options) = (host?.place?.endpoint, [:])
      return
    }
    let machine = Whereabouts(of: client.machine)
    address = "\(client.program.rawValue) \(host.address) on \(machine.address)"
    place = host.place.map {
      "\(host.address) in \($0.endpoint) \($0.namespace ?? "") on \(machine.place ?? machine.address)"
    }
    let named: [(Substring, String)] = client.options.map { option in
      (option.prefix { $0 != "=" }, option)
    }
    options = Dictionary(named) { $1 }
  }

  /// Without both places, one address is one host unless the inventories say otherwise.
  fileprivate func mayBe(_ other: Whereabouts) -> Bool {
    if let place, let theirs = other.place { return place == theirs }
    return address == other.address && options.allSatisfy { (other.options[$0] ?? $1) == $1 }
  }

  /// Finds hosts without comparing each pair, since two runs may have thousands.
  package struct Index: Sendable {
    private var entries: [String: Set<Whereabouts>] = [:]

    package init(_ all: some Sequence<Whereabouts>) {
      for one in all {
        entries[one.address, default: []].insert(one)
        if let place = one.place { entries[place, default: []].insert(one) }
      }
    }

    package init(of hosts: [Host]) { self.init(hosts.map { Whereabouts(of: $0) }) }

    package func matches(of one: Whereabouts) -> [Whereabouts] {
      let keys: [String] = [one.address, one.place].compactMap(\.self)
      return keys.flatMap { entries[$0] ?? [] }.filter(one.mayBe).withoutRepeats
    }

    package func contains(_ host: Host) -> Bool { !matches(of: Whereabouts(of: host)).isEmpty }
  }
}
