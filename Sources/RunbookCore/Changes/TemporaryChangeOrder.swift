/// What temporary changes require of the order of a rollback, whenever their tasks have ended.
extension PlanIndex {
  func respectingTemporaryChanges(_ groups: [[UndoTurn]]) -> [[UndoTurn]] {
    hasTemporaryChanges ? keepingBatchesTogether(closingLast(groups)) : groups
  }

  /// Whether the place follows a step with `rollback at end` in that step's block.
  func isMade(_ place: Instance, inside change: Instance) -> Bool {
    guard place.batch.starts(with: change.batch), let own = node(of: change.path),
      let other = node(of: place.path), own < other, !isApply(place.path, of: change.path)
    else { return false }
    return ids(around: place.path).contains { self[$0].undoneAtEnd.contains(change.path) }
  }

  /// The `apply` of a temporary file follows its rollback, so it is not inside that change.
  func isApply(_ path: StepPath, of change: StepPath) -> Bool {
    applies[change]?.contains(path) == true
  }

  /// A temporary change that was made again is newer than the steps in it, but is still taken back after them.
  private func closingLast(_ groups: [[UndoTurn]]) -> [[UndoTurn]] {
    let places = groups.map(\.[0].task.instance)
    var byBatch: [[Int]: [Int]] = [:]
    for (position, place) in places.enumerated() {
      for depth in 0...place.batch.count {
        byBatch[Array(place.batch.prefix(depth)), default: []].append(position)
      }
    }
    let keys = places.enumerated().map { position, place -> [Int] in
      guard part(of: place.path, { $0.isUndoneAtEnd }) == true,
        let last = byBatch[place.batch]?.last(where: { isMade(places[$0], inside: place) }),
        last > position
      else { return [position] }
      return [last, -(node(of: place.path) ?? 0)]
    }
    return Self.sorted(groups, by: keys)
  }

  /// Gathers the turns of each batch with temporary changes, so that only one such batch is out of service at a time.
  private func keepingBatchesTogether(_ groups: [[UndoTurn]]) -> [[UndoTurn]] {
    let loops = Set(
      nodes.filter { !$0.undoneAtEnd.isEmpty }.flatMap { self.loops[$0.id] }.map(\.name))
    var firstPositions: [Instance: Int] = [:]
    var loop: Instance?
    let keys = groups.enumerated().map { position, turns -> [Int] in
      let batches = batches(around: turns[0].task.instance).filter { loops.contains($0.path) }
      // No turn passes a step outside its loop, which may rest on all batches.
      let own = batches.first.map { Instance($0.path, batch: $0.batch.dropLast()) }
      if own != loop { (loop, firstPositions) = (own, [:]) }
      for batch in batches where firstPositions[batch] == nil { firstPositions[batch] = position }
      return batches.compactMap { firstPositions[$0] } + [position]
    }
    return Self.sorted(groups, by: keys)
  }

  private static func sorted(_ groups: [[UndoTurn]], by keys: [[Int]]) -> [[UndoTurn]] {
    groups.indices.sorted { keys[$0].lexicographicallyPrecedes(keys[$1]) }.map { groups[$0] }
  }
}
