import RunbookCore
import RunbookEngine
import RunbookSystem

extension SSHConnector {
  /// Early logins take at most half of the places at any bottleneck.
  var earlyLogins: Int {
    min(Limits.loginsPerServer, options.concurrentLogins, ProcessLimits.connectors) / 2
  }

  /// Calls `dial`, unless a login to the host could need the operator, or nobody could tell later where its name leads.
  func logInEarly(to host: Host, _ dial: () async throws(TransportError) -> any ByteChannel)
    async throws(TransportError) -> EarlyLogin?
  {
    guard options.prompter?.hasAsked != true,
      let target = try? await target(for: host, isEarly: true),
      let addresses = await look(
        at: target, { Self.needsTouch(target) ? nil : Self.addresses(of: target) })
    else { return nil }
    return EarlyLogin(channel: try await dial()) {
      guard let now = try? await self.target(for: host), now.configuration == target.configuration
      else { return false }
      return await look(at: now) {
        (try? now.requireUnmoved(host)) == nil ? nil : Self.addresses(of: now)
      } == addresses
    }
  }

  private func look(at target: SSHTarget, _ work: @escaping @Sendable () -> Set<[UInt8]>?) async
    -> Set<[UInt8]>?
  {
    try? await run(target.address, through: [], work)
  }

  /// Nil if the name has none, or if a proxy looks it up.
  private static func addresses(of target: SSHTarget) -> Set<[UInt8]>? {
    guard target.proxy == nil || NameLookup.isAddress(target.address) else { return nil }
    let found: [NameLookup.Address]? = try? NameLookup.addresses(
      of: target.address, port: target.port, by: Deadline(after: target.options.connectTimeout))
    return found.map { Set($0.map(\.bytes)) }
  }

  private static func needsTouch(_ target: SSHTarget) -> Bool {
    var keys: LoginKeys = LoginKeys(
      target: target, deadline: Deadline(after: target.options.connectTimeout))
    keys.orderLikeOpenSSH()
    return keys.hasSecurityKey
  }
}
