import RunbookCore
import RunbookSystem
import RunbookTransport

/// Asks the OpenSSH configuration which machine each host's login leads to.
enum MachinePlaces {
  /// The most look-ups at once. Each may start `ssh -G`.
  private static let width: Int = 16

  static func resolve(_ binding: Binding, _ access: HostAccess) async -> Binding {
    let places = await present(of: binding.hosts, access)
    var binding = binding
    for (position, host) in binding.hosts.enumerated() {
      binding.hosts[position].sshLogin?.place = places[host.name]
    }
    return binding
  }

  /// A login that one of the `earlier` hosts has keeps its place.
  static func resolve(_ binding: Binding, after earlier: [Host], runsPrograms: Bool) -> Binding {
    let known = Dictionary(earlier.compactMap(\.sshLogin).map { (key($0), $0) }) { first, _ in first
    }
    let finder = SSHPlaces(options: SSHOptions())
    var binding = binding
    for (position, host) in binding.hosts.enumerated() {
      guard let login = host.sshLogin else { continue }
      if let same = known[key(login)] {
        binding.hosts[position].sshLogin?.place = same.place
      } else if runsPrograms {
        binding.hosts[position].sshLogin?.place = finder.place(of: login)
      }
    }
    return binding
  }

  /// The hosts that lead to another machine than at the run's start, by name, with that machine.
  static func moved(among hosts: [Host], _ access: HostAccess) async -> [String: HostPlace] {
    let placed = hosts.filter { $0.sshLogin?.place != nil }
    let meant = Dictionary(placed.map { ($0.name, $0.sshLogin?.place) }) { first, _ in first }
    return await present(of: placed, access).filter { name, place in (meant[name] ?? nil) != place }
  }

  private static func present(of hosts: [Host], _ access: HostAccess) async -> [String: HostPlace] {
    let finder = SSHPlaces(options: access.ssh)
    let logins = hosts.compactMap { host in host.sshLogin.map { (name: host.name, login: $0) } }
    return await withTaskGroup(of: (String, HostPlace?).self) { group in
      var places: [String: HostPlace] = [:]
      for (position, (name, login)) in logins.enumerated() {
        if position >= width, let (name, place) = await group.next() { places[name] = place }
        group.addTask { (name, await blocking { finder.place(of: login) }) }
      }
      for await (name, place) in group { places[name] = place }
      return places
    }
  }

  /// `Host` blocks match the name as well as the address.
  private static func key(_ login: Host) -> [String] {
    [login.name, login.address, login.port?.description ?? "", login.proxy ?? ""]
  }
}
