import RunbookCore

/// Says in which daemon or cluster the containers of a run are.
package enum PlaceText {
  /// For each place: `cart and search: staging (unix:///run/staging.sock)`.
  static func items(_ hosts: [Host], _ words: ReportWords) -> [String] {
    let placed = hosts.compactMap { host in place(of: host).map { (name: host.name, place: $0) } }
    return placed.map(\.place).withoutRepeats.map { place in
      words.list(placed.filter { $0.place == place }.map(\.name), most: 4) + ": " + place
    }
  }

  package static func lines(_ hosts: [Host]) -> [Line] {
    items(hosts, ReportWords(.en)).map { Line("Where:  " + $0) }
  }

  private static func place(of host: Host) -> String? {
    guard let place = host.containerPlace else { return nil }
    let machine = host.containerClient?.machine.map { ", via " + $0.name }
    return Printable.text(place.description + (machine ?? ""))
  }
}
