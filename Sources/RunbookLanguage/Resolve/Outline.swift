import RunbookPlan

/// The structure of one file: where its steps are, which outputs they write, which parts it uses.
///
/// It is built once per file, however often the file is used. It gives the position of each statement in
/// execution order, so that a read of an output can be compared with the output's writers.
struct Outline: Sendable {
  struct Writer: Sendable {
    var output: OutputSyntax
    /// The path within the file.
    var path: String
    var group: Name?
    var chain: Chain
    /// The output is one value, however many hosts the group has: `on any`, or `agreed`.
    var isSingle: Bool
  }
  struct Use: Sendable {
    var syntax: UseSyntax
    /// The path within the file.
    var path: String
    var chain: Chain
  }
  /// In reading order.
  var writers: [Writer] = []
  var uses: [Use] = []
  var found: [(hosts: HostsSyntax, chain: Chain)] = []
  var loopVariables: [Name] = []
  /// The `after` edges of each `parallel` block, keyed by the block's offset.
  var edges: [Int: [[Int]]] = [:]
}

/// The path from the file's top block to a statement: which child is taken in each block.
struct Chain: Sendable {
  enum Kind: Hashable, Sendable {
    case sequence(continues: Bool)
    case parallel
    case alternatives(Int)
    /// `continues`: sibling statements still run if the step fails.
    case step(continues: Bool)
  }
  struct Link: Sendable {
    /// The offset at which the block or step begins.
    var node: Int
    var kind: Kind
    var child: Int
    /// Whether it may be skipped even if everything before it succeeded.
    var isConditional: Bool
    /// The group of a step or `rolling`, which is skipped if that group is optional and empty.
    var group: String?
    var mayLackHosts: Bool = false
    var isForLoop: Bool = false
  }
  var links: [Link] = []

  /// The position just after a statement that is not a step.
  var ended: Chain { adding(Link(node: -1, kind: .step(continues: false), child: 0, isConditional: false)) }

  /// The position of a statement that no failure can keep from taking effect.
  var unfailing: Chain {
    var chain = self
    for depth in links.indices where links[depth].kind == .sequence(continues: true) {
      chain.links[depth].kind = .sequence(continues: false)
    }
    return chain
  }

  func adding(_ link: Link) -> Chain {
    var chain = self
    chain.links.append(link)
    return chain
  }
}

/// Why an output may have no value where it is read.
enum MissingReason {
  case writtenLater, ownStep, condition, otherAlternative, notEveryAlternative, parallel
  case continues, foreignShell, emptyList, emptyGroup
}

extension Outline {
  /// Why the output may be unwritten when the reader runs; nil if a writer is certain to have run.
  func reasonMissing(_ writers: [Chain], before reader: Chain) -> MissingReason? {
    var reason = MissingReason.writtenLater
    for writer in writers {
      guard let depth = divergence(writer, reader) else { continue }
      let companions = writers.filter { isPrefixEqual($0, writer, upTo: depth) }
      guard let found = reasonMissing(companions, writer, reader, at: depth) else { return nil }
      reason = found
    }
    return reason
  }

  /// The first depth at which the chains diverge, or that of the writer's step; nil if the reader
  /// ends earlier.
  private func divergence(_ writer: Chain, _ reader: Chain) -> Int? {
    for depth in 0..<min(writer.links.count, reader.links.count) {
      if case .step = writer.links[depth].kind { return depth }
      if writer.links[depth].child != reader.links[depth].child { return depth }
    }
    return nil
  }

  private func isPrefixEqual(_ first: Chain, _ second: Chain, upTo depth: Int) -> Bool {
    guard first.links.count > depth, second.links.count > depth else { return false }
    return (0...depth).allSatisfy {
      first.links[$0].node == second.links[$0].node
        && first.links[$0].child == second.links[$0].child
    }
  }

  private func reasonMissing(
    _ companions: [Chain], _ writer: Chain, _ reader: Chain, at depth: Int
  ) -> MissingReason? {
    let link = writer.links[depth]
    let other = reader.links[depth].child
    switch link.kind {
    case .step: return .ownStep
    case .sequence(let continues):
      if link.child > other { return .writtenLater }
      if continues || mayHaveFailed(writer, below: depth) { return .continues }
    case .parallel:
      if !isReachable(link.child, from: other, in: edges[link.node] ?? []) { return .parallel }
      if mayHaveFailed(writer, below: depth) { return .continues }
    case .alternatives: return .otherAlternative
    }
    return reasonLeftOut(companions, at: depth + 1)
  }

  /// Whether the writer is a step with `on failure continue`, either directly in the block at `depth` or
  /// nested in `parallel` blocks only.
  private func mayHaveFailed(_ writer: Chain, below depth: Int) -> Bool {
    writer.links[(depth + 1)...].first { $0.kind != .parallel }?.kind == .step(continues: true)
  }

  /// Why these writers, whose chains agree above `depth`, may all be skipped; nil if one always runs.
  private func reasonLeftOut(_ writers: [Chain], at depth: Int) -> MissingReason? {
    guard let link = writers.first?.links[depth] else { return .condition }
    if link.isConditional { return .condition }
    if link.isForLoop { return .emptyList }
    if link.mayLackHosts { return .emptyGroup }
    switch link.kind {
    case .step: return nil
    case .sequence, .parallel: return reasonLeftOut(writers, at: depth + 1)
    case .alternatives(let count):
      for child in 0..<count {
        let some = writers.filter { $0.links[depth].child == child }
        if some.isEmpty { return .notEveryAlternative }
        if let reason = reasonLeftOut(some, at: depth + 1) { return reason }
      }
      return nil
    }
  }

  /// Whether branch `start` waits for `target` through `after`, directly or indirectly.
  private func isReachable(_ target: Int, from start: Int, in edges: [[Int]]) -> Bool {
    guard start < edges.count else { return false }
    var seen: Set<Int> = []
    var waiting = edges[start]
    while let branch = waiting.popLast() {
      if branch == target { return true }
      if seen.insert(branch).inserted { waiting += edges[branch] }
    }
    return false
  }

  /// Whether two writers of one output exclude each other: alternatives of one `first of`.
  static func exclude(_ first: Chain, _ second: Chain) -> Bool {
    for (left, right) in zip(first.links, second.links) where left.child != right.child {
      if case .alternatives = left.kind { return true }
      return false
    }
    return false
  }
}
