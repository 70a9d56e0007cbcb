/// Code, wherever a form takes it.
struct CodeParser: Grammar {
  let parser: Parser

  func requiredCode(_ what: String) -> CodeSyntax? {
    guard current.kind == .code || current.kind == .fence else {
      errors.expected(what, help: "code stands between backticks")
      guard stringParser.stepsOverLiteral() else { return nil }
      return CodeSyntax(text: "", range: cursor.tokens[cursor.index - 1].range, isDamaged: true)
    }
    return code()
  }

  /// The current token, which is code.
  func code() -> CodeSyntax {
    let token = current
    advance()
    if token.isDamaged { errors.lose(token) }
    return CodeSyntax(
      text: token.isDamaged ? "" : CodeText.text(file, token), range: token.range,
      isDamaged: token.isDamaged)
  }
}
