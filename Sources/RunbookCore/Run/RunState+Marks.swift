extension RunState {
  /// Identifies an open question as it reads now, on all the hosts that one answer covers.
  package func mark(of question: Instance) -> String {
    Mark.of(questions(of: question).flatMap { [$0.description, wholeQuestion($0) ?? ""] })
  }

  /// Whether the step may ask something else a moment later: it is in a loop, or shows a value.
  package func mayChange(question step: StepPath) -> Bool {
    guard let node = index.node(of: step) else { return false }
    return index.batchDepth(of: node) > 0 || index.questionsWithNames.contains(node)
  }

  package func wholeQuestion(_ id: TaskID) -> String? {
    index.step(id.step).flatMap { step in
      step.question.map { text($0, for: id, environment: step.environment) }
    }
  }

  /// Whether an answer given before an adoption still holds: the question, its type and who may answer it are
  /// unchanged.
  package func asksTheSame(_ id: TaskID, as old: TaskID, in before: RunState, byText: Bool = true)
    -> Bool
  {
    let (now, then) = (index.step(id.step), before.index.step(old.step))
    return now?.action == then?.action && now?.askedValue?.name == then?.askedValue?.name
      && now?.askedValue?.type == then?.askedValue?.type
      && (!byText || wholeQuestion(id) == before.wholeQuestion(old))
  }

  /// Whether an attempt that an earlier owner journaled must no longer be sent.
  package func isOutdated(_ id: TaskID) -> Bool {
    isGone(id) || awaitsApproval(id) || !outdatedApprovals(for: id).isEmpty || isInSkippedPhase(id)
  }

  /// Whether an adoption has put the task's step into a phase whose `when` is false.
  private func isInSkippedPhase(_ id: TaskID) -> Bool {
    guard !leftOutScopes.isEmpty, let own = index.node(of: id.step) else { return false }
    return sequence(first: own) { index[$0].parent }.contains {
      leftOutScopes.contains(
        Instance(index[$0].name, batch: Array(id.batch.prefix(index.batchDepth(of: $0)))))
    }
  }

  /// Whether a question before the task is being asked again.
  func awaitsApproval(_ id: TaskID) -> Bool {
    questionTasks(before: id).contains { $0.approvedValues != nil && isUnanswered($0) }
  }

  /// The answered questions to ask again before the task's action starts: they showed an output that the
  /// action uses, and what they showed has changed since.
  func outdatedApprovals(for id: TaskID) -> [TaskID] {
    let outdated = questionTasks(before: id).filter {
      $0.outcome == .done && $0.approvedValues != nil && $0.approvedValues != shownValues(of: $0.id)
    }
    guard !outdated.isEmpty, let step = index.step(id.step), step.changesHost else { return [] }
    let used = outputs(usedBy: step)
    return outdated.map(\.id).filter {
      index.step($0.step).map { !used.isDisjoint(with: outputsInQuestion($0)) } ?? false
    }
  }

  /// A mark of the outputs' values in a question; nil if it shows none.
  func shownValues(of id: TaskID) -> String? {
    guard let step = index.step(id.step), let question = step.question else { return nil }
    let names = question.names.filter { !outputs(named: [$0], in: step.environment).isEmpty }
    if names.isEmpty { return nil }
    return Mark.of(
      names.map { text(Template([.name($0)]), for: id, environment: step.environment) })
  }

  /// The questions with values that the task waits for. Of one that is asked on the task's own host, only that.
  private func questionTasks(before id: TaskID) -> [TaskState] {
    index.questionsWithNames.flatMap { node -> [TaskState] in
      // A question in another loop has no such place.
      let batch = sharedBatch(of: id.instance, with: index[node].name)
      let place = Instance(index[node].name, batch: batch)
      guard let hosts = steps[place]?.hosts, index.follows(id.instance, place) else { return [] }
      let own = TaskID(place.path, on: id.target, batch: batch)
      let ids = tasks.contains(own) ? [own] : hosts.map { TaskID(place.path, on: $0, batch: batch) }
      return ids.filter { !isUndone($0) }
        .compactMap { tasks[$0] }
    }
  }

  private func outputsInQuestion(_ step: Step) -> Set<OutputReference> {
    outputs(named: Set(step.question?.names ?? []), in: step.environment)
  }

  func outputs(usedBy step: Step) -> Set<OutputReference> {
    let table = plan.environments[step.environment]
    let reads = StepReads(step, table)
    let names = table.meanings.keys.flatMap(NameTable.forms).filter(reads.mentions)
    return outputs(
      named: Set(names + [step.when, step.condition].flatMap { $0?.names ?? [] }),
      in: step.environment
    ).union(step.group.map(selectors) ?? [])
  }

  /// The outputs from which the names get their values, directly or through a group.
  func outputs(named names: Set<String>, in environment: Int) -> Set<OutputReference> {
    let meanings = plan.environments[environment].meanings.filter {
      !names.isDisjoint(with: NameTable.forms(of: $0.key))
    }
    return Set(
      meanings.values.flatMap(\.pieces).flatMap { piece -> [OutputReference] in
        switch piece {
        case .output(let output): [output]
        case .group(let group): selectors(of: group)
        case .literal, .input, .secret, .item, .joined: []
        }
      })
  }
}
