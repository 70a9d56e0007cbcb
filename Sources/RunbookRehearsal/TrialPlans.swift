import RunbookCore

/// Variants of a plan for trials on test hosts.
extension Plan {
  /// Lets anybody confirm and sends no notifications: a trial on test hosts concerns nobody else.
  package var withoutPeople: Plan {
    var plan = mapSteps { step in
      guard let question = step.question else { return step }
      var step = step
      step.action = step.askedValue == nil ? .confirm(question) : .ask(question)
      return step
    }
    plan.receivers = nil
    return plan
  }

  /// Runs only the checks that follow actions, without the actions. Each of these checks should fail.
  package var askingChecks: Plan {
    var plan = mapSteps { step in
      guard step.changesHost else { return step }
      var step = step
      step.action = nil
      (step.requires, step.unless, step.rollback, step.retry, step.apply) = (
        [], [], .notNeeded, nil, nil
      )
      (step.timeout, step.isUndoneAtEnd, step.isApply) = (nil, nil, nil)
      step.rerunIfInterrupted = false
      step.outputs = step.outputs.filter { $0.source != nil && $0.defaultValue != nil }
      step.outputsInRollback = nil
      step.checks = step.checks.filter { !$0.readsOwnOutputs }.map { check in
        var check = check
        (check.within, check.length, check.isLasting) = (nil, nil, false)
        return check
      }
      step.onFailure = .continue
      return step
    }
    (plan.locks, plan.reports, plan.onFailure) = ([], [], .continue)
    return plan
  }

  /// Runs each shell action that has `if interrupted rerun` twice.
  package var runningTwice: Plan {
    mapSteps { step in
      guard step.rerunIfInterrupted, case .run(var code)? = step.action, code.isShell else {
        return step
      }
      var step = step
      code.text = "(\n\(code.text)\n)\n(\n\(code.text)\n)"
      step.action = .run(code)
      return step
    }
  }

  /// A copy of the plan with `change` applied to every step.
  package func mapSteps(_ change: (Step) -> Step) -> Plan {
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
