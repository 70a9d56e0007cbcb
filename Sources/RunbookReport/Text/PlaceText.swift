import RunbookCore

/// Says in which daemon or cluster the containers of a run are, and where its SSH aliases lead.
package enum PlaceText {
  /// For each place: `cart and search: staging (unix:///run/staging.sock)`. Containers come first, since a fleet of
  /// aliases would push them out of a shortened list.
  static func items(_ hosts: [Host], _ words: ReportWords) -> [String] {
    let ordered = hosts.filter { $0.route != nil } + hosts.filter { $0.route == nil }
    let placed = ordered.compactMap { host in place(of: host).map { (name: host.name, place: $0) } }
    let byPlace = Dictionary(grouping: placed, by: \.place)
    return placed.map(\.place).withoutRepeats.map { place in
      words.list(byPlace[place, default: []].map(\.name), most: 4) + ": " + place
    }
  }

  package static func lines(_ hosts: [Host], most: Int = 8) -> [Line] {
    let all = items(hosts, ReportWords(.en))
    let rest: [String] = all.count > most ? ["\(all.count - most) more; see `reprise hosts`"] : []
    return (Array(all.prefix(most)) + rest).map { Line("Where:  " + $0) }
  }

  /// Where the host's SSH login leads, unless that is the inventory's address and port.
  static func aliasEndpoint(of host: Host) -> String? {
    guard let login = host.sshLogin, let endpoint = login.place?.endpoint else { return nil }
    let listed = "\(login.address.lowercased()) port \(login.port ?? 22) "
    return (endpoint + " ").hasPrefix(listed) ? nil : endpoint
  }

  private static func place(of host: Host) -> String? {
    let alias = aliasEndpoint(of: host)
    guard let place = host.containerPlace else {
      return alias.map { Printable.text(host.route == nil ? $0 : "via " + $0) }
    }
    let machine: String = host.containerClient?.machine.map { ", via " + $0.name } ?? ""
    let endpoint: String = alias.map { " (\($0))" } ?? ""
    return Printable.text(place.description + machine + endpoint)
  }
}
