/// How far an outermost `rolling` or `for` has come, if it has begun and is not finished.
package struct Rollout: Sendable {
  package let loop: StepPath
  /// False if it counts items.
  package let isOfHosts: Bool
  package let total: Int
  package let done: Int
  /// The hosts or items for which no step has begun.
  package let notReached: [String]

  package static func all(in state: RunState) -> [Rollout] {
    guard state.outcome != .succeeded, state.rollbacks[Instance("")] == nil else { return [] }
    return state.iterations.keys.filter(\.batch.isEmpty).inFixedOrder.compactMap {
      Rollout($0, in: state)
    }
  }

  private init?(_ place: Instance, in state: RunState) {
    guard let node = state.index.node(named: place.path), let iterations = state.iterations[place],
      let first = state.index.paths(in: node).first
    else { return nil }
    let inside: Set<StepPath> = Set(state.index.paths(in: node))
    let reached: Set<Int> = Set(
      Stretch.reached(in: state).filter { inside.contains($0.path) }.compactMap(\.batch.first))
    var finished: FinishedIterations = FinishedIterations(state)
    var (total, done, notReached): (Int, Int, [String]) = (0, 0, [])
    for (number, iteration) in zip(1..., iterations) {
      let names: [String] =
        iteration.item.map { [$0] }
        ?? (iteration.hosts ?? []).filter {
          !Participation(of: TaskID(first, host: $0, batch: [number]), in: state).isGone
        }
      total += names.count
      if !reached.contains(number) {
        notReached += names
      } else if finished.hasFinished(place.iteration(at: number - 1)) {
        done += names.count
      }
    }
    if done == total { return nil }
    (loop, isOfHosts) = (place.path, state.index[node].loop?.items == nil)
    (self.total, self.done, self.notReached) = (total, done, notReached)
  }
}
