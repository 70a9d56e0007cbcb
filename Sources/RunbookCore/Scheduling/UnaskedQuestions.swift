/// A failure never answers a question, not even under `on failure continue`.
extension RunState {
  /// Whether a failure has kept the statement from asking a question that guards the statements after it. A question
  /// with a change after it in the same statement guards only that.
  ///
  /// - Parameter hasFailed: false if the statement has ended without the hosts that an outage excludes.
  mutating func leavesQuestionUnasked(_ node: Int, batch: [Int], hasFailed: Bool) -> Bool {
    guard plan.leavesFailedHostsOut ?? false, index[node].acts else { return false }
    for question in index.questions where index.contains(node, question) {
      guard case .step(let step) = index[question].kind, !hasFailed || step.onFailure != .continue
      else { continue }
      let known = places(of: question, in: batch).compactMap { place in
        steps[place].map { (place, $0) }
      }
      let isAnswered = known.contains { place, state in
        state.hosts.contains {
          tasks[TaskID(place.path, on: $0, batch: place.batch)]?.outcome == .done
        }
      }
      let place = Instance(step.path, batch: batch)
      if isAnswered || steps[place]?.isLeftOut == true || known.isEmpty && !hasFailed { continue }
      // Inside a `rolling` of its own, the question may be meant for a batch that was passed over.
      let hosts: [String?] = step.group.map { group in names(in: group, at: place) } ?? [nil]
      let isMissed = hosts.contains { host in
        (hasFailed || isExcluded(node, batch: batch, on: host))
          && selects(host, for: place) != false
      }
      if isMissed, !hasChange(after: place, in: node) { return true }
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

  private func hasChange(after place: Instance, in node: Int) -> Bool {
    index.steps.contains { step in
      let later = Instance(step.path, batch: place.batch)
      return step.changesHost && index.encloses(Instance(index[node].name), later)
        && index.follows(later, place)
    }
  }
}
