import RunbookCore

/// What runs are looked up by. A state has few kinds of runs, however long its history is.
package struct RunKind: Hashable, Sendable {
  /// The name of the plan.
  package let runbook: String
  package let identity: RunIdentity
  package let `operator`: String
  /// Without its reason and its times.
  package let notStarted: NotStarted?
  /// Nil for runs that have not ended.
  package let outcome: RunOutcome?

  package init(
    runbook: String, identity: RunIdentity, operator: String, notStarted: NotStarted?,
    outcome: RunOutcome?
  ) {
    (self.runbook, self.identity, self.operator) = (runbook, identity, `operator`)
    self.notStarted = notStarted.map { NotStarted($0.kind, reason: "", isPlanned: $0.isPlanned) }
    self.outcome = outcome
  }

  package var isOver: Bool { outcome?.isFinal == true }
  package var hasStarted: Bool { notStarted == nil }

  /// A run of which only the kind is known, for tests that take a summary.
  package var example: RunSummary {
    let never = Timestamp(milliseconds: 0)
    var run = RunSummary(
      id: "", runbook: runbook, state: outcome.map { .ended($0) } ?? .interrupted, started: never,
      lastEvent: never, operator: `operator`, machine: "", hostCount: 0, eventCount: 0)
    (run.listedName, run.environment) = (identity.name, identity.environment)
    run.notStarted = notStarted
    return run
  }
}

extension RunSummary {
  package var kind: RunKind {
    let outcome: RunOutcome? = if case .ended(let outcome) = state { outcome } else { nil }
    return RunKind(
      runbook: runbook, identity: identity, operator: `operator`, notStarted: notStarted,
      outcome: outcome)
  }
}

/// How many runs of one kind a state has.
package struct RunCount: Hashable, Sendable {
  package let runs: Int
  /// The time of their newest event.
  package let lastEvent: Timestamp

  package init(runs: Int, lastEvent: Timestamp) { (self.runs, self.lastEvent) = (runs, lastEvent) }

  package static func + (one: RunCount, other: RunCount) -> RunCount {
    RunCount(runs: one.runs + other.runs, lastEvent: max(one.lastEvent, other.lastEvent))
  }
}
