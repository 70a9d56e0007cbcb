import RunbookCore
import RunbookLanguage

/// The hosts that a run can change, to be compared with those of an environment.
struct Footprint: Sendable {
  let plan: Plan
  let binding: Binding
  private let hosts: [Host]
  /// Nil for `exec`.
  let runbook: String?
  private let hasDeclaredInventory: Bool

  /// - Parameter inventory: the one that was given instead of the declared one.
  init(of plan: Plan, _ binding: Binding, runbook: String, inventory: String?) {
    let omitted = Set(binding.omitted ?? [])
    let state = RunState(plan: plan, binding: binding)
    let steps = state.index.steps.filter { !omitted.contains($0.path) }
    let changes =
      steps.contains(where: \.changesHost)
      ? steps.filter { $0.changesHost || $0.rollbackText != nil } : []
    let selected = Set(
      changes.flatMap { [$0.group, $0.delegate].compactMap(\.self) }.withoutRepeats.flatMap(
        state.pool))
    // A local step may act on any of them through an API.
    let isOpenEnded = changes.contains(where: \.runsOnEngine)
    (self.plan, self.binding) = (plan, binding)
    hosts = binding.hosts.filter { isOpenEnded || selected.contains($0.name) }
    self.runbook = binding.command == nil ? runbook : nil
    hasDeclaredInventory = inventory == nil
  }

  var names: [String] { hosts.map(\.name) }

  /// The run's names for the environment's hosts. Nil if the configuration does not tell which those are.
  ///
  /// - Parameter runsPrograms: if false, no place is resolved, and an inventory that needs Ansible has no hosts.
  func shared(with environment: Environment, runsPrograms: Bool) -> [String]? {
    if environment.inventory == nil {
      // It has the declared hosts of the runbooks that it names.
      guard !environment.offered.isEmpty, let runbook, environment.offers(runbook) else {
        return nil
      }
      if hasDeclaredInventory { return names }
    }
    guard let rows = rows(of: environment.inventory, runsAnsible: runsPrograms) else { return nil }
    let addresses = Set(hosts.map(\.address))
    let candidates = rows.filter { $0.containerClient == nil || addresses.contains($0.address) }
    let elsewhere = Set(
      runsPrograms ? shared(among: Self.placed(candidates), runsPrograms: true) : [])
    // A row that names no daemon or cluster may mean any of them, not only the current one.
    let written = Set(rows.map(\.destination))
    return hosts.filter { written.contains($0.destination) || elsewhere.contains($0.name) }.map(
      \.name)
  }

  /// The run's names for those of these hosts that it can change.
  func shared(among others: [Host], runsPrograms: Bool) -> [String] {
    if others.isEmpty { return [] }
    let index = Whereabouts.Index(of: others)
    return (runsPrograms ? Self.placed(hosts) : hosts).filter(index.contains).map(\.name)
  }

  /// Contacts no host, and keeps the places that a run has journaled.
  private static func placed(_ hosts: [Host]) -> [Host] {
    if hosts.contains(where: { $0.place != nil }) { return hosts }
    return (try? HostPlaces.resolve(Binding(hosts: hosts), after: Binding(), runsPrograms: true))?
      .hosts ?? hosts
  }

  /// An inventory need not have the columns that this runbook declares for its own.
  private func rows(of path: String?, runsAnsible: Bool) -> [Host]? {
    var undeclared = plan
    undeclared.inventory = nil
    for plan in plan.inventory == nil ? [plan] : [plan, undeclared] {
      let read = try? RunbookDirectory.inventory(
        of: plan, sources: [], override: path, runsAnsible: runsAnsible)
      if let inventory = read?.inventory { return inventory.rows.map(\.host) }
      if read?.diagnostics.contains(where: { $0.code == .ansibleSource }) == true {
        return runsAnsible ? nil : []
      }
    }
    return nil
  }
}

extension Host {
  /// The machine or container, whatever an inventory calls it and whoever logs in. An inventory does not know the place
  /// that a run has resolved.
  fileprivate var destination: String {
    var host = self
    (host.user, host.address, host.place) = (nil, address.lowercased(), nil)
    return host.account
  }
}
