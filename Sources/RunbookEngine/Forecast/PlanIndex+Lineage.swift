import RunbookCore

extension PlanIndex {
  /// The nodes from the root down to the named one.
  func lineage(of name: String) -> [Node] {
    guard let id = node(named: name) else { return [] }
    return sequence(first: self[id]) { $0.parent.map { self[$0] } }.reversed()
  }

  /// The occurrences of the blocks around a statement, outermost first, and of the statement itself.
  func scopes(of place: Instance) -> [Instance] {
    lineage(of: place.path).map {
      Instance($0.name, batch: Array(place.batch.prefix(batchDepth(of: $0.id))))
    }
  }

  func steps(in id: Int) -> [Step] {
    if case .step(let step) = self[id].kind { return [step] }
    return self[id].children.flatMap(steps(in:))
  }

  /// The later alternatives of the same `first of`; none if the node is not an alternative.
  func alternatives(after id: Int) -> [Int] {
    guard isAlternative(id), let parent = self[id].parent else { return [] }
    return self[parent].children.filter { $0 > id }
  }
}
