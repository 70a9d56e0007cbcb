/// What depends on the answer to an `ask`, directly or through other outputs. It matters when an adoption has the
/// question asked again.
package struct AnswerReaders {
  /// The `ask` and the steps whose outputs depend on it.
  private(set) var writers: Set<StepPath>
  /// A `when`, a `where`, a group or a loop reads the answer.
  private(set) var hasCondition: Bool = false
  /// An action that reads it has started.
  package private(set) var hasActed: Bool = false
  /// Another answer could not take effect: a step is reading this one, or changes have begun on the hosts or items
  /// that it selected.
  package private(set) var isBinding: Bool = false
  /// The outermost steps and blocks to decide or run again. None of them has changed anything.
  private(set) var stale: [Instance] = []

  package init(of question: TaskID, in state: RunState) {
    writers = [question.step]
    let index = state.index
    let later = Stretch.reached(in: state).union(state.tasks.keys.map(\.instance)).filter {
      $0.batch.starts(with: question.batch) && index.follows($0, question.instance)
    }
    let places = Dictionary(grouping: later, by: \.path)
    for node in index.nodes {
      let step = index.step(node.name)
      let selects = Reading(selectionOf: node, in: state).reads(outputsOf: writers)
      let decides = selects || Reading(conditionsOf: node, in: state).reads(outputsOf: writers)
      // A question that shows the answer is repeated when its text changes.
      let reads = step.map { $0.question == nil && isTainted(state.outputs(usedBy: $0)) } ?? false
      let tests =
        step.map {
          $0.isReadOnlyGuard && $0.askedValue == nil
            && Reading($0.onlyGuards, in: state).reads(outputsOf: writers)
        } ?? false
      guard decides || reads || tests else { continue }
      hasCondition = hasCondition || decides
      if decides || reads { writers.formUnion([node.name] + index.paths(in: node.id)) }
      for place in (places[node.name] ?? []).sorted(by: {
        $0.batch.lexicographicallyPrecedes($1.batch)
      }) {
        let tasks = state.tasks(in: node.id, place).compactMap { state.tasks[$0] }
        if tasks.contains(where: { $0.isTouched && index.step($0.id.step)?.changesHost == true }) {
          hasActed = hasActed || step != nil
          isBinding = isBinding || selects
        } else if tasks.contains(where: { $0.outcome == nil && $0.phase != .toCome }) {
          isBinding = isBinding || selects || reads
        } else if !state.isUndone(TaskID(place.path, batch: place.batch)),
          !index.ancestry(of: place).contains(where: stale.contains)
        {
          stale.append(place)
        }
      }
    }
  }

  private func isTainted(_ outputs: Set<OutputReference>) -> Bool {
    outputs.contains { !writers.isDisjoint(with: $0.writers) }
  }
}

extension RunState {
  /// The `ask` tasks that had an answer before an adoption and need a new one, by their new names.
  package func askedAgain(since before: RunState, _ renaming: StepRenaming) -> [TaskID] {
    guard before.index.steps.contains(where: { $0.askedValue != nil }) else { return [] }
    return before.tasks { $0.outcome == .done && before.index.step($0.id.step)?.askedValue != nil }
      .map { renaming($0.id) }.filter { id in
        tasks[id].map { $0.outcome == nil && $0.confirmedBy == nil } == true
          && index.step(id.step)?.question != nil && !isTakenBack(id.instance)
      }
  }
}
