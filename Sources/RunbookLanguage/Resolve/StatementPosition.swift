import RunbookPlan

/// The statement of a file that is being lowered, and what it inherits from the blocks around it.
final class StatementPosition {
  private(set) var chain: Chain
  /// The uses and phases around the statement, as the start of its path.
  private(set) var prefix: String
  /// The `as "USER"` of the innermost block that has one. It applies to the block's steps on hosts.
  private(set) var user: Template?
  /// The `rollback` block that the statement is in, or that is rolled back whenever the statement is.
  private(set) var rollbackBlock: StepPath?
  /// The loops of this file around the statement.
  private(set) var loops: [Loop.Source] = []

  /// While a check or rollback is lowered: its step, and the outputs of that step which it has read.
  private var ownReads: (step: StepPath, outputs: [OutputReference])?

  init(atStartOf body: BlockSyntax, prefix: String, user: Template?) {
    self.prefix = prefix
    self.user = user
    let kind = Chain.Kind.sequence(continues: body.onFailure == .continue)
    chain = Chain(links: [.init(node: -1, kind: kind, child: 0, isConditional: false)])
  }

  func enter(_ keyword: SourceRange, _ kind: Chain.Kind) {
    chain.links.append(.init(node: keyword.start, kind: kind, child: 0, isConditional: false))
  }

  func leave() { chain.links.removeLast() }

  /// Moves to a statement of the innermost block.
  func move(to child: Int) { chain.links[chain.links.count - 1].child = child }

  func setUser(_ user: Template?) { self.user = user }

  func setRollbackBlock(_ path: StepPath?) { rollbackBlock = path }

  /// Runs `body` inside a loop.
  func within<Result>(
    _ keyword: SourceRange, loop: Loop.Source, continues: Bool, _ body: () -> Result
  ) -> Result {
    loops.append(loop)
    defer { loops.removeLast() }
    return within(keyword, .sequence(continues: continues), body)
  }

  /// Runs `body`, which may read the outputs of `step`, and returns those that it did read.
  func readingOutputs<Result>(of step: StepPath, _ body: () -> Result) -> (
    Result, [OutputReference]
  ) {
    ownReads = (step, [])
    defer { ownReads = nil }
    let result = body()
    return (result, ownReads?.outputs ?? [])
  }

  var mayReadOwnOutputs: Bool { ownReads != nil }

  /// Returns false if this is not a read that `readingOutputs` allows.
  func noteOwnRead(of output: OutputReference) -> Bool {
    guard let (step, known) = ownReads, output.writers.contains(step) else { return false }
    if !known.contains(output) { ownReads = (step, known + [output]) }
    return true
  }

  func isInLoop(over variable: String) -> Bool {
    loops.contains {
      if case .items(let source) = $0 { source.variable == variable } else { false }
    }
  }

  /// Runs `body` inside a block.
  func within<Result>(
    _ keyword: SourceRange, _ kind: Chain.Kind, prefix inner: String? = nil, _ body: () -> Result
  ) -> Result {
    let outer = prefix
    enter(keyword, kind)
    prefix = inner ?? outer
    defer {
      leave()
      prefix = outer
    }
    return body()
  }
}
