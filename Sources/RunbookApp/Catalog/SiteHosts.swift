import RunbookCore
import RunbookLanguage
import RunbookSystem

/// The members of the groups in `site.runbook`. A plan has only the groups that it uses.
package struct SiteHosts {
  private let directory: RunbookDirectory
  private let inventory: Inventory
  private let inputs: [String: String]

  package init(_ directory: RunbookDirectory, _ inventory: Inventory, inputs: [String: String]) {
    (self.directory, self.inventory, self.inputs) = (directory, inventory, inputs)
  }

  var groups: [String] {
    (try? directory.read(Path.join(directory.path, "site.runbook"))).map(SiteGroups.names) ?? []
  }

  /// Nil if the site has no such group.
  func members(of group: String) throws(CommandError) -> [String]? {
    guard groups.contains(group) else { return nil }
    let loaded = try directory.load(
      generated: "runbook members { step look on \(group) { check `true` } }\n", as: "members")
    let own = inputs.filter { name, _ in loaded.plan.inputs.contains { $0.name == name } }
    let (binding, diagnostics) = Binder.select(
      loaded.plan, inventory: inventory, inputs: own, sources: loaded.sources)
    guard let binding else { throw .mistakes(diagnostics) }
    return binding.groups[group]
  }
}
