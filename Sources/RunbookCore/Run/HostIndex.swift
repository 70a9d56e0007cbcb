/// What follows from a run's hosts, computed once, so that the work for one task does not grow with their number.
struct HostIndex: Sendable {
  /// Each host's position in `Binding.hosts`.
  let positions: [String: Int]
  /// What `$db` and `$db_addresses` hold, for each group that is known before the run.
  let groupTexts: [GroupID: (names: String, addresses: String)]
  /// The hosts that a lock is held on, in inventory order.
  let withLocks: [String]

  init(_ binding: Binding, locks: [LockDeclaration]) {
    let positions = Dictionary(zip(binding.hosts.map(\.name), 0...)) { first, _ in first }
    self.positions = positions
    groupTexts = binding.groups.mapValues { names in
      let addresses = names.map { name in positions[name].map { binding.hosts[$0].address } ?? "" }
      return (names.joined(separator: " "), addresses.joined(separator: " "))
    }
    // The group of a lock never comes from an output.
    let locked = Set(locks.compactMap(\.group).flatMap { binding.groups[$0] ?? [] })
    withLocks = binding.hosts.map(\.name).filter(locked.contains)
  }
}

extension RunState {
  /// Like `binding.host`, without a search.
  /// Each host's position in the inventory.
  package var hostPositions: [String: Int] { hostIndex.positions }

  package func isContainer(_ target: Target) -> Bool {
    target.name.flatMap(host(named:))?.containerClient != nil
  }

  package func host(named name: String) -> Host? {
    hostIndex.positions[name].map { binding.hosts[$0] }
  }
}
