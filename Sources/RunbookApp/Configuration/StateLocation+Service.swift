import Glibc
import RunbookSystem

extension StateLocation {
  /// The state of this machine's service, if that is another one and `--state` was not given. An invitation that is revoked
  /// here would still work there.
  package var otherStateOfService: String? {
    if isGiven { return nil }
    var states: [String?] = []
    if let service = ServiceConfiguration.current {
      states = [service.lastGood?.state, service.state]
    } else if Self.signsOfService.contains(where: Self.isThere) {
      let state = try? ServiceConfiguration(ServiceConfiguration.systemPath, source: .account).state
      guard let state else { return "the state of " + ServiceConfiguration.systemPath }
      states = [state]
    }
    func plain(_ state: String) -> String {
      Self.isDatabase(state) ? Self.shown(state) : Path.absolute(Path.whole(state))
    }
    return states.compactMap { $0.map(plain) }.first { $0 != plain(state) }
  }

  /// The package installs its configuration for everyone, also where the service is neither running nor enabled.
  private static let signsOfService: [String] = [
    "/run/systemd/units/invocation:reprise-serve.service",
    "/etc/systemd/system/multi-user.target.wants/reprise-serve.service",
  ]

  private static func isThere(_ link: String) -> Bool {
    var facts = stat()
    return lstat(link, &facts) == 0
  }
}
