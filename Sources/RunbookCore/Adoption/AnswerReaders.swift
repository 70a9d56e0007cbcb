/// What depends on the answer to an `ask`, directly or through other outputs. It matters when an adoption has the
/// question asked again.
package struct AnswerReaders {
  /// A `when`, a `where`, a group or a loop reads the answer.
  private(set) var hasCondition: Bool = false
  /// An action that reads it has started.
  package private(set) var hasActed: Bool = false
  /// A step that only looks is reading it now.
  package private(set) var isBeingRead: Bool = false
  /// The steps and blocks to decide or run again. None of them has changed anything.
  private(set) var stale: [Instance] = []

  package init(of question: TaskID, in state: RunState) {
    let index = state.index
    let reached = state.enteredScopes.union(state.leftOutScopes).union(state.steps.keys).union(
      state.iterations.keys
    )
    .union(state.tasks.keys.map(\.instance))
    .filter { $0.batch.starts(with: question.batch) && index.follows($0, question.instance) }
    let places = Dictionary(grouping: reached, by: \.path)
    var writers: Set<StepPath> = [question.step]
    func isTainted(_ outputs: Set<OutputReference>) -> Bool {
      outputs.contains { !writers.isDisjoint(with: $0.writers) }
    }
    for node in index.nodes {
      let decides = isTainted(state.outputs(deciding: node))
      let step = index.step(node.name)
      // A question that shows the answer is repeated when its text changes.
      guard
        decides || step.map({ $0.question == nil && isTainted(state.outputs(usedBy: $0)) }) == true
      else { continue }
      hasCondition = hasCondition || decides
      writers.formUnion([node.name] + index.paths(in: node.id))
      for place in places[node.name] ?? [] {
        let tasks = state.tasks(in: node.id, place).compactMap { state.tasks[$0] }
        if tasks.contains(where: { $0.isTouched && index.step($0.id.step)?.changesHost == true }) {
          hasActed = hasActed || step != nil
        } else if tasks.contains(where: { $0.outcome == nil && $0.phase != .toCome }) {
          isBeingRead = isBeingRead || step != nil && step?.question == nil
        } else if !state.isUndone(TaskID(place.path, batch: place.batch)) {
          stale.append(place)
        }
      }
    }
  }
}

extension RunState {
  /// The outputs that decide whether and where a step or block runs.
  fileprivate func outputs(deciding node: PlanIndex.Node) -> Set<OutputReference> {
    func read(_ expressions: [Expression?], _ environment: Int, _ group: GroupID?) -> Set<
      OutputReference
    > {
      outputs(named: Set(expressions.flatMap { $0?.names ?? [] }), in: environment).union(
        group.map(selectors) ?? [])
    }
    return switch node.kind {
    case .step(let step): read([step.when, step.condition], step.environment, step.group)
    case .sequence(_, let when, let environment?): read([when], environment, nil)
    case .loop(let loop): read([loop.items?.list], loop.environment, loop.group)
    case .sequence, .parallel, .firstOf: []
    }
  }

  /// The `ask` tasks that had an answer before an adoption and need a new one, by their new names.
  package func askedAgain(since before: RunState, _ renaming: StepRenaming) -> [TaskID] {
    guard before.index.steps.contains(where: { $0.askedValue != nil }) else { return [] }
    return before.tasks { $0.outcome == .done && before.index.step($0.id.step)?.askedValue != nil }
      .map { renaming($0.id) }.filter { tasks[$0].map(isUnanswered) == true }
  }

  /// Why the task's action must not start: a new answer has made the `when` of a step or phase false after that
  /// had begun.
  func retraction(of id: TaskID) -> String? {
    guard !index.questions.isEmpty, let own = index.node(of: id.step) else { return nil }
    for node in sequence(first: own, next: { index[$0].parent }) {
      let (when, environment): (Expression?, Int?) =
        switch index[node].kind {
        case .step(let step): (step.when, step.environment)
        case .sequence(_, let when, let environment): (when, environment)
        case .loop, .parallel, .firstOf: (nil, nil)
        }
      guard let when, let environment else { continue }
      let place = Instance(
        index[node].name, batch: Array(id.batch.prefix(index.batchDepth(of: node))))
      guard evaluate(when, environment: environment, at: place) == .bool(false),
        let asked = outputs(named: Set(when.names), in: environment).flatMap(\.writers)
          .filter({ index.step($0)?.askedValue != nil }).min()
      else { continue }
      return "`when \(when.text)` no longer holds; roll the run back, or answer `\(asked)` again"
    }
    return nil
  }
}
