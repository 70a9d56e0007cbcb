import RunbookCore

/// The statement of a file that is being lowered, and what it inherits from the blocks around it.
final class StatementPosition {
  private(set) var chain: Chain
  /// The uses and phases around the statement, as the start of its path.
  private(set) var prefix: String
  /// The `as "USER"` of the innermost block that has one. It applies to the block's steps on hosts.
  private(set) var user: Template?
  /// The loops of this file around the statement.
  private(set) var loops: [Loop.Source] = []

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

  /// Runs `body` inside a loop.
  func within<Result>(
    _ keyword: SourceRange, loop: Loop.Source, continues: Bool, _ body: () -> Result
  ) -> Result {
    loops.append(loop)
    defer { loops.removeLast() }
    return within(keyword, .sequence(continues: continues), body)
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
