import RunbookCore
import RunbookEngine
import RunbookReport

/// What a person can decide about a run, apart from answering its questions.
package enum RunDecision: Hashable, Sendable {
  /// Nothing new starts, and running actions continue on their hosts.
  case stop
  case cancel
  /// Keeps the `--limit` of the last resume.
  case resume(ignoresDrift: Bool)
  /// Drops that limit.
  case resumeOnAllHosts
  case rollback(pastPointOfNoReturn: Bool)
  case close
  /// These three also resume the run.
  case accept(TaskName)
  case rerun(TaskName)
  case skipRollback(TaskName)
  /// A resume or a rollback that leaves these hosts behind for good.
  indirect case without([String], RunDecision)

  /// A variant of a decision that the person must ask for explicitly.
  package enum Option: String, CaseIterable, Sendable {
    case ignoreDrift, allHosts, pastPointOfNoReturn
  }

  package static let names: [String] = [
    "stop", "cancel", "resume", "rollback", "close", "accept", "rerun", "skip-rollback",
  ]

  /// Nil unless the task, the options and the hosts are those that a decision of this name takes.
  package init?(name: String, task: String?, options: Set<Option>, without hosts: [String] = []) {
    let task = task.map { TaskName($0) }
    let all: [RunDecision] =
      task.map { [.accept($0), .rerun($0), .skipRollback($0)] } ?? [
        .stop, .cancel, .close, .resume(ignoresDrift: false), .resume(ignoresDrift: true),
        .resumeOnAllHosts, .rollback(pastPointOfNoReturn: false),
        .rollback(pastPointOfNoReturn: true),
      ]
    guard
      let meant = all.first(where: {
        $0.name == name && Set($0.option.map { [$0] } ?? []) == options
      })
    else { return nil }
    guard hosts.isEmpty || ["resume", "rollback"].contains(name) else { return nil }
    self = hosts.isEmpty ? meant : .without(Set(hosts).sorted(), meant)
  }

  /// The last component of its route.
  package var name: String {
    switch self {
    case .stop: "stop"
    case .cancel: "cancel"
    case .resume, .resumeOnAllHosts: "resume"
    case .rollback: "rollback"
    case .close: "close"
    case .accept: "accept"
    case .rerun: "rerun"
    case .skipRollback: "skip-rollback"
    case .without(_, let decision): decision.name
    }
  }

  package var task: TaskName? {
    switch self {
    case .accept(let task), .rerun(let task), .skipRollback(let task): task
    case .stop, .cancel, .resume, .resumeOnAllHosts, .rollback, .close, .without: nil
    }
  }

  package var option: Option? {
    switch self {
    case .resume(ignoresDrift: true): .ignoreDrift
    case .resumeOnAllHosts: .allHosts
    case .rollback(pastPointOfNoReturn: true): .pastPointOfNoReturn
    case .without(_, let decision): decision.option
    default: nil
    }
  }

  /// The hosts that it leaves behind.
  package var hostsToLeave: [String] {
    if case .without(let hosts, _) = self { hosts } else { [] }
  }

  /// The decisions to offer now, the most specific first. `without` also applies to hosts that are not offered.
  package static func available(for run: RunSummary, _ state: RunState) -> [RunDecision] {
    if let owner = run.owner {
      if owner.isStopped { return [] }
      return state.cancelledBy == nil ? [.stop, .cancel] : [.stop]
    }
    if state.copiedTo != nil { return [] }
    var decisions: [RunDecision] = []
    let doubts = state.unsettled.map { TaskName($0.description) }
    if !run.isOver, !state.isDeadEnd {
      decisions += doubts.flatMap { [.accept($0), .rerun($0)] }
      decisions.append(.resume(ignoresDrift: false))
      if !state.limitWords.isEmpty { decisions.append(.resumeOnAllHosts) }
      if state.mayIgnoreDrift || state.lacksPrecondition {
        decisions.append(.resume(ignoresDrift: true))
      }
      decisions += state.skippableRollbacks.map { .skipRollback(TaskName($0.description)) }
    }
    if state.outcome != .rolledBack {
      if state.hasSomethingToUndo || !state.inFlight.isEmpty || !doubts.isEmpty {
        decisions.append(.rollback(pastPointOfNoReturn: false))
      }
      if !state.barrier().isEmpty { decisions.append(.rollback(pastPointOfNoReturn: true)) }
    }
    if state.outcome == nil { decisions.append(.cancel) }
    if !run.isOver { decisions.append(.close) }
    // Last, so that a program that takes the first `resume` leaves no host behind.
    let plain: [RunDecision] = [
      .resume(ignoresDrift: false), .rollback(pastPointOfNoReturn: false),
    ]
    for hosts in run.isOver ? [] : choices(among: state.abandonable) {
      decisions += plain.filter(decisions.contains).map { .without(hosts, $0) }
    }
    return decisions
  }

  /// Each of a few hosts, and all of them together. The names have to fit in the address of a confirmation.
  private static func choices(among hosts: [String]) -> [[String]] {
    (hosts.count <= 3 ? hosts.map { [$0] } : []) + ((2...50).contains(hosts.count) ? [hosts] : [])
  }

  /// Whether the decision is available. A step's name stands for all of its tasks.
  func applies(to run: RunSummary, _ state: RunState) -> Bool {
    let all = Self.available(for: run, state)
    switch self {
    case .accept(let task), .rerun(let task):
      return all.contains { $0.name == name } && !task.fitting(state.unsettled).isEmpty
    case .skipRollback(let task):
      return all.contains { $0.name == name } && !task.fitting(state.skippableRollbacks).isEmpty
    case .resume, .resumeOnAllHosts: return all.contains { $0.name == name }
    case .stop, .cancel, .rollback, .close: return all.contains(self)
    case .without(_, let decision): return decision.applies(to: run, state)
    }
  }

  /// Whether the `overridden by` files decide how far it rolls back. A resume continues a halted rollback if
  /// they exist.
  func obeysOverrideFiles(in state: RunState) -> Bool {
    switch self {
    case .rollback(let isPast): !isPast
    case .resume, .resumeOnAllHosts, .accept, .rerun, .skipRollback: state.isRollbackHalted
    case .stop, .cancel, .close: false
    case .without(_, let decision): decision.obeysOverrideFiles(in: state)
    }
  }

  /// The command line that carries the decision out, for a run without an owner.
  func arguments(for state: RunState) -> [String] {
    let limit = state.limitWords.map { "--limit=" + $0 }
    switch self {
    case .stop, .cancel, .close: return [name]
    case .rollback(let isPast): return [name] + (isPast ? ["--past-point-of-no-return"] : [])
    case .resume(let ignoresDrift): return [name] + limit + (ignoresDrift ? ["--ignore-drift"] : [])
    case .resumeOnAllHosts: return [name]
    case .accept(let task), .rerun(let task), .skipRollback(let task):
      return ["resume", "--\(name)=\(task)"] + limit
    case .without(let hosts, let decision):
      return decision.arguments(for: state) + hosts.map { "--without=" + $0 }
    }
  }
}

extension RunState {
  /// Whether the run stopped for something that `--ignore-drift` overrides.
  fileprivate var mayIgnoreDrift: Bool {
    owner.stopReason == .drifted || owner.giveUpCauses.values.contains(.stateMissing)
      || isRollingBack && !lockNames.isEmpty && !owner.giveUpCauses.isEmpty
  }
}
