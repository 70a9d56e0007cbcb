/// `rollback [NAME] ["title"] { STATEMENTS }`
struct RollbackBlockParser: Grammar {
  let parser: Parser

  /// Consumes nothing and returns nil if this `rollback` is a step's, in the wrong place.
  func block(in kind: BlockKind) -> PhaseSyntax? {
    guard kind.allows(.step), kind != .parallel, hasStatements else { return nil }
    let documentation = cursor.documentation(before: cursor.index)
    let keyword = current.range
    advance()
    let name = current.kind == .word ? nameParser.stepName("a name", before: "when") : nil
    var phase = PhaseSyntax(
      keyword: keyword, name: name ?? Name(text: "rollback", range: keyword),
      documentation: documentation, isRollback: true)
    if current.kind == .string { phase.title = stringParser.string() }
    phase.body = blockParser.block(.phase, title: "this `rollback`")
    return phase
  }

  private var hasStatements: Bool {
    var rest = cursor.tokens[cursor.index...].dropFirst()
    if rest.first?.kind == .word { rest = rest.dropFirst() }
    if rest.first?.kind == .string { rest = rest.dropFirst() }
    return rest.first?.kind == .leftBrace
      && rest.dropFirst().first?.form.map(BlockKind.phase.allows) == true
  }
}
