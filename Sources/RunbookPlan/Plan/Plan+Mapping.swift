extension Plan {
  /// A copy of the plan with `change` applied to every step.
  package func mapSteps(_ change: (Step) -> Step) -> Plan {
    mapStatements { if case .step(let step) = $0 { .step(change(step)) } else { $0 } }
  }

  /// A copy of the plan with `change` applied to every statement, in reading order, a block after its body.
  package func mapStatements(_ change: (Statement) -> Statement) -> Plan {
    func changed(_ scope: Scope) -> Scope {
      var scope = scope
      scope.body = scope.body.map(changed)
      return scope
    }
    func changed(_ statement: Statement) -> Statement { change(withChangedBody(statement)) }
    func withChangedBody(_ statement: Statement) -> Statement {
      switch statement {
      case .scope(let scope): return .scope(changed(scope))
      case .parallel(var block):
        for index in block.branches.indices {
          block.branches[index].statement = changed(block.branches[index].statement)
        }
        return .parallel(block)
      case .rolling(var rolling):
        rolling.body = rolling.body.map(changed)
        return .rolling(rolling)
      case .forEach(var loop):
        loop.body = loop.body.map(changed)
        return .forEach(loop)
      case .firstOf(var block):
        block.alternatives = block.alternatives.map(changed)
        return .firstOf(block)
      case .step, .group: return statement
      }
    }
    var plan = self
    plan.body = body.map(changed)
    return plan
  }
}
