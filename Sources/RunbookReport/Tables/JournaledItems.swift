import RunbookCore

/// Finds the items that a step ran for, from events alone.
struct JournaledItems {
  private var lists: [Instance: [String]] = [:]
  /// The paths inside each `for` loop.
  private var bodies: [String: Set<String>] = [:]

  mutating func take(_ event: Event) {
    switch event {
    case .itemsFixed(let loop, let items, let body):
      lists[loop] = items
      bodies[loop.path] = Set(body)
    case .adopted(let adoption):
      let index = PlanIndex(adoption.plan)
      for loop in bodies.keys {
        bodies[loop] = index.node(named: loop).map { Set(index.paths(in: $0)) }
      }
    default: break
    }
  }

  /// Outermost first.
  func items(of path: String, batch: [Int]) -> [String] {
    if batch.isEmpty { return [] }
    let loops = bodies.filter { $0.key == path || $0.value.contains(path) }.keys
    return batch.indices.flatMap { depth in
      loops.compactMap { loop -> String? in
        let items = lists[Instance(loop, batch: Array(batch[..<depth]))] ?? []
        return items.indices.contains(batch[depth] - 1) ? items[batch[depth] - 1] : nil
      }
    }
  }
}
