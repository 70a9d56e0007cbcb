/// Decides about the unreachable hosts of `dispensable` groups that the run has not changed. Such a host is left
/// behind once another one of its group has answered; otherwise the fault may be on the engine's side.
struct DispensableHosts {
  /// Who has left such a host behind, in the journal.
  static let decider: String = "the runbook"
  private static let mostDials: Int = 8

  private(set) var toLeaveBehind: [String] = []
  /// Those that wait for an answer from `toDial`.
  private(set) var undecided: Set<String> = []
  /// Hosts that the run does not need yet, such as those of later batches.
  private(set) var toDial: [String] = []

  init(_ state: RunState) {
    let owner = state.owner
    guard !owner.giveUpCauses.isEmpty, state.cancelledBy == nil, state.closedBy == nil,
      state.rollbacks[Instance("")] == nil
    else { return }
    var left: Set<String> = []
    for group in state.plan.groups where group.isDispensable == true {
      let hosts = state.pool(of: group.id)
      // With no host left to answer there is nothing to decide, and every failing task would scan all others.
      if hosts.allSatisfy({ Participation(of: .host($0), in: state).isGivenUp }) { continue }
      let unreachable = hosts.filter { host in
        owner.giveUpCauses[.host(host)] == .unreachable
          && Participation(of: .host(host), in: state).isGivenUp
          && state.abandonedHosts[host] == nil
          && !state.tasks.values.contains { state.involves($0.id, host) && state.mayChangeHost($0) }
          && state.isDispensable(host: host)
      }
      if unreachable.isEmpty { continue }
      if hosts.contains(where: { owner.connections[.host($0)] == .up }) {
        left.formUnion(unreachable)
        continue
      }
      let others = hosts.filter {
        !Participation(of: .host($0), in: state).isGivenUp && owner.only?.contains($0) != false
      }
      if !others.isEmpty { undecided.formUnion(unreachable) }
      toDial += others.prefix(Self.mostDials)
    }
    toLeaveBehind = left.sorted()
  }
}

extension Event {
  package static func leavingBehind(dispensable host: String) -> Event {
    .hostAbandoned(host: host, by: DispensableHosts.decider)
  }
}
