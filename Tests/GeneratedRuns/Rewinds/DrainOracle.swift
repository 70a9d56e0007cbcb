/// Requires that undoing is as careful as doing.
struct DrainOracle {
  /// The drains of its own block that each change was made in.
  private var surrounding: [HostCells.Place: Set<HostCells.Place>] = [:]

  /// - Parameters:
  ///   - waived: the chores of which the operator has kept or left a part.
  ///   - leftBehind: hosts that may stay drained.
  mutating func complaint(
    about deed: DependentHosts.Deed, _ lineage: Lineage, waived: Set<Int>, leftBehind: Set<String>
  ) -> String? {
    let place = deed.place
    guard deed.hasChanged, !waived.contains(place.chore), let chore = lineage.chores[place.chore],
      let block = lineage.blocks[place.chore]
    else { return nil }
    switch deed.verb {
    case "reload": return nil
    case "undrain": return deed.wasStopped ? "the node is stopped" : nil
    case "drain":
      // Under `continue` a failed host stays drained while the next batch begins.
      guard let most = lineage.mostHostsAtOnce[block.id], block.policy != .continue else {
        return nil
      }
      let others = Set(deed.drained.filter { $0.chore == place.chore }.map(\.host))
        .subtracting(leftBehind).subtracting([place.host])
      return others.count < most ? nil : "\(others.sorted()) are drained too"
    default: break
    }
    if chore.drain != .none, !deed.drained.contains(place) { return "the host is not drained" }
    let earlier = block.chores.map(\.id).prefix { $0 != chore.id }
    if deed.isRollback {
      let ended = surrounding[place, default: []].subtracting(deed.drained).map(\.chore)
      // A kept edit may have moved the change out of the drain.
      return ended.first { !waived.contains($0) && earlier.contains($0) }.map {
        "it was made inside drain-\($0)"
      }
    }
    surrounding[place] = deed.drained.filter { drain in
      block.shape != .parallel && drain.host == place.host && drain.scope == place.scope
        && earlier.contains(drain.chore)
    }
    return nil
  }
}
