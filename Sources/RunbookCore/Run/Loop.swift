/// A block whose body runs once per iteration.
///
/// The iterations are journaled when the loop starts. Each is a scope with its own tasks, outputs, failure
/// policy and rollback, identified by its number in `Instance.batch`. Only `Source` and `Iteration` know
/// what a loop iterates over.
package struct Loop: Sendable {
  package enum Source: Hashable, Sendable {
    /// `rolling GROUP by SIZE`
    case batches(of: GroupID, sizes: [BatchSize])
    /// `for NAME in LIST`
    case items(ItemSource)
  }

  package var source: Source
  package var onFailure: FailurePolicy
  package var environment: Int
  /// How many iterations may be underway at once; nil if they run in order.
  package var width: BatchSize?

  /// The most iterations that nested loops may multiply to.
  private static let mostIterations: Int = 1_000_000

  /// The error if loops of these lengths, one inside the other, exceed the limit.
  package static func excess(of lengths: [Int]) -> String? {
    guard lengths.reduce(1, { min($0 * $1, mostIterations + 1) }) > mostIterations else {
      return nil
    }
    return "nested loops would run \(lengths.map(String.init).joined(separator: " × ")) times; "
      + "the limit is 1,000,000"
  }

  /// The group whose name means only the current iteration's hosts inside the loop.
  package var group: GroupID? {
    switch source {
    case .batches(let group, _): group
    case .items: nil
    }
  }

  /// The header of a `for`; nil for a `rolling`.
  package var items: ItemSource? {
    if case .items(let items) = source { items } else { nil }
  }
}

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

extension PlanIndex.Node {
  package var loop: Loop? {
    if case .loop(let loop) = kind { loop } else { nil }
  }

  /// Whether the node is a sequence or a loop with `on failure continue`.
  var continuesOnFailure: Bool {
    switch kind {
    case .sequence(let policy, _, _): policy == .continue
    case .loop(let loop): loop.onFailure == .continue
    case .step, .parallel, .firstOf: false
    }
  }
}

extension RunState {
  /// The loops around a place, outermost first.
  package func loops(around place: Instance) -> [PlanIndex.Node] {
    if place.batch.isEmpty { return [] }
    var blocks: [PlanIndex.Node] = []
    var next = index.node(named: place.path)
    while let id = next {
      if case .loop = index[id].kind { blocks.insert(index[id], at: 0) }
      next = index[id].parent
    }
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
