import RunbookCore
import RunbookLanguage

/// The hosts that a run can change, to be compared with those of an environment.
struct Footprint: Sendable {
  /// An environment whose hosts the run can change.
  struct Overlap: Sendable {
    let environment: Environment
    /// The run's names for them. Nil if the environment's inventory can't be read, so that any host may be one.
    let hosts: [String]?
  }

  private let plan: Plan
  private let hosts: [Host]
  /// Nil for `exec`.
  private let runbook: String?
  private let hasDeclaredInventory: Bool

  /// - Parameter inventory: the one that was given instead of the declared one.
  init(of plan: Plan, _ binding: Binding, runbook: String, inventory: String?) {
    let omitted = Set(binding.omitted ?? [])
    let changes = PlanIndex(plan).steps.contains { $0.changesHost && !omitted.contains($0.path) }
    self.plan = plan
    hosts = changes ? binding.hosts : []
    self.runbook = binding.command == nil ? runbook : nil
    hasDeclaredInventory = inventory == nil
  }

  /// - Parameter runsAnsible: if false, an inventory that needs Ansible has no hosts.
  func overlap(with environment: Environment, runsAnsible: Bool) -> Overlap? {
    if hosts.isEmpty { return nil }
    if environment.inventory == nil {
      // Its hosts are those that its runbooks declare.
      guard runbook.map(environment.offers) ?? true else { return nil }
      if hasDeclaredInventory { return Overlap(environment: environment, hosts: hosts.map(\.name)) }
    }
    guard let machines = machines(in: environment.inventory, runsAnsible: runsAnsible) else {
      return environment.inventory == nil ? nil : Overlap(environment: environment, hosts: nil)
    }
    return hosts.filter { machines.contains($0.destination) }.map(\.name).unlessEmpty.map {
      Overlap(environment: environment, hosts: $0)
    }
  }

  /// An inventory need not have the columns that this runbook declares for its own.
  private func machines(in path: String?, runsAnsible: Bool) -> Set<String>? {
    var undeclared = plan
    undeclared.inventory = nil
    for plan in plan.inventory == nil ? [plan] : [plan, undeclared] {
      let read = try? RunbookDirectory.inventory(
        of: plan, sources: [], override: path, runsAnsible: runsAnsible)
      if let inventory = read?.inventory { return Set(inventory.rows.map(\.host.destination)) }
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
  var destination: String {
    var host = self
    (host.user, host.address, host.place) = (nil, address.lowercased(), nil)
    return host.account
  }
}
