/// What a step's template reads of the inventory, so that a correction finds the files that an edit of the inventory changes.
struct TemplateReads {
  /// The variables, groups and values of the runbook that it may look up.
  let names: Set<String>
  private let inventory: TemplateInventory

  /// Nil for a step without a template.
  init?(_ step: Step, _ binding: Binding) {
    guard let template = step.jinjaTemplate else { return nil }
    inventory = binding.templateInventory ?? TemplateInventory()
    names = inventory.names(readBy: template)
  }

  /// What it reads about all hosts. If one of these changes, so does the step as a whole.
  var facets: [Facet] {
    if names.isDisjoint(with: JinjaTemplate.viewsOfFleet) { return [] }
    let groups: [String] = inventory.groups.map { $0.name + ": " + $0.hosts.joined(separator: " ") }
    guard names.contains("hostvars") else {
      return [Facet("groups", groups.joined(separator: "\n"))]
    }
    let lines: [String] = inventory.rows.flatMap { row in
      inventory.variables(of: row, among: names).map { "\($0) of \(row.host): \($1)" }.sorted()
    }
    return [
      Facet("groups", groups.joined(separator: "\n")),
      Facet("hostvars", lines.joined(separator: "\n")),
    ]
  }

  /// The variables that it reads on each of these hosts. Empty if the `facets` have them.
  func ownVariables(of hosts: [String]) -> [String: [String: String]] {
    let wanted: Set<String> = names.contains("hostvars") ? [] : Set(hosts)
    let rows: [TemplateInventory.Row] = inventory.rows.filter { wanted.contains($0.host) }
    return Dictionary(rows.map { ($0.host, inventory.variables(of: $0, among: names)) }) {
      first, _ in first
    }
  }
}

extension Binding {
  /// The variables that the step's template reads of one of the hosts, and that the other binding has changed.
  func changedVariables(readBy step: Step, on hosts: [String], in other: Binding) -> [(
    host: String, part: PlanDifference.Part
  )] {
    guard templateInventory != other.templateInventory,
      let before = TemplateReads(step, self)?.ownVariables(of: hosts),
      let after = TemplateReads(step, other)?.ownVariables(of: hosts)
    else { return [] }
    return hosts.flatMap { host -> [(host: String, part: PlanDifference.Part)] in
      guard let old = before[host], let new = after[host] else { return [] }
      return Set(old.keys).union(new.keys).sorted().filter { old[$0] != new[$0] }.map {
        (host, PlanDifference.Part(name: "\($0) of \(host)", before: old[$0], after: new[$0]))
      }
    }
  }
}

extension RunState {
  /// Whether the step reads a column or a variable of the host that has another value in the other state.
  func readsOtherVariable(_ step: Step, on host: String?, in other: RunState) -> Bool {
    guard let host else { return false }
    let reads: StepReads = StepReads(step, plan.environments[step.environment])
    let (old, new) = (hostVariables(of: host), other.hostVariables(of: host))
    return Set(old.keys).union(new.keys).contains {
      old[$0] != new[$0] && reads.reads($0, evenWithFallback: true)
    }
      || !binding.changedVariables(readBy: step, on: [host], in: other.binding).isEmpty
  }
}
