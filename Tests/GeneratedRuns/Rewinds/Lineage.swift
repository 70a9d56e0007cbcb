/// The chores of all versions of a runbook, and which of them rest on which.
struct Lineage {
  private(set) var chores: [Int: Chore] = [:]
  /// By its own number, and by those of its chores.
  private(set) var blocks: [Int: RewindRunbook.Block] = [:]
  /// For each `rolling`, in its widest version.
  private(set) var mostHostsAtOnce: [Int: Int] = [:]
  private var dependencies: [Int: Set<Int>] = [:]

  mutating func add(_ runbook: RewindRunbook) {
    for block in runbook.blocks {
      blocks[block.id] = block
      if let batches = block.batchesAtOnce, let size = block.batchSizes.max() {
        mostHostsAtOnce[block.id] = max(batches * size, mostHostsAtOnce[block.id] ?? 0)
      }
      dependencies[block.id, default: []].formUnion(block.dependencies)
      for chore in block.chores {
        (chores[chore.id], blocks[chore.id]) = (chore, block)
        dependencies[chore.id, default: []].formUnion(chore.dependencies + [block.id])
      }
    }
  }

  /// The chores whose outputs this one or its block reads.
  func readings(of chore: Int) -> [Int] {
    let words = (chores[chore]?.words ?? []) + (blocks[chore]?.words ?? [])
    return words.compactMap(\.chore) + [blocks[chore]?.list].compactMap(\.self)
  }

  /// These chores and blocks, and all that read their outputs or cells.
  func following(_ named: Set<Int>) -> Set<Int> {
    let all = named.union(dependencies.filter { !$0.value.isDisjoint(with: named) }.keys)
    return all == named ? all : following(all)
  }
}
