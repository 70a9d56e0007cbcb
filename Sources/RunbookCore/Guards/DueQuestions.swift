extension RunState {
  /// The skipped questions with named approvers, or the skipped phases around them, whose conditions hold now that the
  /// run has other inputs or files.
  func questionsDue(before id: TaskID) -> [Instance] {
    guard proposalEdits.contains(where: \.changesWhatIsApplied),
      index.step(id.step)?.changesHost == true
    else { return [] }
    let named = index.questions.filter { index.step(index[$0].name)?.answerers != nil }
    guard !named.isEmpty else { return [] }
    let skipped = leftOutScopes.union(steps.lazy.filter(\.value.isLeftOut).map(\.key))
    return skipped.filter { place in
      guard let node = index.node(named: place.path),
        named.contains(where: { $0 == node || index.contains(node, $0) }),
        place.batch.starts(with: sharedBatch(of: id.instance, with: place.path)),
        index.follows(id.instance, place), !isUndone(TaskID(place.path, batch: place.batch))
      else { return false }
      // Another alternative has taken its place.
      if isStillLeftOut(place) || index.ancestry(of: place).contains(where: isSuperseded) {
        return false
      }
      // The outputs of a finished iteration may be gone, so its changes must not start on those of a later one.
      let isFinished = place.batch != sharedBatch(of: id.instance, with: place.path)
      if isFinished, index.paths(in: node).contains(where: { index.step($0)?.changesHost == true })
      {
        return false
      }
      return isWanted(place, node: node)
    }.sorted { ($0.path, "\($0.batch)") < ($1.path, "\($1.batch)") }
  }

  private func isWanted(_ place: Instance, node: Int) -> Bool {
    guard let step = index.step(place.path) else {
      guard let when = index[node].when else { return false }
      return (try? decide(when.condition, environment: when.environment, at: place).get()) == true
    }
    let hosts: [String?] =
      step.group.map { members(of: $0, at: place).filter { abandonedHosts[$0] == nil } } ?? [nil]
    let phases = Set(sequence(first: node) { index[$0].parent })
    return hosts.contains { selects($0, for: place, ignoring: phases) == true }
  }
}
