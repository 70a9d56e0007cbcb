import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookLanguage
import RunbookReport
import RunbookSystem

/// `reprise hosts NAME`
struct HostsCommand: Command {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "hosts", abstract: "Show the hosts of each group, in order.",
    discussion: """
      reprise hosts rolling-restart
      reprise hosts rolling-restart --inventory production.ini --json

      Only --connect contacts hosts. A user or port shown as - is left to your SSH configuration.
      """)

  @Argument(help: "A runbook name, or a path ending in .runbook.")
  var name: String
  @Flag(help: "One JSON object per group (\(Documents.json)).") var json: Bool = false
  @Flag(help: "Ask remote container clients where they lead.") var connect: Bool = false
  @OptionGroup(visibility: .hidden) var hosts: HostOptions
  @OptionGroup var environment: EnvironmentOption
  @OptionGroup var given: InputOptions
  @OptionGroup var limit: LimitOption
  @OptionGroup var place: RunbookOptions
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws(CommandError) -> ExitStatus {
    let placed = try environment.load(name, in: place.directory, given)
    let loaded = placed.loaded
    let (selected, access) = (try select(placed), environment.completing(hosts).access)
    let binding =
      connect
      ? try await HostPlaces.resolve(selected, access)
      : try await HostPlaces.local(selected, access)
    let table = HostsTable(loaded.plan, binding)
    if json {
      for line in table.json { Output.standard.write(line + "\n") }
    } else if loaded.plan.groups.isEmpty {
      Output.standard.write("\(loaded.plan.name) has no groups: it runs on this machine.\n")
    } else {
      Output.standard.write((table.lines + unasked(binding)).rendered(common.style))
    }
    return .done
  }

  private func unasked(_ binding: Binding) -> [Line] {
    let names = binding.hosts.filter { $0.containerClient?.machine != nil }.map(\.name)
    if connect || names.isEmpty { return [] }
    return [Line("Where:  \(Words.list(names, most: 4)): add --connect to ask the remote client")]
  }

  private func select(_ placed: EnvironmentOption.Placed) throws(CommandError) -> Binding {
    let loaded = placed.loaded
    let (inventory, problems) = try RunbookDirectory.inventory(
      of: loaded.plan, sources: loaded.sources, override: placed.inventory, runsAnsible: true)
    if problems.contains(where: \.isError) { throw .mistakes(problems) }
    let (binding, found) = Binder.select(
      loaded.plan, inventory: inventory, inputs: placed.inputs, sources: loaded.sources)
    let diagnostics = problems + found
    guard let binding else { throw .mistakes(diagnostics) }
    if !diagnostics.isEmpty {
      Output.error.write(
        DiagnosticRenderer.render(diagnostics, color: common.errorStyle.isColored) + "\n")
    }
    return try binding.limited(to: limit.words, loaded.plan, inventory)
  }
}
