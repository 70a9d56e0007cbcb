extension RunState {
  /// As many hosts as are needed to hide a login behind batches of one host and a few short steps.
  private static let fewestComingHosts: Int = 8
  private static let mostComingHosts: Int = 128

  /// The hosts that the innermost `rolling` around a starting step will soon run steps on, in the order of their turns:
  /// those of the step's own batch, and of the next ones. It is a forecast, and decides nothing.
  package func comingHosts(at step: Instance) -> [String] {
    let loops: [PlanIndex.Node] = loops(around: step)
    guard let depth = loops.lastIndex(where: { $0.loop?.group != nil }) else { return [] }
    let (node, loop) = (
      loops[depth], Instance(loops[depth].name, batch: Array(step.batch[..<depth]))
    )
    let runsOnThem: Bool = index.paths(in: node.id).contains { path in
      index.part(of: path, { $0.group }) == node.loop?.group && index.delegates[path] == nil
        && index.part(of: path, { $0.runsOnEngine }) == false
    }
    let own: Int = step.batch[depth] - 1
    guard runsOnThem, let batches = iterations[loop], batches.indices.contains(own) else {
      return []
    }
    let window: ParallelBatches.Window? = cache.windows[loop]
    let wanted: Int = max(Self.fewestComingHosts, window?.underway.count ?? 0)
    let positions: [Int] =
      window.map { Array($0.waiting.prefix(wanted)) }
      ?? Array(batches.indices[(own + 1)...].prefix(wanted))
    var later: [String] = []
    for position in positions where later.count < wanted { later += batches[position].hosts ?? [] }
    return
      ((batches[own].hosts ?? []).prefix(Self.mostComingHosts) + later.prefix(Self.mostComingHosts))
      .filter { host in
        owner.only?.contains(host) != false
          && Participation(of: .host(host), in: self) == .takesPart
          && Participation(of: host, in: node.loop?.group, self) == .takesPart
      }
  }
}
