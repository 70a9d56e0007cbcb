extension PlanIndex {
  /// Gathers the steps of each `rollback` block in the order in which they are written. The steps that the block undoes
  /// follow it, so that none of them counts as undone before the block has succeeded.
  func orderingRollbackBlocks(in groups: [[UndoTurn]]) -> [[UndoTurn]] {
    let blocks = groups.map { rollbackBlock(of: $0[0].task) }
    let positions = Dictionary(grouping: groups.indices) { blocks[$0] }
    return groups.indices.flatMap { position -> [[UndoTurn]] in
      guard let block = blocks[position], let all = positions[block] else {
        return [groups[position]]
      }
      guard position == all.last else { return [] }
      let parts = Dictionary(grouping: all.map { groups[$0] }) {
        step($0[0].task.step)?.rollbackBlock != nil
      }
      let own = parts[true, default: []].map { (rank: rank(of: $0[0].task.instance), turns: $0) }
        .sorted { $0.rank.lexicographicallyPrecedes($1.rank) }
      return own.map(\.turns) + parts[false, default: []]
    }
  }

  func rollbackBlock(of id: TaskID) -> Instance? {
    guard let step = step(id.step), let path = step.rollbackBlock ?? step.undoneBy,
      let node = node(named: path)
    else { return nil }
    return Instance(path, batch: Array(id.batch.prefix(batchDepth(of: node))))
  }
}

extension RunState {
  /// The `rollback` blocks that the run has passed, and whose steps or duties the edit changes.
  package func passedRollbackBlocks(changedIn edited: PlanIndex, renamed: [StepPath: StepPath])
    -> [StepPath]
  {
    let begun = Set(steps.keys.map(\.path))
    var found: Set<StepPath> = []
    for old in index.steps where begun.contains(old.path) {
      let new = edited.step(renamed[old.path] ?? old.path)
      if let block = new?.undoneBy, block != old.undoneBy { found.insert(block) }
      guard let block = old.rollbackBlock ?? old.undoneBy ?? new?.rollbackBlock else { continue }
      let members = [index, edited].map {
        Set($0.steps.filter { $0.rollbackBlock == block }.map(\.path))
      }
      if members[0] != members[1] { found.insert(block) }
    }
    return found.sorted()
  }
}
