/// The parts of a `RewindRunbook`'s site that depend on where it runs.
struct RewindSetting: Sendable {
  /// All that an inventory can list.
  static let hosts = ["lb", "db1", "db2", "db3", "db4"]

  /// Defines the function `world`. Simulated hosts need none.
  var shell: String?
  /// Where file actions write.
  var directory = "/srv"
  /// One for each of `hosts`; empty in a simulation, which tells hosts apart by their addresses.
  var ports: [Int] = []

  func endpoint(of host: String) -> (address: String, port: Int) {
    let position = Self.hosts.firstIndex(of: host) ?? 0
    return ports.isEmpty ? ("127.0.0.\(position + 1)", 22) : ("127.0.0.1", ports[position])
  }
}
