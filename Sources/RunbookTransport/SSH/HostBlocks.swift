import RunbookCore
import RunbookEngine
import RunbookSystem

/// Combines the `Host` blocks for an inventory host's name with those for its address.
///
/// `ssh` matches only one of the two, so the blocks are told apart by comparing its answers for each.
struct HostBlocks {
  /// A name that no block is written for.
  static let anyHost: String = "_"

  let host: Host
  let deadline: Deadline
  /// `ssh -G` with these arguments.
  let ask: ([String]) throws(TransportError) -> OpenSSHConfiguration

  func configuration() throws(TransportError) -> OpenSSHConfiguration {
    let byAddress = try ask(["--", host.address])
    guard host.name != host.address, Self.isHostName(host.name) else { return byAddress }
    let merged = try destinationByName(byAddress) ?? ["--", host.address]
    let destination = try masterArguments(for: ask(merged)) + merged
    var configuration = try ask(destination)
    configuration.destination = destination
    return configuration
  }

  /// Nil if no block applies to the name. The name's blocks win a conflict.
  private func destinationByName(_ byAddress: OpenSSHConfiguration) throws(TransportError)
    -> [String]?
  {
    let address = (byAddress["hostname"] ?? host.address).escaping(["%": "%%"])
    let pinned = ["-o", "HostName=\(address)"]
    let byName = try ask(pinned + ["--", host.name])
    if byName.differences(from: byAddress).isEmpty { return nil }
    let general = try ask(pinned + ["--", Self.anyHost])
    var ofName = byName.differences(from: general)
    if ofName.isEmpty { return nil }

    // These accumulate over blocks, and the two kinds of proxy exclude each other.
    ofName.subtract(["identityfile", "certificatefile", "sendenv"])
    let proxies: Set<String> = ["proxyjump", "proxycommand"]
    if !ofName.isDisjoint(with: proxies) { ofName.formUnion(proxies) }
    let ofAddress = byAddress.differences(from: general).subtracting(ofName)
    let isExempt =
      !ofAddress.isDisjoint(with: proxies) && proxies.allSatisfy { byAddress[$0] == nil }
    var destination = pinned + ofAddress.sorted().flatMap(byAddress.arguments)
    if isExempt { destination += ["-o", "ProxyCommand=none"] }
    return destination + ["--", host.name]
  }

  /// Uses the master of `ssh NAME` if, and only if, it leads to the inventory's address. No host key is checked
  /// through a master, and staging and production may share their names.
  private func masterArguments(for merged: OpenSSHConfiguration) throws(TransportError) -> [String]
  {
    guard let path = merged["controlpath"] else { return [] }
    let plain = try ask(["--", host.name])
    guard plain.hasControlMaster, plain["hostname"] != merged["hostname"] else { return [] }
    if !addresses(of: plain).isDisjoint(with: addresses(of: merged)) {
      return plain.arguments(setting: "controlpath")
    }
    return plain["controlpath"] == path ? ["-o", "ControlPath=none"] : []
  }

  private func addresses(of configuration: OpenSSHConfiguration) -> Set<[UInt8]> {
    let found = try? NameLookup.addresses(
      of: configuration["hostname"] ?? "", port: 22, by: deadline.share(3))
    return Set((found ?? []).map(\.bytes))
  }

  /// `ssh` rejects other names, or finds a user in them, or passes them to a ProxyCommand's shell.
  private static func isHostName(_ name: String) -> Bool {
    !name.hasPrefix("-") && name.allSatisfy { $0.isLetter || $0.isNumber || "-._".contains($0) }
  }

}
