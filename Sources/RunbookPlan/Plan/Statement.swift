/// One statement of a block, in reading order, which is execution order.
package indirect enum Statement: Codable, Hashable, Sendable {
  case step(Step)
  case scope(Scope)
  case parallel(Parallel)
  case rolling(Rolling)
  case forEach(ForEach)
  case firstOf(FirstOf)
  /// `hosts … in … from output`: resolved when a step or block that uses it starts.
  case group(GroupID)
}

/// A phase or a used part: a sequence with a name, a condition and a failure policy.
package struct Scope: Codable, Hashable, Sendable {
  package var path: StepPath
  package var name: String
  package var title: String?
  package var documentation = ""
  package var when: Expression?
  package var onFailure: FailurePolicy = .stop
  /// True for a used part with a `rollback at end`, which runs at the end of the block that uses the part.
  package var handsEndOn: Bool?
  package var environment: Int
  package var body: [Statement] = []
  package var origin: Origin

  package init(
    path: StepPath, name: String, title: String? = nil, documentation: String = "",
    when: Expression? = nil, onFailure: FailurePolicy = .stop, handsEndOn: Bool? = nil,
    environment: Int, body: [Statement] = [], origin: Origin
  ) {
    self.path = path
    self.name = name
    self.title = title
    self.documentation = documentation
    self.when = when
    self.onFailure = onFailure
    self.handsEndOn = handsEndOn
    self.environment = environment
    self.body = body
    self.origin = origin
  }
}

/// `parallel { … }`: the branches start together, unless `after` orders them.
package struct Parallel: Codable, Hashable, Sendable {
  package struct Branch: Codable, Hashable, Sendable {
    package var statement: Statement
    /// Indices of the branches that must succeed first.
    package var after: [Int]

    package init(_ statement: Statement, after: [Int] = []) {
      self.statement = statement
      self.after = after
    }
  }
  package var branches: [Branch]
  package var origin: Origin

  package init(branches: [Branch], origin: Origin) {
    self.branches = branches
    self.origin = origin
  }
}

/// `rolling GROUP by N { … }`: the block for N hosts at a time; each batch is a scope.
package struct Rolling: Codable, Hashable, Sendable {
  package var group: GroupID
  package var size: Amount
  /// Replaces `size` if there are several sizes or a percentage.
  package var sizes: [BatchSize]?
  package var onFailure: FailurePolicy = .stop
  /// `up to N`: the next batch starts only while at most this many hosts have dropped out. Nil means 0.
  package var mayFail: Amount?
  /// Replaces `mayFail` if it is a percentage, or text from an input.
  package var mayFailShare: BatchSize?
  /// `in parallel [up to N]`: how many batches may be underway at once.
  package var width: BatchSize?
  package var environment: Int
  package var body: [Statement] = []
  package var origin: Origin

  package init(
    group: GroupID, size: Amount, sizes: [BatchSize]? = nil, onFailure: FailurePolicy = .stop,
    mayFail: Amount? = nil, environment: Int, body: [Statement] = [], origin: Origin
  ) {
    self.group = group
    self.size = size
    self.sizes = sizes
    self.onFailure = onFailure
    self.mayFail = mayFail
    self.environment = environment
    self.body = body
    self.origin = origin
  }
}

/// `first of { A B … }`: alternatives in order until one succeeds.
package struct FirstOf: Codable, Hashable, Sendable {
  package var alternatives: [Scope]
  package var origin: Origin

  package init(alternatives: [Scope], origin: Origin) {
    self.alternatives = alternatives
    self.origin = origin
  }
}

extension Plan {
  /// Whether any `confirm` must be answered by someone other than the person who starts the run.
  package var asksAnother: Bool {
    var asks = false
    forEachStep { if $0.answerers?.isAnother ?? false { asks = true } }
    return asks
  }

  /// Calls `body` with every step in reading order.
  package func forEachStep(_ body: (Step) -> Void) { Self.forEachStep(in: self.body, body) }

  package static func forEachStep(in statements: [Statement], _ body: (Step) -> Void) {
    func visit(_ statements: [Statement]) {
      for statement in statements { visit(statement) }
    }
    func visit(_ statement: Statement) {
      switch statement {
      case .step(let step): body(step)
      case .scope(let scope): visit(scope.body)
      case .parallel(let block): for branch in block.branches { visit(branch.statement) }
      case .rolling(let rolling): visit(rolling.body)
      case .forEach(let loop): visit(loop.body)
      case .firstOf(let block): for scope in block.alternatives { visit(scope.body) }
      case .group: break
      }
    }
    visit(statements)
  }
}
