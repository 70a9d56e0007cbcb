import RunbookCore

/// The outputs that a run would have set by now but a forecast cannot read, and the names that
/// depend on them. A default never stands in for such a value.
struct UnknownValues: Sendable {
  typealias Reason = ForecastRow.Reason

  private let plan: Plan
  /// For each step and output, the hosts whose value is unknown; nil stands for all of them.
  private var hosts: [StepPath: [String: Set<String?>]] = [:]

  init(_ plan: Plan) { self.plan = plan }

  var isEmpty: Bool { hosts.isEmpty }

  mutating func forget(_ outputs: [OutputDeclaration], of step: StepPath, on host: String? = nil) {
    for output in outputs { hosts[step, default: [:]][output.name, default: []].insert(host) }
  }

  /// Why one of the names has no known value on `host` (nil: on some host).
  func reason(_ names: [String], _ environment: Int, on host: String? = nil) -> Reason? {
    let table = plan.environments[environment]
    return names.lazy.compactMap { name -> Reason? in
      guard let declared = table.declaredName(of: name) else { return nil }
      return table.meanings[declared].flatMap { reason($0, on: declared == name ? host : nil) }
    }.first
  }

  private func reason(_ meaning: NameTable.Meaning, on host: String?) -> Reason? {
    switch meaning {
    case .output(let output): reason(output, on: host)
    case .group(let group): reason(group: group)
    case .joined(let pieces): pieces.compactMap { reason($0, on: nil) }.first
    case .literal, .input, .secret, .item: nil
    }
  }

  /// Why it is not known whether, or on which hosts, the statement runs.
  func reason(entering node: PlanIndex.Node) -> Reason? {
    switch node.kind {
    case .step(let step):
      let names = [step.when, step.condition].flatMap { $0?.names ?? [] }
      return reason(names, step.environment) ?? step.group.flatMap(reason(group:))
    case .sequence(_, let when?, let environment?): return reason(when.names, environment)
    case .loop(let loop):
      return loop.group.flatMap(reason(group:))
        ?? reason(loop.items?.list.names ?? [], loop.environment)
    case .sequence, .parallel, .firstOf: return nil
    }
  }

  func reason(group: GroupID) -> Reason? {
    guard let group = plan.group(group), let within = group.within else { return nil }
    return reason(group: within) ?? group.selectors.compactMap { reason($0, on: nil) }.first
  }

  private func reason(_ output: OutputReference, on host: String?) -> Reason? {
    let writer = output.writers.first { writer in
      guard let unknown = hosts[writer]?[output.name] else { return false }
      return host == nil || !output.isByHost || !unknown.isDisjoint(with: [host, nil])
    }
    return writer.map { .output(output.name, $0) }
  }
}
