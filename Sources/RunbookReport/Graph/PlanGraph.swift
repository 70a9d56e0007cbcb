import RunbookCore

/// The steps of a plan and what comes after what, for drawing.
package struct PlanGraph: Sendable {
  package struct Box: Sendable {
    package var id: Int
    package var title: String
    var isStep: Bool
    /// The second line: where a step runs, or how a block proceeds.
    package var detail: String
    /// The branches that this one waits for; a drawing shows them as arrows.
    package var after: [String] = []
    package var children: [Box] = []
  }

  struct Edge: Hashable, Sendable {
    var from: Int
    var to: Int
    /// The edge is taken only if the previous alternative fails.
    var isAlternative = false
  }

  package let title: String
  package private(set) var boxes: [Box] = []
  private(set) var edges: [Edge] = []
  private let plan: Plan
  private let index: PlanIndex
  private let hasTitlesInDetails: Bool

  package init(_ plan: Plan, hasTitlesInDetails: Bool = true) {
    self.hasTitlesInDetails = hasTitlesInDetails
    self.plan = plan
    index = PlanIndex(plan)
    title = plan.title ?? plan.name
    boxes = index[index.root].children.map(box)
    _ = connect(index.root)
  }

  private func box(_ id: Int) -> Box {
    let node = index[id]
    var box = Box(
      id: id, title: index.shortName(of: id), isStep: false, detail: node.title ?? "")
    switch node.kind {
    case .step(let step):
      box.isStep = true
      box.detail = detail(step)
    case .sequence(let policy, let when, _):
      var parts = hasTitlesInDetails ? node.title.map { [$0] } ?? [] : []
      if when != nil { parts.append("conditional") }
      switch policy {
      case .stop: break
      case .rollback: parts.append("on failure rollback")
      case .continue: parts.append("on failure continue")
      }
      box.detail = parts.joined(separator: " · ")
    case .parallel:
      box.title = "parallel"
    case .loop(let loop):
      switch loop.source {
      case .batches(let group, let size):
        box.title = "rolling " + name(of: group)
        box.detail = "by " + size.text + (loop.width == nil ? "" : " in parallel")
      case .items(let source):
        box.title = "for " + source.name
        box.detail = "in " + Printable.head(of: source.list.text, width: 60)
      }
    case .firstOf:
      box.title = "first of"
    }
    box.children = node.children.map(self.box)
    if case .parallel(let after) = node.kind {
      for (position, before) in after.enumerated() {
        box.children[position].after = before.map { box.children[$0].title }
      }
    }
    return box
  }

  private func detail(_ step: Step) -> String {
    var parts: [String] = []
    if let group = step.group {
      let on = step.isOnAnyHost == true ? "on any " : step.runsOnEngine ? "for " : "on " + (step.delegate.map { name(of: $0) + " for " } ?? "")
      parts.append(on + name(of: group) + (step.condition.map { " where " + $0.text } ?? ""))
    }
    if hasTitlesInDetails, let title = step.title { parts.append(title) }
    if step.when != nil { parts.append("conditional") }
    if let action = step.action {
      parts += [action.deed].compactMap(\.self)
    } else if case .code = step.rollback {
      parts.append("rollback only")
    } else if step.pointOfNoReturn == nil {
      parts.append("read-only")
    }
    if step.question != nil, let limit = step.timeout { parts.append("time limit " + limit.duration) }
    if step.pointOfNoReturn != nil { parts.append("point of no return") }
    if step.isLastingDiscovery { parts.append("lasting") }
    return parts.joined(separator: " · ")
  }

  private func name(of group: GroupID) -> String { plan.group(group)?.name ?? group }

  /// Steps that a node begins and ends with.
  private struct Ends {
    var first: [Int]
    var last: [Int]
  }

  /// Draws the edges within a node. A node without steps has no ends.
  private mutating func connect(_ id: Int) -> Ends {
    let node = index[id]
    switch node.kind {
    case .step: return Ends(first: [id], last: [id])
    case .sequence, .loop:
      var ends = Ends(first: [], last: [])
      for child in node.children {
        let next = connect(child)
        guard !next.first.isEmpty else { continue }
        draw(ends.last, next.first)
        if ends.first.isEmpty { ends.first = next.first }
        ends.last = next.last
      }
      return ends
    case .parallel(let after):
      let branches = node.children.map { connect($0) }
      var isAwaited = Set<Int>()
      for (position, before) in after.enumerated() {
        for other in before {
          draw(branches[other].last, branches[position].first)
          isAwaited.insert(other)
        }
      }
      return Ends(
        first: branches.indices.filter { after[$0].isEmpty }.flatMap { branches[$0].first },
        last: branches.indices.filter { !isAwaited.contains($0) }.flatMap { branches[$0].last })
    case .firstOf:
      let branches = node.children.map { connect($0) }.filter { !$0.first.isEmpty }
      for (one, next) in zip(branches, branches.dropFirst()) {
        draw(one.last, next.first, isAlternative: true)
      }
      return Ends(first: branches.first?.first ?? [], last: branches.flatMap(\.last))
    }
  }

  private mutating func draw(_ from: [Int], _ to: [Int], isAlternative: Bool = false) {
    for one in from {
      for other in to { edges.append(Edge(from: one, to: other, isAlternative: isAlternative)) }
    }
  }
}
