/// How two places in a run are related by the structure of the plan, whatever the timing.
extension PlanIndex {
  /// The place and the blocks around it, outermost first. A loop appears twice: as a whole, and as
  /// the iteration.
  package func ancestry(of place: Instance) -> [Instance] {
    guard let own = node(named: place.path) else { return [] }
    var result: [Instance] = []
    var batch: [Int] = []
    for id in sequence(first: own, next: { self[$0].parent }).reversed() {
      result.append(Instance(self[id].name, batch: batch))
      if self[id].loop != nil, batch.count < place.batch.count {
        batch.append(place.batch[batch.count])
        result.append(Instance(self[id].name, batch: batch))
      }
    }
    return result
  }

  /// The batches of a `rolling` that contain the place, outermost first.
  func batches(around place: Instance) -> [Instance] {
    let all = ancestry(of: place)
    return zip(all, all.dropFirst()).filter { whole, part in
      whole.batch != part.batch
        && node(named: part.path).map { self[$0].loop?.items == nil } == true
    }.map(\.1)
  }

  /// No place with a lower rank follows this one. It is cheap to compare, and the same throughout a `parallel`.
  func rank(of place: Instance) -> [Int] {
    var rank: [Int] = []
    for block in ancestry(of: place) {
      guard let id = node(named: block.path) else { break }
      rank += [id, block.batch.last ?? 0]
      if case .parallel = self[id].kind { break }
    }
    return rank
  }

  /// The node of the step, and those of its blocks from the innermost.
  package func ids(around step: StepPath) -> [Int] {
    node(of: step).map { Array(sequence(first: $0) { self[$0].parent }) } ?? []
  }

  func encloses(_ scope: Instance, _ place: Instance) -> Bool {
    guard let outer = node(named: scope.path), let inner = node(named: place.path) else {
      return false
    }
    return contains(outer, inner) && place.batch.starts(with: scope.batch)
  }

  /// Whether `later` waits for `earlier`. False for unordered parallel branches and batches, and if one
  /// encloses the other.
  package func follows(_ later: Instance, _ earlier: Instance) -> Bool {
    guard let (late, early) = zip(ancestry(of: later), ancestry(of: earlier)).first(where: !=),
      let second = node(named: late.path), let first = node(named: early.path)
    else { return false }
    if first == second {
      return self[first].loop?.width == nil && early.batch.lexicographicallyPrecedes(late.batch)
    }
    guard let parent = self[first].parent, case .parallel(let after) = self[parent].kind else {
      return first < second
    }
    let branches = self[parent].children
    var pending = branches.firstIndex(of: second).map { after[$0] } ?? []
    var seen: Set<Int> = []
    while let position = pending.popLast() {
      if branches[position] == first { return true }
      if seen.insert(position).inserted { pending += after[position] }
    }
    return false
  }
}

extension PlanIndex {
  /// Reads from a step without copying all of it, for code that runs for every task. It is in this module so that the
  /// compiler can specialize it.
  package func part<Part>(of path: StepPath, _ read: (Step) -> Part?) -> Part? {
    guard let id = node(of: path), case .step(let step) = nodes[id].kind else { return nil }
    return read(step)
  }
}
