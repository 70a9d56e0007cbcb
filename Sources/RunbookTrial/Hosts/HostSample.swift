import RunbookCore
import RunbookRehearsal

/// A few hosts that stand for a large inventory: of a group with more than five, three of each kind.
///
/// Hosts are of one kind if they have the same role and groups, and the runbook and its inputs mention the same of their
/// values. So a host that is named is a kind of its own.
struct HostSample: Sendable {
  let plan: Plan
  let binding: Binding

  private static let perKind: Int = 3

  init(_ plan: Plan, _ whole: Binding, sources: [String], isWhole: Bool = false) {
    let quoted = sources.flatMap { $0.matches(of: /"([^"\n]*)"/).map { String($0.1) } }
    let mentioned = Set(
      (quoted + whole.inputs.values.map(\.environmentText)).flatMap { text in
        [text] + text.split(whereSeparator: \.isWhitespace).map(String.init)
      })
    let members = whole.groups.mapValues(Set.init)
    var counts: [[String]: Int] = [:]
    let hosts = whole.hosts.filter { host in
      guard !isWhole, members.values.contains(where: { $0.count > 5 && $0.contains(host.name) })
      else { return true }
      let values = host.variables.filter { $0.key == "host_role" || mentioned.contains($0.value) }
      let kind =
        members.filter { $0.value.contains(host.name) }.keys.sorted()
        + values.map { "\($0)=\($1)" }.sorted()
      counts[kind, default: 0] += 1
      return counts[kind, default: 0] <= Self.perKind
    }
    let names = Set(hosts.map(\.name))
    var binding = whole
    (binding.hosts, binding.groups) = (hosts, whole.groups.mapValues { $0.filter(names.contains) })
    self.binding = binding
    // Batches that were sized for the whole group would hold all that is left of it.
    self.plan = plan.mapStatements { statement in
      guard hosts.count < whole.hosts.count, case .rolling(var rolling) = statement else {
        return statement
      }
      (rolling.size, rolling.sizes) = (.literal(1), nil)
      return .rolling(rolling)
    }
  }
}
