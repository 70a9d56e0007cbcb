import RunbookPlan

/// `use` and its arguments.
struct UseParser: Grammar {
  let parser: Parser

  /// `use PART [(a: value, b)] [as NAME] [when EXPR]`
  func use() -> UseSyntax? {
    let documentation = cursor.documentation(before: cursor.index)
    let keyword = current.range
    advance()
    guard let part = nameParser.reference("the name of a part", before: "as", "when") else {
      return nil
    }
    var use = UseSyntax(keyword: keyword, part: part, documentation: documentation)
    let lacksParenthesis =
      current.kind == .word && next.kind == .colon && !current.isFirstOnLine
    if lacksParenthesis { errors.expected("`(`") }
    if current.kind == .leftParenthesis || lacksParenthesis { arguments(of: &use) }
    if lacksParenthesis { use.isDamaged = true }
    var options = FormOptions("as", "when")
    repeat {
      while let option = optionParser.option(&options) {
        switch option.name {
        case "as": use.alias = nameParser.stepName("the name of this use", before: "when")
        case _: use.when = expressionParser.expression()
        }
      }
    } while blockParser.skipOn(
      "`use`", help: "write it on the steps of the part, which takes groups as `(g: hosts)`")
    blockParser.skipAfter("`use`")
    return use
  }

  private func arguments(of use: inout UseSyntax) {
    let open = current
    if current.kind == .leftParenthesis {
      cursor.mark(.call)
      advance()
    }
    while current.kind != .rightParenthesis {
      if errors.isUnclosedList(open) {
        use.isDamaged = true
        return
      }
      guard let argument = argument() else {
        use.isDamaged = true
        return errors.loseList()
      }
      use.arguments.append(argument)
      if current.kind == .comma {
        advance()
        cursor.mark(.softBreak)
      } else if current.kind != .rightParenthesis {
        use.isDamaged = true
        if errors.isUnclosedList(open) { return }
        errors.expected("`,` or `)`")
        return errors.loseList()
      }
    }
    advance()
  }

  /// `a: value`, or `b` for `b: b`.
  private func argument() -> UseSyntax.Argument? {
    guard let name = nameParser.reference("an argument", help: "write `parameter: value`") else {
      return nil
    }
    guard current.kind == .colon else {
      if current.kind == .comma || current.kind == .rightParenthesis || cursor.leavesList {
        return .init(name: name, value: .name(name))
      }
      errors.lose(cursor.tokens[cursor.index - 1])
      errors.expected("`:`, `,` or `)`")
      return nil
    }
    advance()
    if current.kind == .string, !cursor.isDoubtful(current) {
      let string = stringParser.string()
      let literal = string.literal.map { LiteralSyntax(value: .string($0), range: string.range) }
      return .init(name: name, value: literal.map { .literal($0) } ?? .template(string))
    }
    if let literal = literalParser.literal() { return .init(name: name, value: .literal(literal)) }
    return nameParser.reference("a value").map { .init(name: name, value: .name($0)) }
  }
}
