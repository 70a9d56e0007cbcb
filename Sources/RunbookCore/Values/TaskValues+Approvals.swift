extension TaskValues {
  /// Compares what the questions before the task have shown with what its action would get now.
  var asApproved: ValueStatus {
    // No rollback waits for an approval.
    if state.reinstated.contains(id) { return .current }
    if let stale = fileChecks { return .stale(stale) }
    if let lapsed { return .stale(.proposal(lapsed)) }
    if let due = NamedApprovals(before: id, in: state)?.staleness { return .stale(due) }
    let answered = questions(among: state.index.questionsWithNames).filter {
      $0.approvedValues != nil
    }
    if answered.contains(where: state.isUnanswered) { return .stale(.approval([])) }
    let changed = answered.filter {
      $0.outcome == .done && $0.approvedValues != state.shownValues(of: $0.id)
    }
    guard !changed.isEmpty, let step = state.index.step(id.step), step.changesHost else {
      return .current
    }
    let used = state.outputs(usedBy: step)
    let outdated = changed.map(\.id).filter { question in
      guard let asking = state.index.step(question.step) else { return false }
      return !used.isDisjoint(
        with: state.outputs(named: Set(asking.question?.names ?? []), in: asking.environment))
    }
    return outdated.isEmpty ? .current : .stale(.approval(outdated))
  }

  private var fileChecks: ValueStatus.Staleness? {
    let outdated = FileReaders(state).outdatedChecks(before: id)
    if let restless = outdated.first(where: { $0.attempts.count > 20 }) {
      return .decision("a file keeps changing after `\(restless.id.step)` has checked it")
    }
    return outdated.isEmpty ? nil : .approval(outdated.map(\.id))
  }

  /// The approvals that an edit of the proposal has outdated; empty if they are being asked for again, nil if there are none.
  ///
  /// Named approvers decide about every edit. Anyone may answer another `confirm`, so whoever adopts new steps or leaves
  /// a host behind has approved that. Only other inputs or files outdate it, and only if no later `confirm` stands for it.
  private var lapsed: [TaskID]? {
    let edits = state.proposalEdits
    guard !edits.isEmpty, let step = state.index.step(id.step),
      step.changesHost || step.pointOfNoReturn != nil
    else { return nil }
    let all = questions(among: state.index.questions)
    if all.contains(where: { $0.hasLapsed && state.isUnanswered($0) }) { return [] }
    let answered = all.filter { $0.outcome == .done && $0.confirmedBy != nil }
    let confirms = Set(answered.map(\.id.instance)).filter {
      state.index.step($0.path)?.askedValue == nil
    }
    let outdated = answered.filter { question in
      let since = edits.dropFirst(question.knownEdits)
      if state.index.step(question.id.step)?.answerers != nil { return !since.isEmpty }
      return since.contains(where: \.changesWhatIsApplied)
        && confirms.contains(question.id.instance)
        && !confirms.contains { state.index.follows($0, question.id.instance) }
    }
    return outdated.isEmpty ? nil : outdated.map(\.id)
  }

  /// Those of the questions that the task waits for. Of one that is asked on the task's own host, only that.
  private func questions(among nodes: [Int]) -> [TaskState] {
    nodes.flatMap { node -> [TaskState] in
      let path = state.index[node].name
      // A question in another loop has no such place.
      let place = Instance(path, batch: state.sharedBatch(of: id.instance, with: path))
      guard let hosts = state.steps[place]?.hosts, state.index.follows(id.instance, place) else {
        return []
      }
      let own = TaskID(path, on: id.target.subject, batch: place.batch)
      let ids =
        state.tasks.contains(own) ? [own] : hosts.map { TaskID(path, on: $0, batch: place.batch) }
      return ids.filter { !state.isUndone($0) }.compactMap { state.tasks[$0] }
    }
  }
}

extension ProposalEdit {
  /// A file that was missing may be what the question has asked a person to supply.
  var changesWhatIsApplied: Bool {
    switch self {
    case .inputs: true
    case .file(_, let wasMissing): !wasMissing
    case .runbook, .hostLeftBehind: false
    }
  }
}
