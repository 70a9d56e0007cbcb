/// What unreachable hosts excuse, when a run is compared with a fresh one that has all its hosts.
struct Outages {
  var hasHappened = false
  /// By `--without`.
  var leftBehind: Set<String> = []

  /// Whether the place is on a host that was left behind, or in its batch.
  func concerns(_ place: HostCells.Place) -> Bool {
    leftBehind.contains { place.host == $0 || place.scope.contains($0) }
  }

  /// The chores and blocks that may also differ on the other hosts.
  func affected(in lineage: Lineage) -> Set<Int> {
    guard hasHappened else { return [] }
    let blocks = lineage.blocks.values.filter(mayTakeOtherAlternative).map(\.id)
    let chores = lineage.chores.values.filter { !leftBehind.isEmpty && sees(allHosts: $0, lineage) }
    return lineage.following(Set(blocks + chores.map(\.id)))
  }

  /// Whether the chore may have made its backup or directory under the names of a whole batch, and looks for it under fewer.
  func splits(_ id: Int, _ lineage: Lineage, as kind: Chore.Kind) -> Bool {
    guard !leftBehind.isEmpty, let chore = lineage.chores[id] else { return false }
    return chore.kind == kind && sees(allHosts: chore, lineage)
  }

  /// Under `continue` an unreachable host fails, and so does a step whose only host is left behind.
  private func mayTakeOtherAlternative(_ block: RewindRunbook.Block) -> Bool {
    block.fit != nil
      && (block.policy == .continue
        || !leftBehind.isEmpty && block.chores.contains { !$0.isLocal && $0.condition != nil })
  }

  /// Whether it reads the cells of other hosts, or the names in a batch of several.
  private func sees(allHosts chore: Chore, _ lineage: Lineage) -> Bool {
    if let source = chore.source, source.isOnAllHosts,
      lineage.chores[source.chore]?.isLocal == false
        || lineage.blocks[source.chore]?.batchesAtOnce != nil
    {
      return true
    }
    guard let block = lineage.blocks[chore.id], block.batchesAtOnce != nil else { return false }
    let hasCells = chore.writesCells || chore.kind == .point
    return block.batchSizes != [1] && (chore.isLocal && hasCells || chore.value == .group)
  }
}
