import RunbookCore
import RunbookEngine
import RunbookSystem

/// A start that a guest has asked for. The server checks its admission ahead of `reprise run`, which can refuse only with a text.
struct RequestedStart: Sendable {
  let identity: RunIdentity
  let inputs: [String: String]
  let limit: String?
  let steps: StepSelection

  /// - Parameter inventory: that of `serve --inventory`.
  @MainActor func blackout(
    in directory: String, inventory: String?, overriding overrides: Set<Safeguard>,
    _ store: any RunStore
  ) async -> Blackout? {
    guard let configuration = ServiceConfiguration.current?.content,
      configuration.environmentsAndDrafts.contains(where: {
        $0.blackout(at: SystemClock.wall, overriding: overrides) != nil
      })
    else { return nil }
    let own = configuration.environment(named: identity.environment)
    // With an inventory of its own, an environment obeys no other. A mistake is for the command to report.
    guard own?.inventory == nil,
      let listed = await blocking({
        try? admission(in: directory, inventory: own == nil ? inventory : nil, own)
      })
    else {
      return own?.blackout(at: SystemClock.wall, overriding: overrides)
    }
    return await listed.recalling { store }.blackout(overriding: overrides)
  }

  private func admission(in directory: String, inventory: String?, _ own: Environment?)
    throws(CommandError) -> Admission
  {
    let (plan, binding) = try bound(in: directory, inventory: inventory, own)
    return Admission(of: plan, binding, as: identity, inventory: inventory)
  }

  /// The plan, and the hosts and inputs that the run would have.
  func bound(in directory: String, inventory: String?, _ own: Environment?) throws(CommandError)
    -> (Plan, Binding)
  {
    let loaded = try RunbookDirectory.load(identity.name, in: directory)
    let binding = try RunbookDirectory.bind(
      loaded, inventory: inventory,
      inputs: inputs.merging(own?.inputs(of: loaded.plan) ?? [:]) { given, _ in given },
      limit: (limit ?? "").split(separator: ",").map(String.init)
    ).binding.narrowed(to: steps, loaded.plan)
    return (loaded.plan, binding)
  }
}
