import RunbookPlan

/// Turns the tokens of a file into a syntax tree. It reports mistakes and keeps parsing.
///
/// The state of a parse has three owners: the cursor, the stack of open blocks and the errors. The
/// rules are in the types that conform to `Grammar`.
final class Parser {
  let cursor: TokenCursor
  let blocks: BlockStack = BlockStack()
  let errors: SyntaxErrors

  /// Parses a whole file. The tree is nil if not even the file's header can be parsed.
  static func parse(_ file: SourceFile, isSite: Bool) -> (tree: FileSyntax?, parser: Parser) {
    let grammar = FileParser(parser: Parser(file))
    return (isSite ? grammar.site() : grammar.definition(), grammar.parser)
  }

  static func parseTests(_ file: SourceFile) -> (tree: TestFileSyntax, parser: Parser) {
    let parser = Parser(file)
    return (TestParser(parser: parser).tests(), parser)
  }

  /// Whether text without a file name is a site file: it begins with an unindented declaration.
  static func isSite(_ text: SourceFile) -> Bool {
    let first = Parser(text).cursor.current
    return first.form.map(BlockKind.site.allows) ?? false
      && text.range(ofLine: text.line(at: first.start)).start == first.start
  }

  private init(_ file: SourceFile) {
    let lexer = Lexer.lex(file)
    cursor = TokenCursor(file, lexer)
    errors = SyntaxErrors(lexer, cursor, blocks)
  }

  var diagnostics: [Diagnostic] { errors.diagnostics }
}
