import RunbookPlan

/// Code, wherever a form takes it.
struct CodeParser: Grammar {
  let parser: Parser

  func requiredCode(_ what: String) -> CodeSyntax? {
    guard cursor.beginsCode() else {
      if cursor.isWord("from"), cursor.beginsCode(ahead: 1) {
        errors.expected(what, help: "remove `from`")
        advance()
        return code()
      }
      errors.expected(what, help: "put code in backticks")
      guard stringParser.stepsOverLiteral() else { return nil }
      return CodeSyntax(text: "", range: cursor.tokens[cursor.index - 1].range, isDamaged: true)
    }
    return code()
  }

  /// The code that begins at the current token.
  func code() -> CodeSyntax {
    let token = current
    advance()
    if token.kind == .word {
      let path = stringParser.string()
      return CodeSyntax(text: "", range: token.range.through(path.range), path: path)
    }
    if token.isDamaged { errors.lose(token) }
    return CodeSyntax(
      text: token.isDamaged ? "" : CodeText.text(file, token), range: token.range,
      isDamaged: token.isDamaged)
  }
}
