/// What follows when an `ask` that an adoption has repeated gets another answer.
extension RunState {
  /// What must be decided or run again, now that a repeated `ask` has its answer. Nothing if that is the old one.
  func placesOutdated(byAnswerTo id: TaskID) -> [Instance] {
    guard let earlier = tasks[id]?.earlierOutputs, !earlier.isEmpty,
      let name = index.step(id.step)?.askedValue?.name, case let slot = slot(of: name, by: id),
      let old = earlier[slot], old != outputs[slot]
    else { return [] }
    return AnswerReaders(of: id, in: self).stale
  }

  /// Why the task's action must not start: a new answer has made the `when` of a step or phase false after that
  /// had begun. A lasting output that changes does not count, since the phase itself may have changed it.
  func retraction(of id: TaskID) -> String? {
    guard !index.questions.isEmpty, let own = index.node(of: id.step) else { return nil }
    for node in sequence(first: own, next: { index[$0].parent }) {
      guard let (when, environment) = index[node].when else { continue }
      let place = Instance(
        index[node].name, batch: Array(id.batch.prefix(index.batchDepth(of: node))))
      guard evaluate(when, environment: environment, at: place) == .bool(false) else { continue }
      let writers = outputs(named: Set(when.names), in: environment).flatMap(\.writers)
        .filter { index.step($0)?.isLastingDiscovery == false }
      let earlier = tasks(in: node, place).compactMap { tasks[$0]?.earlierOutputs }.joined()
      if earlier.contains(where: { writers.contains($0.key.step) && outputs[$0.key] != $0.value }) {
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
