import ArgumentParser
import RunbookApp
import RunbookCore

/// `--environment NAME`
struct EnvironmentOption: ParsableArguments {
  /// A compiled runbook, and what it is to be bound to.
  struct Placed {
    var loaded: RunbookDirectory.Loaded
    var inventory: String?
    var inputs: [String: String]
    let identity: RunIdentity
    let environment: Environment?

    func strayValues(in directory: String) -> [String] {
      environment?.strayValues(for: loaded.plan, given: inputs, in: directory) ?? []
    }

    func admission(_ binding: Binding, runsAnsible: Bool = true) -> Admission {
      Admission(
        of: loaded.plan, binding, as: identity, inventory: inventory, runsAnsible: runsAnsible)
    }
  }

  @Option(
    name: .customLong("environment"),
    help: ArgumentHelp(
      "Use the hosts, inputs and secrets of this environment of the configuration.",
      valueName: "environment"))
  var name: String?

  /// An environment's hosts are reached as the service reaches them.
  func completing(_ hosts: HostOptions) -> HostOptions {
    name == nil ? hosts : hosts.completed(by: ServiceConfiguration.current?.connection ?? [])
  }

  func load(_ runbook: String, in directory: String, _ given: InputOptions) throws(CommandError)
    -> Placed
  {
    let (loaded, environment) = (
      try RunbookDirectory.load(runbook, in: directory), try name.map(Environment.named)
    )
    let listed = RunbookDirectory(path: directory).name(of: loaded.plan.origin.file)
    var placed = Placed(
      loaded: loaded, inventory: given.inventory, inputs: try given.values(for: loaded.plan.inputs),
      identity: RunIdentity(listed ?? loaded.plan.name, in: name), environment: environment)
    guard let environment else { return placed }
    // A file from elsewhere may have any name.
    guard environment.offers(listed ?? (runbook.hasSuffix(".runbook") ? "" : runbook)) else {
      throw .usage(
        "\(environment.name) does not offer \(runbook)",
        help: "see its `offer` lines in \(environment.file)")
    }
    try environment.refuse(inventory: given.inventory)
    placed.loaded.plan = environment.applied(to: loaded.plan)
    placed.inventory = environment.inventory
    placed.inputs.merge(environment.inputs(of: loaded.plan)) { own, _ in own }
    return placed
  }
}
