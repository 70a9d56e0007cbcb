/// The part of a run from some places on: those places, and all that comes after them.
///
/// Later batches count even if they ran in parallel, so that only one batch is ever left half done. Another branch of a
/// `parallel` counts only if it waits for one of the places.
package struct Stretch: Sendable {
  /// Where it begins. None of them is in the stretch of another.
  package private(set) var starts: [Instance] = []
  private let index: PlanIndex

  package init(from places: some Sequence<Instance>, in index: PlanIndex) {
    self.index = index
    let ranked = Set(places).filter { index.node(named: $0.path) != nil }.map { place in
      (place, index.ancestry(of: place).flatMap { [index.node(named: $0.path) ?? 0] + $0.batch })
    }
    for (place, _) in ranked.sorted(by: { $0.1.lexicographicallyPrecedes($1.1) })
    where !contains(place) {
      starts = starts.filter { !Self.is($0, atOrAfter: place, in: index) } + [place]
    }
  }

  package func contains(_ place: Instance) -> Bool {
    starts.contains { Self.is(place, atOrAfter: $0, in: index) }
  }

  func extended(to places: [Instance]) -> Stretch { Stretch(from: starts + places, in: index) }

  private static func `is`(_ place: Instance, atOrAfter start: Instance, in index: PlanIndex)
    -> Bool
  {
    let (own, other) = (index.ancestry(of: place), index.ancestry(of: start))
    guard let (late, early) = zip(own, other).first(where: !=) else {
      return !other.isEmpty && own.count >= other.count
    }
    return late.path == early.path
      ? early.batch.lexicographicallyPrecedes(late.batch) : index.follows(late, early)
  }
}

extension Stretch {
  /// Every step, phase and loop that the run has started or skipped.
  package static func reached(in state: RunState) -> Set<Instance> {
    state.enteredScopes.union(state.leftOutScopes).union(state.steps.keys)
      .union(state.iterations.keys)
  }

  /// What the run has reached after these places.
  package init(after places: Set<Instance>, in state: RunState) {
    let own = Stretch(from: places, in: state.index)
    self.init(
      from: Self.reached(in: state).filter { own.contains($0) && !places.contains($0) },
      in: state.index)
  }

  /// In the order in which they were started.
  package func tasks(in state: RunState) -> [TaskState] {
    var known: [Instance: Bool] = [:]
    return state.tasks.values.filter { task in
      let isInside = known[task.id.instance] ?? contains(task.id.instance)
      known[task.id.instance] = isInside
      return isInside
    }
  }

  /// The temporary changes inside which it begins.
  func surroundingChanges(in state: RunState) -> [Instance] {
    guard index.hasTemporaryChanges else { return [] }
    return state.steps.keys.filter { change in
      index.part(of: change.path, { $0.isUndoneAtEnd }) == true && !contains(change)
        && starts.contains { index.isMade($0, inside: change) }
    }
  }

  /// Marks its decisions, and its tasks whose result or effect stands or is on its way, as older than a correction.
  func kept(in state: RunState) -> [Adjustment] {
    let standing: [TaskState] = tasks(in: state).filter { task in
      guard let step = index.step(task.id.step), !task.isUndoneWell else { return false }
      return task.phase == .inFlight || step.changesHost && task.isTouched
        || task.hasSucceeded && step.rollbackBlock == nil
    }
    return [.tasks(.keep, standing.map(\.id)), .places(.keep, decisions(in: state).inFixedOrder)]
  }

  /// What the run has decided without leaving a result: conditions, alternatives that it gave up, and the iterations
  /// of loops that are empty or differ themselves.
  private func decisions(in state: RunState) -> Set<Instance> {
    let given = state.rollbacks.keys.filter {
      index.node(named: $0.path).map(index.isAlternative) == true
    }
    let loops = state.iterations.filter { $0.value.isEmpty || starts.contains($0.key) }.keys
    let skips = state.leftOutScopes.union(state.steps.filter(\.value.isLeftOut).keys)
    return skips.union(state.enteredScopes).union(given).union(loops).filter(contains)
  }
}
