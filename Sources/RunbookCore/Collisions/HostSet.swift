/// Some targets of one run, to be compared with those of another run, whose inventory may have other names for them.
///
/// All runs share the engine's machine, but a local step usually acts on something else, such as a load balancer's API.
/// So two runs meet there only if their inventories share a host or, if one has no hosts, their environment is the same.
struct HostSet: Sendable {
  private let hosts: Whereabouts.Index
  /// The run's whole inventory, if the set includes the engine's machine.
  private let inventory: Whereabouts.Index?
  private let hasHosts: Bool
  private let environment: String?

  init(_ targets: some Sequence<Target>, of run: RunState) {
    let all = Set(targets)
    let known: [Host] = run.wholeInventory
    let named: [String: Host] = Dictionary(known.map { ($0.name, $0) }) { first, _ in first }
    hosts = .init(of: all.compactMap(\.name).compactMap { named[$0] ?? run.host(named: $0) })
    inventory = all.contains(.local) ? Whereabouts.Index(of: known) : nil
    (hasHosts, environment) = (!known.isEmpty, run.identity.environment)
  }

  func contains(_ target: Target, of other: RunState) -> Bool {
    if let name = target.name { return other.host(named: name).map(hosts.contains) == true }
    guard let inventory else { return false }
    let theirs: [Host] = other.wholeInventory
    return hasHosts && !theirs.isEmpty
      ? theirs.contains(where: inventory.contains) : environment == other.identity.environment
  }
}

extension RunState {
  /// The run's hosts, and those that its `--limit` has left out.
  fileprivate var wholeInventory: [Host] { binding.hosts + (binding.outside ?? []) }
}
