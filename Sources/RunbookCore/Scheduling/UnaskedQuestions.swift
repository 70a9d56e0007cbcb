/// A failure never answers a question, not even under `on failure continue`.
extension RunState {
  /// Whether a failure has kept the statement from asking a question that guards the statements after it. A question
  /// with a change after it in the same statement guards only that.
  ///
  /// - Parameter hasFailed: false if the statement has ended without the hosts that an outage excludes.
  mutating func leavesQuestionUnasked(_ node: Int, batch: [Int], hasFailed: Bool) -> Bool {
    guard index[node].acts else { return false }
    for question in index.questions where index.contains(node, question) {
      guard case .step(let step) = index[question].kind, !hasFailed || step.onFailure != .continue
      else { continue }
      let whole = Instance(step.path, batch: batch)
      let places = places(of: question, in: batch)
      let isAnswered = places.contains { place in
        (steps[place]?.hosts ?? []).contains {
          tasks[TaskID(place.path, on: $0, batch: place.batch)]?.outcome == .done
        }
      }
      if isAnswered { continue }
      // Only a batch that was passed over can end without reaching a question that it needs.
      let isMissed = (places.isEmpty && hasFailed ? [whole] : places).contains { place in
        guard steps[place].map({ !$0.isLeftOut }) ?? (hasFailed || place != whole) else {
          return false
        }
        let hosts: [String?] = step.group.map { names(in: $0, at: place) } ?? [nil]
        return hosts.contains { host in
          (hasFailed || isExcluded(node, batch: batch, on: host))
            && selects(host, for: place) != false
        }
      }
      if isMissed, !hasChange(after: question, in: node, batch: batch) { return true }
    }
    return false
  }

  /// The step in every iteration of the loops that `batch` does not determine.
  private func places(of step: Int, in batch: [Int]) -> [Instance] {
    let loops = sequence(first: step) { index[$0].parent }.filter { index[$0].loop != nil }
      .reversed()
    return loops.dropFirst(batch.count).reduce([batch]) { batches, loop in
      batches.flatMap { outer in
        (iterations[Instance(index[loop].name, batch: outer)] ?? []).indices.map {
          outer + [$0 + 1]
        }
      }
    }.map { Instance(index[step].name, batch: $0) }
  }

  /// Whether a step that would have run after the question, within the statement, changes something.
  private func hasChange(after question: Int, in node: Int, batch: [Int]) -> Bool {
    let around = Array(sequence(first: question) { index[$0].parent })
    return index.nodes.contains { later in
      guard case .step(let step) = later.kind, step.changesHost, index.contains(node, later.id)
      else { return false }
      // Another alternative runs instead of the question, not after it.
      if let shared = around.first(where: { index.contains($0, later.id) }),
        case .firstOf = index[shared].kind
      {
        return false
      }
      let place = Instance(step.path, batch: batch)
      return index.follows(place, Instance(index[question].name, batch: batch))
        && selects(nil, for: place) != false
    }
  }
}
