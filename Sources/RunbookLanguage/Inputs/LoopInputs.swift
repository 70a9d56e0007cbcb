import RunbookPlan

/// Checks the inputs that loops get their sizes and items from, before a run.
struct LoopInputs {
  struct Problem {
    let code: DiagnosticCode
    let summary: String
    let origin: Origin
    let help: String
  }

  let plan: Plan
  let inputs: [String: Value]

  var problems: [Problem] {
    var problems: [Problem] = plan.body.flatMap { excesses(in: $0, around: []) }
    var told: Set<String> = []
    for case .sizes(let name, let areSeveral, let least) in plan.questions {
      guard let input = plan.inputs.first(where: { $0.name == name }), let value = inputs[name],
        let help = Self.help(forSizes: value, areSeveral: areSeveral, least: least),
        told.insert(name).inserted
      else { continue }
      problems.append(
        Problem(
          code: .badInput, summary: "input `\(name)` is not a number of hosts",
          origin: input.origin, help: help))
    }
    return problems
  }

  /// What to give instead; nil if the value holds such sizes.
  static func help(forSizes value: Value, areSeveral: Bool, least: Int) -> String? {
    if let sizes = BatchSize.list(in: value), areSeveral || sizes.count == 1,
      least == 0 || !sizes.contains(where: { $0 == .percent(0) || $0 == .hosts(.literal(0)) })
    {
      return nil
    }
    return "give \(least) or more, or \(least)% to 100%"
      + (areSeveral ? ", or several as in `1,5,50%`" : "")
  }

  /// - Parameter lengths: the lengths of the lists of the enclosing loops, where they are known.
  private func excesses(in statement: Statement, around lengths: [Int]) -> [Problem] {
    func inside(_ body: [Statement], _ lengths: [Int]) -> [Problem] {
      body.flatMap { excesses(in: $0, around: lengths) }
    }
    switch statement {
    case .step, .group: return []
    // A block that may be skipped is checked when its loops start.
    case .scope(let scope): return scope.when == nil ? inside(scope.body, lengths) : []
    case .firstOf(let block):
      return inside(block.alternatives.prefix(1).map(Statement.scope), lengths)
    case .parallel(let block): return inside(block.branches.map(\.statement), lengths)
    case .rolling(let block): return inside(block.body, lengths)
    case .forEach(let loop):
      let list: Value? = loop.items.list.evaluate { reference in
        guard case .name(let name) = reference else { return nil }
        return plan.environments[loop.environment].meanings[name]?.value(given: inputs)
      }
      guard case .list(let items)? = list else { return inside(loop.body, lengths) }
      guard let excess = Loop.excess(of: lengths + [items.count]) else {
        return inside(loop.body, lengths + [items.count])
      }
      return [
        Problem(
          code: .tooLarge, summary: excess, origin: loop.origin,
          help: "split the work into several runs")
      ]
    }
  }
}
