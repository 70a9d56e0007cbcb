/// A condition or a group that can't be evaluated.
struct Undecided: Error { var failure: Failure }

/// The rules of a step that the engine evaluates without its host.
extension RunState {
  /// Evaluates a `when`, `where` or `unless`. A name without a value is a failure, not false, so that nothing
  /// is skipped on a guess.
  func decide(
    _ condition: Expression, environment: Int, at place: Instance, on host: String? = nil
  ) -> Result<Bool, Undecided> {
    let groups = SelectionCheck(state: self, place: place)
    if let failure = groups.failure(ofGroupsIn: condition, environment: environment) {
      return .failure(Undecided(failure: failure))
    }
    return truth(of: condition, environment: environment, at: place, on: host)
  }

  /// Like `decide`, but trusts the groups that the condition names.
  func truth(
    of condition: Expression, environment: Int, at place: Instance, on host: String?
  ) -> Result<Bool, Undecided> {
    func value(of expression: Expression) -> Value? {
      evaluate(expression, environment: environment, at: place, on: host)
    }
    if case .bool(let holds)? = value(of: condition) { return .success(holds) }
    let missing = condition.names.first { value(of: .name($0)) == nil }
    let reader = TaskID(place.path, on: host.map(Target.host) ?? .local, batch: place.batch)
    if let gap = AbsentValues(state: self, id: reader).failure(
      ofListsIn: environment, isRead: { $0 == missing })
    {
      return .failure(Undecided(failure: gap))
    }
    let reason = missing.flatMap { outputReference($0, environment: environment) }
      .map { " (\(AbsentValues(state: self, id: reader).reason(for: $0)))" }
    let place = host.map { " on \($0)" } ?? ""
    return .failure(
      Undecided(
        failure: .output(
          missing ?? "",
          "it has no value\(place), so `\(condition.text)` can't be decided" + (reason ?? ""))))
  }

  /// Whether the `when` of the step and of the phases around it hold now, and its `where` for the host, if one is
  /// given. Nil if a value is missing and none is false.
  ///
  /// - Parameter phases: nodes whose `when` does not count.
  func selects(_ host: String?, for place: Instance, ignoring phases: Set<Int> = []) -> Bool? {
    guard let own = index.node(of: place.path) else { return nil }
    if omits(place.path) { return false }
    func holds(_ condition: Expression?, _ environment: Int, _ node: Int, on host: String? = nil)
      -> Bool?
    {
      guard let condition else { return true }
      let batch = Array(place.batch.prefix(index.batchDepth(of: node)))
      let scope = Instance(index[node].name, batch: batch)
      return try? decide(condition, environment: environment, at: scope, on: host).get()
    }
    let results = sequence(first: own) { index[$0].parent }.flatMap { node -> [Bool?] in
      switch index[node].kind {
      case .step(let step):
        [
          holds(step.when, step.environment, node),
          holds(host == nil ? nil : step.condition, step.environment, node, on: host),
        ]
      case .sequence(_, let when, let environment?) where !phases.contains(node):
        [holds(when, environment, node)]
      case .sequence, .parallel, .loop, .firstOf: []
      }
    }
    return results.contains(false) ? false : results.contains(nil) ? nil : true
  }

  package func isFalse(_ check: Check, _ id: TaskID, _ step: Step) -> Bool {
    guard case .expression(let expression) = check.subject else { return false }
    let value = evaluate(expression, environment: step.environment, for: id)
    return value != .bool(!check.isNegated)
  }

  /// Whether what is in doubt starts again without a person, because it is safe to repeat. Never if it may still be
  /// running. One owner makes as many attempts as `retry` allows, at least two; after that a person must decide.
  func isRerunByItself(_ id: TaskID) -> Bool {
    guard let task = tasks[id], let doubt = task.openDoubt, doubt.isInterruption,
      let since = owner.since
    else { return false }
    // `unless` has kept the last rerun from starting, so another one would not bring the output back either.
    if doubt == .outputLost, ruling(on: id) != nil { return false }
    let purpose: Attempt.Purpose = task.undo == .none ? .forward : .rollback
    // A built-in action relies on its notes, which a new state directory lacks.
    guard let step = step(of: id, purpose),
      purpose == .rollback
        ? step.isUndoneAnytime == true
        : step.rerunIfInterrupted || step.isSafeToRepeat && doubt != .directoryReplaced
    else { return false }
    let own = task.attempts.compactMap { self.attempts[$0] }
      .count { $0.attempt.purpose == purpose && $0.startedAt >= since }
    return own < max(2, retryPolicy(step).attempts)
  }

  func retryPolicy(_ step: Step) -> RetryPolicy {
    guard let retry = step.retry else { return .once }
    return RetryPolicy(
      attempts: amount(retry.attempts, environment: step.environment) ?? 1,
      pause: amount(retry.every, environment: step.environment) ?? 0,
      longestPause: amount(retry.upTo, environment: step.environment))
  }
}
