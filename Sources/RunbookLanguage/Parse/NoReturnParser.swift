import RunbookPlan

/// `point of no return "why" [overridden by "PATH"]`
struct NoReturnParser: Grammar {
  let parser: Parser

  /// - Parameter keyword: the word `point`, which has been consumed.
  func point(_ keyword: SourceRange) -> RollbackSyntax? {
    guard ["of", "no", "return"].allSatisfy(optionParser.require) else { return nil }
    let words = keyword.through(cursor.tokens[cursor.index - 1].range)
    guard let reason = stringParser.requiredString("a reason") else { return nil }
    var file: StringSyntax?
    var options = FormOptions("overridden")
    while optionParser.option(&options) != nil {
      guard optionParser.require("by"),
        let path = stringParser.requiredString("the path of a file")
      else { return nil }
      file = path
    }
    return .noReturn(reason, overrideFile: file, keyword: words)
  }
}
