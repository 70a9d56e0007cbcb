import RunbookCore

extension Plan {
  /// A copy of the plan with `change` applied to every step, in reading order, and `rolling` to every such block.
  package func mapSteps(_ change: (Step) -> Step, rolling adjust: (inout Rolling) -> Void = { _ in }) -> Plan {
    func changed(_ scope: Scope) -> Scope {
      var scope = scope
      scope.body = scope.body.map(changed)
      return scope
    }
    func changed(_ statement: Statement) -> Statement {
      switch statement {
      case .step(let step): return .step(change(step))
      case .scope(let scope): return .scope(changed(scope))
      case .parallel(var block):
        for index in block.branches.indices {
          block.branches[index].statement = changed(block.branches[index].statement)
        }
        return .parallel(block)
      case .rolling(var rolling):
        rolling.body = rolling.body.map(changed)
        adjust(&rolling)
        return .rolling(rolling)
      case .forEach(var loop):
        loop.body = loop.body.map(changed)
        return .forEach(loop)
      case .firstOf(var block):
        block.alternatives = block.alternatives.map(changed)
        return .firstOf(block)
      case .group: return statement
      }
    }
    var plan = self
    plan.body = body.map(changed)
    return plan
  }
}
