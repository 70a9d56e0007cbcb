import RunbookCore

/// What a person can decide about a run, apart from answering its questions.
package enum RunDecision: Hashable, Sendable {
  /// Nothing new starts, and running actions continue on their hosts.
  case stop
  case cancel
  /// Keeps the `--limit` of the last resume.
  case resume
  /// The offer to resume with `offeredOverrides`. Whoever takes it names those safeguards.
  case resumeAnyway
  /// Drops that limit.
  case resumeOnAllHosts
  case rollback(pastPointOfNoReturn: Bool)
  case close
  /// These three also resume the run.
  case accept(TaskName)
  case rerun(TaskName)
  case skipRollback(TaskName)
  /// Back to this step, and forward again. It is not offered, since any step that the run has reached will do.
  case rewind(TaskName, repeatsIrreversible: Bool)
  /// A resume or a rollback that leaves these hosts behind for good.
  indirect case without([String], RunDecision)

  /// The same for a run that is running. It has a name of its own, since a program may take any `resume` that is offered.
  case continueWithout([String])

  /// A variant of a decision that the person must ask for explicitly.
  package enum Option: String, CaseIterable, Sendable {
    case anyway, allHosts, pastPointOfNoReturn, repeatIrreversible
  }

  package static let names: [String] = [
    "stop", "cancel", "resume", "rollback", "close", "accept", "rerun", "skip-rollback", "continue",
    "rewind",
  ]

  /// Nil unless the task, the options and the hosts are those that a decision of this name takes.
  package init?(name: String, task: String?, options: Set<Option>, without hosts: [String] = []) {
    if name == "continue", task == nil, options.isEmpty, !hosts.isEmpty {
      self = .continueWithout(Set(hosts).sorted())
      return
    }
    let task = task.map { TaskName($0) }
    let all: [RunDecision] =
      task.map {
        [
          .accept($0), .rerun($0), .skipRollback($0), .rewind($0, repeatsIrreversible: false),
          .rewind($0, repeatsIrreversible: true),
        ]
      } ?? [
        .stop, .cancel, .close, .resume, .resumeAnyway,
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
    case .resume, .resumeAnyway, .resumeOnAllHosts: "resume"
    case .rollback: "rollback"
    case .close: "close"
    case .accept: "accept"
    case .rerun: "rerun"
    case .skipRollback: "skip-rollback"
    case .continueWithout: "continue"
    case .rewind: "rewind"
    case .without(_, let decision): decision.name
    }
  }

  package var task: TaskName? {
    switch self {
    case .accept(let task), .rerun(let task), .skipRollback(let task), .rewind(let task, _): task
    case .stop, .cancel, .resume, .resumeAnyway, .resumeOnAllHosts, .rollback, .close, .without,
      .continueWithout:
      nil
    }
  }

  package var option: Option? {
    switch self {
    case .resumeAnyway: .anyway
    case .resumeOnAllHosts: .allHosts
    case .rewind(_, repeatsIrreversible: true): .repeatIrreversible
    case .rollback(pastPointOfNoReturn: true): .pastPointOfNoReturn
    case .without(_, let decision): decision.option
    default: nil
    }
  }

  /// The hosts that it leaves behind.
  package var hostsToLeave: [String] {
    switch self {
    case .without(let hosts, _), .continueWithout(let hosts): hosts
    default: []
    }
  }

  /// The decisions to offer now, the most specific first. `without` also applies to hosts that are not offered.
  package static func available(for run: RunSummary, _ state: RunState) -> [RunDecision] {
    available(in: state, isOver: run.isOver, owner: run.owner)
  }

  static func available(in state: RunState, isOver: Bool, owner: RunOwner?) -> [RunDecision] {
    if let owner {
      if owner.isStopped { return [] }
      let lost = owner.process == state.owner.process ? state.hostsToContinueWithout : []
      return (state.cancelledBy == nil ? [.stop, .cancel] : [.stop])
        + choices(among: lost).map(continueWithout)
    }
    if state.copiedTo != nil { return [] }
    if state.deferral.until != nil { return [.cancel] }
    var decisions: [RunDecision] = []
    let doubts = state.unsettled.map { TaskName($0.description) }
    if !isOver, !state.isDeadEnd {
      decisions += doubts.flatMap { [.accept($0), .rerun($0)] }
      decisions.append(.resume)
      if !state.limitWords.isEmpty { decisions.append(.resumeOnAllHosts) }
      if !state.offeredOverrides.isEmpty {
        decisions.append(.resumeAnyway)
      }
      decisions += state.leftOutByResume.map { .rerun(TaskName($0.description)) }
      decisions += state.haltedByUnless.map { .accept(TaskName($0.description)) }
      decisions += state.skippableRollbacks.map { .skipRollback(TaskName($0.description)) }
    }
    if state.outcome != .rolledBack {
      if state.hasSomethingToUndo || !state.inFlight.isEmpty || !doubts.isEmpty {
        decisions.append(.rollback(pastPointOfNoReturn: false))
      }
      if !state.barrier().isEmpty { decisions.append(.rollback(pastPointOfNoReturn: true)) }
    }
    if state.outcome == nil, state.owner.stopReason == .answered { decisions.append(.stop) }
    if state.outcome == nil { decisions.append(.cancel) }
    if !isOver { decisions.append(.close) }
    // Last, so that a program that takes the first `resume` leaves no host behind.
    let plain: [RunDecision] = [
      .resume, .rollback(pastPointOfNoReturn: false),
    ]
    for hosts in isOver ? [] : choices(among: state.abandonable) {
      decisions += plain.filter(decisions.contains).map { .without(hosts, $0) }
    }
    return decisions
  }

  /// Each of a few hosts, and all of them together. The names have to fit in the address of a confirmation.
  private static func choices(among hosts: [String]) -> [[String]] {
    (hosts.count <= 3 ? hosts.map { [$0] } : []) + ((2...50).contains(hosts.count) ? [hosts] : [])
  }
}

extension RunState {
  /// The tasks whose failed action may have made `unless` true. A plain resume fails on them again.
  package var haltedByUnless: [TaskID] {
    let ids = leftOutByResume.filter { tasks[$0]?.outcome == .failed(.unfinished) }
    return ids.isEmpty ? [] : ByHand.tasks(in: self).filter(ids.contains)
  }

  /// What "Resume anyway" overrides. A rollback gets as far as it can without a lock, even if it needs that host later.
  package var offeredOverrides: [Safeguard] {
    let needed = neededOverrides
    return needed.isEmpty && isRollingBack && !lockNames.isEmpty && !owner.giveUpCauses.isEmpty
      ? [.rollbackLock] : needed
  }
}
