import RunbookPlan

/// One area of the grammar. It has no state of its own: it reads through the cursor, reports to
/// `errors`, and calls other areas for nested syntax.
///
/// A method starts at the first token of its syntax and stops after the last. Unless it says
/// otherwise, it reports an error before it returns nil, and its caller skips the rest of the form.
protocol Grammar {
  var parser: Parser { get }
}

extension Grammar {
  var cursor: TokenCursor { parser.cursor }
  var errors: SyntaxErrors { parser.errors }
  var blocks: BlockStack { parser.blocks }

  var file: SourceFile { cursor.file }
  var current: Token { cursor.current }
  var next: Token { cursor.next }

  func advance() { cursor.advance() }

  var nameParser: NameParser { NameParser(parser: parser) }
  var stringParser: StringParser { StringParser(parser: parser) }
  var literalParser: LiteralParser { LiteralParser(parser: parser) }
  var codeParser: CodeParser { CodeParser(parser: parser) }
  var expressionParser: ExpressionParser { ExpressionParser(parser: parser) }
  var declarationParser: DeclarationParser { DeclarationParser(parser: parser) }
  var loopParser: LoopParser { LoopParser(parser: parser) }
  var useParser: UseParser { UseParser(parser: parser) }
  var braceParser: BraceParser { BraceParser(parser: parser) }
  var blockParser: BlockParser { BlockParser(parser: parser) }
  var stepParser: StepParser { StepParser(parser: parser) }
  var checkParser: CheckParser { CheckParser(parser: parser) }
  var optionParser: OptionParser { OptionParser(parser: parser) }
  var formParser: FormParser { FormParser(parser: parser) }
  var actionParser: ActionParser { ActionParser(parser: parser) }
}
