extension RunState {
  /// Identifies an open question as it reads now, on all the hosts that one answer covers.
  package func mark(of question: Instance) -> String {
    Mark.of(questions(of: question).flatMap { [$0.description, wording(of: $0) ?? ""] })
  }

  /// Whether the step may ask something else a moment later: it is in a loop, shows a value, or is for a proposal
  /// that someone else may edit.
  package func mayChange(question step: StepPath) -> Bool {
    guard let node = index.node(of: step) else { return false }
    return index.batchDepth(of: node) > 0 || index.questionsWithNames.contains(node)
      || index.step(step)?.answerers != nil || !proposedFiles.isEmpty
  }

  /// Differs whenever the question's text or its proposal does.
  package func wording(of id: TaskID) -> String? {
    wholeQuestion(id).map { proposalEdits.isEmpty ? $0 : "\($0)\n\(proposalEdits.count)" }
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

  /// A mark of the outputs' values in a question; nil if it shows none.
  func shownValues(of id: TaskID) -> String? {
    guard let step = index.step(id.step), let question = step.question else { return nil }
    let names = question.names.filter { !outputs(named: [$0], in: step.environment).isEmpty }
    if names.isEmpty { return nil }
    return Mark.of(
      names.map { text(Template([.name($0)]), for: id, environment: step.environment) })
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
