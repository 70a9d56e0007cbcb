import RunbookCore

/// A run as `runs --json` and the API describe it; `docs/json.md` has the fields. Nil ones are left out.
package struct RunRow: JSONRecord {
  private let run: String
  private let runbook: String
  private let listedName: String
  private let environment: String?
  private let title: String?
  private let state: String
  private var process: Int?
  private var machine: String?
  private var isStopped: Bool?
  private var reason: String?
  private let startsAt: String?
  private let started: String
  private let last: String
  private let by: String
  private let hosts: Int
  private let isResumable: Bool
  private let isWaiting: Bool?
  private let isRollingBack: Bool?
  private let isPartlyRolledBack: Bool?
  private let without: [String]?
  private let copiedTo: String?
  private let needsNewerVersion: Bool?

  package init(_ summary: RunSummary) {
    (run, runbook, title) = (summary.id, summary.runbook, summary.title)
    (listedName, environment) = (summary.identity.name, summary.environment)
    state = summary.stateName
    startsAt = summary.dueAt?.rfc3339
    reason = summary.notStarted?.reason
    if summary.state == .running {
      process = summary.owner?.process ?? 0
      machine = summary.owner?.machine
      isStopped = summary.owner?.isStopped ?? false
    }
    if case .stopped(let cause) = summary.state {
      reason = FailureWords.of(cause == .answered ? .detached : cause)
    }
    (started, last) = (summary.started.rfc3339, summary.last.rfc3339)
    (by, hosts, isResumable) = (summary.by, summary.hostCount, summary.isResumable)
    isWaiting = summary.isWaiting ? true : nil
    isRollingBack = summary.isRollingBack ? true : nil
    isPartlyRolledBack = summary.isPartlyRolledBack ? true : nil
    needsNewerVersion = summary.needsNewerVersion ? true : nil
    (without, copiedTo) = (summary.without.unlessEmpty, summary.copiedTo)
  }
}

extension RunSummary {
  /// The `state` of its JSON.
  package var stateName: String {
    switch state {
    case .running: "running"
    case .interrupted: "interrupted"
    case .stopped: "stopped"
    case .ended(let outcome): notStarted?.kind.rawValue ?? outcome.rawValue
    }
  }
}
