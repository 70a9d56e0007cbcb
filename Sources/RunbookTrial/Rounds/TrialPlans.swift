import RunbookCore
import RunbookRehearsal

/// Variants of a plan for trials on real hosts.
extension Plan {
  /// Lets anybody confirm and sends no notifications: a trial on test hosts concerns nobody else.
  var withoutPeople: Plan {
    var plan = mapSteps { step in
      guard let question = step.question else { return step }
      var step = step
      step.action = step.askedValue == nil ? .confirm(question) : .ask(question)
      return step
    }
    plan.receivers = nil
    return plan
  }

  /// A container can't reboot, and the checks of a reboot would wait for it.
  var withoutReboots: Plan {
    mapSteps { step in
      guard step.reboots else { return step }
      var step = step
      (step.action, step.checks, step.unless, step.retry) = (nil, [], [], nil)
      return step
    }
  }

  /// Asks every check once, and reads the outputs that they need. No action runs, and no failure stops it.
  ///
  /// - Parameter isPatient: the checks before the first action keep their `within`, since hosts may still be starting.
  func askingChecks(isPatient: Bool) -> Plan {
    var isWaiting = isPatient
    var plan = mapSteps { step in
      var step = step
      if step.changesHost {
        (step.action, step.unless, step.apply, step.validate, step.timeout) = (
          nil, [], nil, nil, nil
        )
        step.outputs = step.outputs.filter { $0.source != nil }
        isWaiting = false
      }
      (step.requires, step.rollback, step.builtInRollbackChecks, step.retry) = (
        [], .notNeeded, nil, nil
      )
      (step.isUndoneAtEnd, step.isApply, step.undoneBy, step.rollbackBlock) = (nil, nil, nil, nil)
      (step.outputsInRollback, step.rerunIfInterrupted, step.onFailure) = (nil, false, .continue)
      let readable = step.outputs.map(\.name)
      step.checks = step.checks.filter { ($0.ownOutputs ?? []).allSatisfy(readable.contains) }.map {
        check in
        var once = check.withoutWaiting
        if isWaiting { once.within = check.within }
        return once
      }
      return step
    }
    (plan.locks, plan.reports, plan.onFailure) = ([], [], .continue)
    return plan
  }

  var steps: [Step] {
    var steps: [Step] = []
    forEachStep { steps.append($0) }
    return steps
  }
}

extension Step {
  var reboots: Bool { if case .reboot? = action { true } else { false } }

  /// The words with which it claims that its code may run twice. A `retry` repeats it after a failed check.
  var claimToRepeat: String? {
    guard case .run? = action else { return nil }
    return rerunIfInterrupted
      ? "if interrupted rerun" : retry != nil && !checks.isEmpty ? "retry" : nil
  }
}
