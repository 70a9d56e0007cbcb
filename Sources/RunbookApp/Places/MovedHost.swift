import RunbookCore
import RunbookSystem

/// A host whose SSH alias leads to another machine than the journal says.
struct MovedHost: Sendable {
  let name: String
  let login: String
  let meant: HostPlace
  let now: HostPlace

  /// Whether only the jump hosts differ.
  var hasSameAddress: Bool { Self.parts(of: meant).prefix(2) == Self.parts(of: now).prefix(2) }

  /// Those of its address, port and jump hosts that differ, each before and after.
  var changes: Set<[Substring]> {
    Set(zip(Self.parts(of: meant), Self.parts(of: now)).filter(!=).map { [$0, $1] })
  }

  /// Of `ADDRESS port PORT through WAY`.
  private static func parts(of place: HostPlace) -> [Substring] {
    let words: [Substring] = place.endpoint.split(separator: " ", maxSplits: 3) + ["", "", "", ""]
    return [words[0], words[2], words[3]]
  }

  /// In the order of the inventory.
  static func all(in state: RunState, _ access: HostAccess, where isWanted: (Host) -> Bool) async
    -> [MovedHost]
  {
    let hosts = state.binding.hosts.filter { state.abandonedHosts[$0.name] == nil && isWanted($0) }
    let places = await MachinePlaces.moved(among: hosts, access)
    return hosts.compactMap { host in
      guard let now = places[host.name], let login = host.sshLogin, let meant = login.place else {
        return nil
      }
      let moved = MovedHost(name: host.name, login: login.name, meant: meant, now: now)
      // Another machine has its own way to the same address. A host that has the run's directory can show it.
      let isOwnWay = state.otherOrigin != nil && moved.hasSameAddress
      return isOwnWay && !state.hasReached(host.name) ? nil : moved
    }
  }
}

extension RunState {
  /// The machine that has resolved the run's aliases, unless it is this one.
  var otherOrigin: String? {
    let origin = description?.resolvedOn ?? description?.machine
    return origin == Person.current.machine ? nil : origin
  }

  func hasReached(_ host: String) -> Bool { hosts[.host(host)]?.directoryID != nil }
}
