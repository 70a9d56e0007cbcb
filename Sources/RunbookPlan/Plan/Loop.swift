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

  /// The error if loops of these lengths, one inside the other, exceed the limit.
  package static func excess(of lengths: [Int]) -> String? {
    guard lengths.reduce(1, { min($0 * $1, Limits.loopIterations + 1) }) > Limits.loopIterations
    else {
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

extension PlanIndex.Node {
  package var loop: Loop? {
    if case .loop(let loop) = kind { loop } else { nil }
  }

  /// Whether the node is a sequence or a loop with `on failure continue`.
  package var continuesOnFailure: Bool {
    switch kind {
    case .sequence(let policy, _, _): policy == .continue
    case .loop(let loop): loop.onFailure == .continue
    case .step, .parallel, .firstOf: false
    }
  }
}
