extension TaskValues {
  /// Compares what the questions before the task have shown with what its action would get now.
  var asApproved: ValueStatus {
    let answered = questions.filter { $0.approvedValues != nil }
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

  /// The questions with values that the task waits for. Of one that is asked on the task's own host, only that.
  private var questions: [TaskState] {
    state.index.questionsWithNames.flatMap { node -> [TaskState] in
      let path = state.index[node].name
      // A question in another loop has no such place.
      let place = Instance(path, batch: state.sharedBatch(of: id.instance, with: path))
      guard let hosts = state.steps[place]?.hosts, state.index.follows(id.instance, place) else {
        return []
      }
      let own = TaskID(path, on: id.target, batch: place.batch)
      let ids =
        state.tasks.contains(own) ? [own] : hosts.map { TaskID(path, on: $0, batch: place.batch) }
      return ids.filter { !state.isUndone($0) }.compactMap { state.tasks[$0] }
    }
  }
}
