/// A host that the owner needs, and that does not answer.
package struct AwaitedHost: Codable, Hashable, Sendable {
  package let host: Target
  package let reason: String
  package let since: Timestamp
  /// When the owner expects to give it up.
  package let until: Timestamp

  /// A shorter wait is over before anybody could act on it.
  package var isLongWait: Bool { until >= since + 30_000 }
}

extension RunState {
  /// The hosts that a running run can be told to continue without.
  package var hostsToContinueWithout: [String] {
    guard outcome == nil, owner.stopReason == nil, closedBy == nil else { return [] }
    return (owner.awaited.keys.compactMap(\.name) + abandonable).sorted()
  }

  package func mayContinue(without hosts: [String]) -> Bool {
    !hosts.isEmpty && Set(hosts).isSubset(of: hostsToContinueWithout)
  }
}
