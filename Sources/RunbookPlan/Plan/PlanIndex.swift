/// The plan's statements as numbered nodes with parents, children and stable names.
///
/// The scheduler walks nodes by number. Events refer to nodes by name, so that they still match after the run
/// adopts an edited runbook.
///
/// A class, because a copy would retain each of its tables at every lookup. Only `init` changes it.
package final class PlanIndex: @unchecked Sendable {
  package enum Kind: Sendable {
    indirect case step(Step)
    /// The runbook itself, a phase, a used part or an alternative.
    case sequence(onFailure: FailurePolicy, when: Expression?, environment: Int?)
    /// `after[i]`: positions of the children that child i waits for.
    case parallel(after: [[Int]])
    indirect case loop(Loop)
    case firstOf
  }

  package struct Node: Sendable {
    package var id: Int
    package var name: String
    package var title: String?
    package var kind: Kind
    package var parent: Int?
    package var children: [Int] = []
    package var depth: Int
    /// For a `rolling`: how many hosts may drop out before it stops.
    package var mayFail: BatchSize?
    /// The node is, or contains, a step with an action.
    package internal(set) var acts = false
    /// The steps that are undone when the block ends: `rollback at end`.
    package internal(set) var undoneAtEnd: [StepPath] = []
  }

  package private(set) var nodes: [Node] = []
  private var stepNodes: [StepPath: Int] = [:]
  private var nodesByName: [String: Int] = [:]
  package private(set) var secretFlow = SecretFlow()
  package private(set) var pointsOfNoReturn: [StepPath] = []
  package private(set) var hasLastingDiscovery: Bool = false
  package private(set) var hasFreshOutputs: Bool = false
  package private(set) var hasTemporaryChanges: Bool = false
  /// The steps with a `confirm` or an `ask`.
  package private(set) var questions: [Int] = []
  /// Those of them that have `by`.
  package private(set) var namedQuestions: [Int] = []
  /// The steps whose question has a value in its text.
  package private(set) var questionsWithNames: [Int] = []
  package private(set) var uploads: [Int] = []
  /// For each delegated step, the group that runs it.
  package private(set) var delegates: [StepPath: GroupID] = [:]
  /// The steps that run on the engine's machine for each host of their group.
  package private(set) var delegatedToEngine: Set<StepPath> = []
  /// The steps with `rollback at end or failure`.
  package private(set) var undoneOnFailure: Set<StepPath> = []
  /// The last step that changes something or is a point of no return.
  package private(set) var lastChange: Int?
  /// For each step that changes files, the `apply` steps that it triggers.
  package private(set) var applies: [StepPath: [StepPath]] = [:]
  /// For each node, the loops that are or contain it, outermost first.
  package private(set) var loops: [[Node]] = []
  /// Used parts whose `rollback at end` belongs to the block around them.
  private var handingOn: Set<Int> = []

  package init(_ plan: Plan) {
    let root = add(
      Node(
        id: 0, name: "", title: plan.title,
        kind: .sequence(onFailure: plan.onFailure, when: nil, environment: nil), parent: nil,
        depth: 0))
    addAll(plan.body, to: root)
    secretFlow = SecretFlow(plan)
    for node in nodes {
      guard case .step(let step) = node.kind else { continue }
      if step.pointOfNoReturn != nil { pointsOfNoReturn.append(step.path) }
      if step.question != nil { questions.append(node.id) }
      if step.answerers != nil { namedQuestions.append(node.id) }
      if step.question?.names.isEmpty == false { questionsWithNames.append(node.id) }
      if step.action?.transfer != nil { uploads.append(node.id) }
      if step.changesHost || step.pointOfNoReturn != nil { lastChange = node.id }
      delegates[step.path] = step.delegate
      if step.isDelegatedToEngine == true { delegatedToEngine.insert(step.path) }
      if step.isUndoneOnFailure == true { undoneOnFailure.insert(step.path) }
      if step.isLastingDiscovery { hasLastingDiscovery = true }
      if step.hasFreshOutputs { hasFreshOutputs = true }
      if step.isUndoneAtEnd ?? false { nodes[block(around: node.id)].undoneAtEnd.append(step.path) }
      if step.isUndoneAtEnd ?? false { hasTemporaryChanges = true }
      guard step.isApply ?? false, let phase = node.parent else { continue }
      var inside = nodes[phase].children
      while let id = inside.popLast() {
        inside += nodes[id].children
        if case .step(let other) = nodes[id].kind, other.changesFiles {
          applies[other.path, default: []].append(step.path)
        }
      }
    }
    for node in nodes {
      let outer = node.parent.map { loops[$0] } ?? []
      if case .loop = node.kind { loops.append(outer + [node]) } else { loops.append(outer) }
    }
  }

  /// The enclosing phase, alternative, batch or runbook, at whose end a `rollback at end` runs.
  private func block(around node: Int) -> Int {
    var node = node
    while let parent = nodes[node].parent {
      node = parent
      switch nodes[node].kind {
      case .loop: return node
      case .sequence: if !handingOn.contains(node) { return node }
      case .step, .parallel, .firstOf: break
      }
    }
    return node
  }

  /// The number of loops around a node: the length of the node's prefix of a task's `batch`.
  package func batchDepth(of node: Int) -> Int {
    nodes[node].parent.map { loops[$0].count } ?? 0
  }

  package var root: Int { 0 }
  package subscript(id: Int) -> Node { _read { yield nodes[id] } }
  package func node(of step: StepPath) -> Int? { stepNodes[step] }
  package func node(named name: String) -> Int? { nodesByName[name] }

  /// The steps and phases whose path ends in these whole components, in the order of the plan.
  package func nodes(endingIn suffix: String) -> [Node] {
    nodes.dropFirst().filter { ("/" + $0.name).hasSuffix("/" + suffix) }
  }

  package func step(_ path: StepPath) -> Step? {
    guard let id = stepNodes[path], case .step(let step) = nodes[id].kind else { return nil }
    return step
  }

  /// Whether the node is a direct child of a `first of`.
  package func isAlternative(_ id: Int) -> Bool {
    guard let parent = nodes[id].parent, case .firstOf = nodes[parent].kind else { return false }
    return true
  }

  /// Every step in reading order.
  package var steps: [Step] {
    nodes.compactMap { node in
      if case .step(let step) = node.kind { return step }
      return nil
    }
  }

  /// Whether `node` is `scope` or is inside it.
  package func contains(_ scope: Int, _ node: Int) -> Bool {
    var current: Int? = node
    while let id = current {
      if id == scope { return true }
      current = nodes[id].parent
    }
    return false
  }

  private func add(_ node: Node) -> Int {
    var node = node
    node.id = nodes.count
    nodes.append(node)
    nodesByName[node.name] = node.id
    if let parent = node.parent { nodes[parent].children.append(node.id) }
    return node.id
  }

  private func addAll(_ body: [Statement], to parent: Int) {
    for statement in body { add(statement, to: parent) }
  }

  private func add(_ statement: Statement, to parent: Int) {
    let depth = nodes[parent].depth + 1
    switch statement {
    case .group: break
    case .step(let step):
      stepNodes[step.path] = add(
        Node(
          id: 0, name: step.path, title: step.title, kind: .step(step), parent: parent,
          depth: depth))
      var acting = step.action == nil ? nil : stepNodes[step.path]
      while let id = acting, !nodes[id].acts {
        nodes[id].acts = true
        acting = nodes[id].parent
      }
    case .scope(let scope):
      addScope(scope, to: parent)
    case .parallel(let block):
      let id = add(
        Node(
          id: 0, name: anonymousName("parallel", in: parent), kind: .parallel(after: []),
          parent: parent, depth: depth))
      // A `hosts … from output` among the branches makes no node: positions are renumbered.
      var position: [Int: Int] = [:]
      for (index, branch) in block.branches.enumerated() {
        position[index] = nodes[id].children.count
        add(branch.statement, to: id)
      }
      let after: [[Int]] = block.branches.compactMap { branch in
        if case .group = branch.statement { return nil }
        return branch.after.compactMap { position[$0] }
      }
      nodes[id].kind = .parallel(after: after)
    case .rolling(let block):
      let id = add(
        Node(
          id: 0, name: anonymousName("rolling", in: parent),
          kind: .loop(
            Loop(
              source: .batches(of: block.group, sizes: block.sizes ?? [.hosts(block.size)]),
              onFailure: block.onFailure,
              environment: block.environment, width: block.width)), parent: parent, depth: depth))
      nodes[id].mayFail = block.mayFailShare ?? block.mayFail.map(BatchSize.hosts)
      addAll(block.body, to: id)
    case .forEach(let block):
      let loop = Loop(
        source: .items(block.items), onFailure: block.onFailure, environment: block.environment)
      let id = add(
        Node(
          id: 0, name: anonymousName("for", in: parent), kind: .loop(loop), parent: parent,
          depth: depth))
      addAll(block.body, to: id)
    case .firstOf(let block):
      let id = add(
        Node(
          id: 0, name: anonymousName("first-of", in: parent), kind: .firstOf, parent: parent,
          depth: depth))
      for alternative in block.alternatives { addScope(alternative, to: id) }
    }
  }

  private func addScope(_ scope: Scope, to parent: Int) {
    let id = add(
      Node(
        id: 0, name: scope.path, title: scope.title,
        kind: .sequence(
          onFailure: scope.onFailure, when: scope.when, environment: scope.environment),
        parent: parent, depth: nodes[parent].depth + 1))
    if scope.handsEndOn ?? false { handingOn.insert(id) }
    addAll(scope.body, to: id)
  }

  /// `phase/(rolling 2)`: the second such block of its parent. No declared name has parentheses.
  private func anonymousName(_ word: String, in parent: Int) -> String {
    var ordinal = 1
    let prefix = nodes[parent].name.isEmpty ? "" : nodes[parent].name + "/"
    while nodesByName["\(prefix)(\(word) \(ordinal))"] != nil { ordinal += 1 }
    return "\(prefix)(\(word) \(ordinal))"
  }
}
