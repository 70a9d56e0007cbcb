import RunbookPlan

/// Finds cycles in a directed graph, given as the outgoing edges of each node.
struct CycleFinder {
  private var edges: [[Int]]
  /// The most cycles reported for one block. Further ones appear once these are fixed.
  private static let limit = 10

  init(_ edges: [[Int]]) {
    self.edges = edges
  }

  /// Returns each cycle once, starting at its lowest node and following its edges.
  func cycles() -> [[Int]] {
    var finder = self
    var found: [[Int]] = []
    while found.count < Self.limit, let cycle = finder.first() {
      found.append(cycle)
      for node in cycle { finder.edges[node] = [] }
    }
    return found.sorted { ($0.first ?? 0) < ($1.first ?? 0) }
  }

  /// Finds one cycle. Removes nodes without dependencies until only cycles and their dependents remain, then
  /// follows the edges. Avoids recursion, since a chain may be as long as the file.
  private func first() -> [Int]? {
    var waitingFor = edges.map(\.count)
    var dependents = [[Int]](repeating: [], count: edges.count)
    for (node, targets) in edges.enumerated() {
      for target in targets { dependents[target].append(node) }
    }
    var free = waitingFor.indices.filter { waitingFor[$0] == 0 }
    while let node = free.popLast() {
      for dependent in dependents[node] {
        waitingFor[dependent] -= 1
        if waitingFor[dependent] == 0 { free.append(dependent) }
      }
    }
    guard var node = waitingFor.firstIndex(where: { $0 > 0 }) else { return nil }
    var way: [Int] = []
    var place: [Int: Int] = [:]
    while place[node] == nil {
      place[node] = way.count
      way.append(node)
      guard let next = edges[node].first(where: { waitingFor[$0] > 0 }) else { return nil }
      node = next
    }
    let cycle = Array(way[(place[node] ?? 0)...])
    guard let least = cycle.min(), let start = cycle.firstIndex(of: least) else { return nil }
    return Array(cycle[start...] + cycle[..<start])
  }
}
