/// What a run is a run of. Lists, roles, metrics and "the last run" tell runs apart by it.
package struct RunIdentity: Hashable, Sendable, CustomStringConvertible {
  /// The runbook's name in `reprise list`. That of the plan would not tell `diagnose` from `patroni/diagnose`.
  package let name: String
  package let environment: String?

  package init(_ name: String, in environment: String? = nil) {
    (self.name, self.environment) = (name, environment)
  }

  /// `patroni/switchover@prod-eu`, which also names the latest such run on the command line.
  package var description: String { name + (environment.map { "@" + $0 } ?? "") }
}

extension RunDescription {
  package var identity: RunIdentity { RunIdentity(listedName ?? runbook, in: environment) }
}

extension RunSummary {
  package var identity: RunIdentity { RunIdentity(listedName ?? runbook, in: environment) }
}

extension RunState {
  package var identity: RunIdentity { description?.identity ?? RunIdentity(plan.name) }
}
