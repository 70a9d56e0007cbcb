import RunbookPlan

/// Expressions, from lowest to highest precedence: `or`, `and`, `not`, comparisons, operands.
struct ExpressionParser: Grammar {
  let parser: Parser

  /// Parses an expression. If there is none, reports that and returns `damaged`.
  func expression() -> ExpressionSyntax {
    var size = 0
    let start = current.range
    let expression = disjunction(&size)
    guard size <= Limits.expressionOperators else {
      errors.report(
        .tooDeep, "this expression has more than \(Limits.expressionOperators) operators", start,
        help: "split it into several groups, or move the logic into a step's code")
      return .damaged(start)
    }
    return expression
  }

  private func disjunction(_ size: inout Int) -> ExpressionSyntax {
    var left = conjunction(&size)
    while cursor.isWord("or") || lacksConnective {
      if !cursor.isWord("or") {
        reportConnective(&size)
        left = .damaged(left.range)
      } else {
        let operation = operatorToken(&size)
        left = join(.or, left, conjunction(&size), operation, size)
      }
    }
    return left
  }

  private func conjunction(_ size: inout Int) -> ExpressionSyntax {
    var left = negation(&size)
    while cursor.isWord("and") {
      let operation = operatorToken(&size)
      left = join(.and, left, negation(&size), operation, size)
    }
    return left
  }

  /// Builds a binary node. Over the size limit it drops the right side, so that the tree stays shallow.
  private func join(
    _ operation: ExpressionSyntax.Operator, _ left: ExpressionSyntax, _ right: ExpressionSyntax,
    _ range: SourceRange, _ size: Int
  ) -> ExpressionSyntax {
    size > Limits.expressionOperators ? left : .binary(operation, left, right, at: range)
  }

  private func operatorToken(_ size: inout Int) -> SourceRange {
    let range = current.range
    cursor.mark(.softBreak)
    size += 1
    advance()
    return range
  }

  /// Whether the expression continues with a missing or misspelt `and` or `or`.
  private var lacksConnective: Bool {
    guard !current.isFirstOnLine else { return false }
    switch current.kind {
    // A string before a block is a misplaced title.
    case .string: return next.kind != .leftBrace
    case .integer, .duration, .leftParenthesis: return true
    case .word:
      if cursor.isWord("not") || cursor.isWord("true") || cursor.isWord("false") { return true }
      return isMisspeltConnective
    case .code, .fence, .leftBrace, .rightBrace, .rightParenthesis, .leftBracket, .rightBracket,
      .percentage, .comma, .colon, .assign,
      .equal, .unequal, .less, .lessOrEqual, .greater, .greaterOrEqual, .end:
      return false
    }
  }

  /// Whether the current word is a misspelt `and` or `or`, and not an option or form after the expression.
  private var isMisspeltConnective: Bool {
    let word = cursor.text(current)
    guard cursor.currentForm == nil, !cursor.beginsOption, !cursor.isWord("after"),
      next.kind != .leftBrace
    else {
      return false
    }
    return Suggestion.nearest(to: word, among: ["and", "or"]) != nil
      && [.word, .string, .integer, .duration, .leftParenthesis].contains(next.kind)
  }

  /// Reports a missing `and` or `or`, then skips the next condition without further errors.
  private func reportConnective(_ size: inout Int) {
    let isMisspelt = isMisspeltConnective
    let near =
      isMisspelt ? Suggestion.nearest(to: cursor.text(current), among: ["and", "or"]) : nil
    errors.expected(
      isMisspelt || cursor.isWord("not") || cursor.isWord("true") || cursor.isWord("false")
        ? "`and` or `or`" : "an operator",
      help: near.map { "did you mean `\($0)`?" } ?? "write `and` or `or` between two conditions")
    size += 1
    if isMisspelt {
      errors.lose(current)
      advance()
    }
    errors.suppressing {
      _ = size > Limits.expressionOperators ? skipOperand() : conjunction(&size)
    }
  }

  private func negation(_ size: inout Int) -> ExpressionSyntax {
    if isMisspeltNot {
      errors.expected("a value", help: "did you mean `not`?")
      errors.lose(current)
      advance()
      return .damaged(negation(&size).range)
    }
    guard cursor.isWord("not") else { return comparison(&size) }
    let range = current.range
    size += 1
    guard size <= Limits.expressionOperators else { return skipOperand() }
    advance()
    let operand = negation(&size)
    return .not(operand, range.through(operand.range))
  }

  /// Whether the current word is a misspelt `not` before an operand.
  private var isMisspeltNot: Bool {
    guard current.kind == .word, !next.isFirstOnLine, !cursor.isWord("in", next),
      !cursor.isWord("not", next),
      next.kind == .leftParenthesis || next.kind == .word && !cursor.isOption(at: cursor.index + 1),
      !cursor.isWord("and", next), !cursor.isWord("or", next), cursor.isName()
    else { return false }
    return cursor.text(current) != "not"
      && Suggestion.nearest(to: cursor.text(current), among: ["not"]) != nil
      && next.form == nil
  }

  private func comparison(_ size: inout Int) -> ExpressionSyntax {
    var left = operand(&size)
    var isChained = false
    if cursor.isWord("not"), cursor.isWord("in", next) {
      errors.report(
        .unexpectedToken, "`not in` is not an operator", current.range.through(next.range),
        help: "write `not` before it: `not a in \"…\"`")
      advance()
    } else if lacksComparison {
      errors.expected(
        "a comparison", help: "write `==`, `!=`, `<`, `<=`, `>`, `>=` or `in` before it")
      size += 1
      var range = left.range.through(operand(&size).range)
      // Skip the comparisons that follow: they are part of the same mistake.
      while size <= Limits.expressionOperators, comparisonOperator(current) != nil {
        size += 1
        advance()
        range = range.through(operand(&size).range)
      }
      return .damaged(range)
    }
    while let operation = comparisonOperator(current) {
      let range = current.range
      if isChained {
        errors.report(
          .chainedComparison, "comparisons can't be chained", range,
          help: "write `a < b and b < c`")
      }
      if current.kind == .assign {
        errors.report(
          .unexpectedToken, "`=` is not a comparison", range, help: "write `==` to compare")
      }
      size += 1
      advance()
      let right = operand(&size)
      left =
        isChained || size > Limits.expressionOperators
        ? left : .binary(operation, left, right, at: range)
      isChained = true
    }
    return left
  }

  /// Whether a second operand follows without a comparison operator.
  private var lacksComparison: Bool {
    guard !current.isFirstOnLine else { return false }
    if [.string, .integer, .duration].contains(current.kind) { return true }
    return current.kind == .word && isAfterArithmetic
  }

  /// Whether an arithmetic operator precedes the current token. The lexer has already reported it.
  private var isAfterArithmetic: Bool {
    guard current.isDamaged, cursor.index > 0 else { return false }
    return cursor.bytes[cursor.tokens[cursor.index - 1].end..<current.start].contains {
      "+-*%".utf8.contains($0)
    }
  }

  func comparisonOperator(_ token: Token) -> ExpressionSyntax.Operator? {
    switch token.kind {
    case .equal, .assign: .equal
    case .unequal: .unequal
    case .less: .less
    case .lessOrEqual: .lessOrEqual
    case .greater: .greater
    case .greaterOrEqual: .greaterOrEqual
    case .word: cursor.isWord("in", token) ? .isWordOf : nil
    case .string, .code, .fence, .integer, .duration, .leftBrace, .rightBrace, .leftParenthesis,
      .rightParenthesis, .leftBracket, .rightBracket, .percentage, .comma, .colon, .end:
      nil
    }
  }

  private func operand(_ size: inout Int) -> ExpressionSyntax {
    if let literal = literalParser.literal() { return .literal(literal) }
    if current.kind == .leftParenthesis { return parentheses(&size) }
    let words: [StaticString] = ["and", "or", "in", "not"]
    if cursor.isName(beforeBlock: true), !words.contains(where: { cursor.isWord($0) }) {
      let name = Name(text: cursor.text(current), range: current.range)
      advance()
      return .name(name)
    }
    let range = current.range
    errors.expected("a value", help: "a value is a name, a literal or an expression in parentheses")
    return .damaged(range)
  }

  private func parentheses(_ size: inout Int) -> ExpressionSyntax {
    let open = current.range
    size += 1
    guard size <= Limits.expressionOperators else { return skipOperand() }
    advance()
    let reported = errors.diagnostics.count
    let inner = disjunction(&size)
    guard current.kind == .rightParenthesis else {
      if size <= Limits.expressionOperators, errors.diagnostics.count == reported {
        errors.report(
          .unclosedBlock, "this parenthesis is never closed", open, help: "close it with `)`")
      }
      return inner
    }
    let range = open.through(current.range)
    advance()
    return .parentheses(inner, range)
  }

  /// Steps over the rest of an expression that is too deep.
  private func skipOperand() -> ExpressionSyntax {
    let range = current.range
    var depth = 0
    while current.kind != .end, current.kind != .leftBrace, current.kind != .rightBrace,
      !cursor.beginsForm
    {
      if current.kind == .leftParenthesis { depth += 1 }
      if current.kind == .rightParenthesis {
        if depth == 0 { break }
        depth -= 1
      }
      errors.lose(current)
      advance()
    }
    return .damaged(range)
  }
}
