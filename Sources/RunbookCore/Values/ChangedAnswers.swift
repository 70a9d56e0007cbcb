/// What follows when a repeated `ask` gets another answer.
extension TaskValues {
  /// For the readers of the task's answer, now that it has one.
  var ofAnswer: ValueStatus {
    guard let earlier = state.tasks[id]?.earlierOutputs, !earlier.isEmpty,
      let name = state.index.step(id.step)?.askedValue?.name,
      case let slot = state.slot(of: name, by: id),
      let old = earlier[slot], old != state.outputs[slot]
    else { return .current }
    return .stale(.work(AnswerReaders(of: id, in: state).stale))
  }

  /// Why the task's action must not start: a new answer has made the `when` of a step or phase false after that
  /// had begun. Other outputs count as they were then, since the phase itself may have changed a lasting one.
  var retraction: String? {
    guard !state.index.questions.isEmpty, let own = state.index.node(of: id.step) else {
      return nil
    }
    for node in sequence(first: own, next: { state.index[$0].parent }) {
      guard let (when, environment) = state.index[node].when else { continue }
      let place = place(of: node)
      guard state.evaluate(when, environment: environment, at: place) == .bool(false) else {
        continue
      }
      let begun = state.tasks(in: node, place).compactMap { state.tasks[$0] }.sorted {
        ($0.endOrder ?? .max) < ($1.endOrder ?? .max)
      }
      let earlier = begun.reduce(into: [OutputSlot: Value]()) {
        $0.merge($1.earlierOutputs) { first, _ in first }
      }
      let answers = earlier.filter {
        state.index.step($0.key.step)?.askedValue?.name == $0.key.name
          && state.outputs[$0.key] != $0.value
      }
      if answers.isEmpty { continue }
      let affected = Set(
        answers.keys.flatMap {
          AnswerReaders(of: TaskID($0.step, batch: $0.batch), in: state).writers
        })
      let otherwiseUnchanged = state.with(
        outputs: earlier.filter { slot, _ in
          !affected.contains(slot.step)
            || state.index.step(slot.step)?.isLastingDiscovery == true
              && state.outputsBeforeNewAnswer[slot] == state.outputs[slot]
        })
      if otherwiseUnchanged.evaluate(when, environment: environment, at: place) == .bool(false),
        state.outputs(named: Set(when.names), in: environment).contains(where: {
          !affected.isDisjoint(with: $0.writers)
        })
      {
        return "`when \(when.text)` does not hold with the new answer; roll the run back"
      }
    }
    return nil
  }
}

extension PlanIndex.Node {
  var when: (condition: Expression, environment: Int)? {
    switch kind {
    case .step(let step): step.when.map { ($0, step.environment) }
    case .sequence(_, let when?, let environment?): (when, environment)
    case .sequence, .loop, .parallel, .firstOf: nil
    }
  }
}
