/// What one pass through a loop's body works on.
package struct Iteration: Codable, Hashable, Sendable {
  /// The hosts that the loop's group is narrowed to; nil if the loop does not iterate over hosts.
  package var hosts: [String]?
  /// The value of a `for` loop's variable.
  package var item: String?
}

extension Instance {
  /// The scope of one iteration of this loop. Positions count from 0, and numbers in `batch` from 1.
  func iteration(at position: Int) -> Instance { Instance(path, batch: batch + [position + 1]) }
}

extension RunState {
  /// The loops around a place, outermost first.
  package func loops(around place: Instance) -> [PlanIndex.Node] {
    if place.batch.isEmpty { return [] }
    let blocks = index.node(named: place.path).map { index.loops[$0] } ?? []
    // The instance of a loop itself has numbers only for the loops around it.
    return Array(blocks.prefix(place.batch.count))
  }

  /// The iterations of `place` in the loops that also contain `step`.
  func sharedBatch(of place: Instance, with step: StepPath) -> [Int] {
    guard let node = index.node(named: step) else { return [] }
    return Array(place.batch.prefix(loops(around: place).count { index.contains($0.id, node) }))
  }

  /// The iteration that a place belongs to, of the innermost loop around it that `isMeant` accepts.
  func iteration(at place: Instance, of isMeant: (Loop) -> Bool) -> Iteration? {
    let loops = loops(around: place)
    guard let depth = loops.lastIndex(where: { $0.loop.map(isMeant) ?? false }) else { return nil }
    let all = iterations[Instance(loops[depth].name, batch: Array(place.batch.prefix(depth)))] ?? []
    let position = place.batch[depth] - 1
    return all.indices.contains(position) ? all[position] : nil
  }
}
