import RunbookPlan

/// Checks: the argument of `require`, `unless` and `check`.
struct CheckParser: Grammar {
  let parser: Parser

  /// `[not] SUBJECT [for D] [within D] [every D] [lasting] [else "what to do"]`; options that the form
  /// does not take are reported and left out.
  func check(_ takes: CheckOptions, of form: Keyword) -> CheckSyntax? {
    let start = current.range
    let first = cursor.index
    let isNegated = isNegation
    if isNegated { advance() }
    guard let subject = subject() else { return nil }
    let range = SourceRange(
      start.start, max(start.end, cursor.tokens[max(0, cursor.index - 1)].end))
    var words = ""
    if case .code = subject {} else { words = self.words(cursor.tokens[first..<cursor.index]) }
    var length: AmountSyntax?
    var within: AmountSyntax?
    var every: AmountSyntax?
    var isLasting = false
    var remedy: StringSyntax?
    var isVerdict = false
    var options = FormOptions.ofCheck
    options.refused = takes.symmetricDifference(.all).rawValue
    while let option = optionParser.option(&options) {
      // If `for` or `within` was already refused, `every` is part of the same mistake.
      let isTold = option.name == "every" && (length ?? within) != nil
      if options.refuses(option.name), !isTold {
        errors.report(
          .misplacedForm, "\(form.shown) does not accept `\(option.name)`", option.range,
          help: optionHelp(option.name, form))
      }
      switch option.name {
      case "for": length = literalParser.time("a duration")
      case "within": within = literalParser.time("a duration")
      case "every":
        every = literalParser.time("a duration")
        if !options.has("for"), !options.has("within"), takes.contains(.every) {
          errors.report(
            .formOrder, "`every` needs `within` or `for`", option.range,
            help: "write `within 30s every 2s`")
        }
      case "lasting": isLasting = true
      case _ where cursor.isWord("result"):
        isVerdict = true
        advance()
        if current.kind == .string { remedy = stringParser.string() }
      case _: remedy = stringParser.requiredString("the advice for the operator")
      }
    }
    return CheckSyntax(
      subject: subject, isNegated: isNegated, length: length, within: within, every: every,
      isLasting: isLasting, remedy: remedy, isVerdict: isVerdict, range: range, words: words)
  }

  /// The options that a form allows after its check. The bits follow the order of `FormOptions.ofCheck`.
  struct CheckOptions: OptionSet {
    let rawValue: Int
    static let length = CheckOptions(rawValue: 1)
    static let within = CheckOptions(rawValue: 2)
    static let every = CheckOptions(rawValue: 4)
    static let lasting = CheckOptions(rawValue: 8)
    static let remedy = CheckOptions(rawValue: 16)
    static let all: CheckOptions = [.length, .within, .every, .lasting, .remedy]
  }

  private func words(_ slice: ArraySlice<Token>) -> String {
    var text = ""
    var isTight = true
    for token in slice {
      if !isTight, ![.rightParenthesis, .rightBracket, .comma].contains(token.kind) { text += " " }
      text += cursor.text(token)
      isTight = token.kind == .leftParenthesis || token.kind == .leftBracket
    }
    return text
  }

  private func optionHelp(_ option: String, _ form: Keyword) -> String {
    if option == "else" { return "it applies only to `require` and `check`" }
    if option == "lasting" { return "`resume` repeats only a step's `check`" }
    return "to wait for something, add an earlier step with `check … \(option) …`"
  }

  /// Whether the current token is a `not` that negates the check, and is not part of an expression.
  private var isNegation: Bool {
    guard cursor.isWord("not") else { return false }
    let after = cursor.tokens[min(cursor.index + 2, cursor.tokens.count - 1)]
    return isQuestion(next, after: after) || isMisspelt(next, after)
      || cursor.isOption(at: cursor.index + 1)
  }

  private func subject() -> CheckSyntax.Subject? {
    if cursor.beginsOption {
      errors.expected("a check", help: CheckWord.help)
      return .damaged
    }
    if cursor.beginsCode() { return .code(codeParser.code(), says: says()) }
    if isMisspelt(current, next) { return misspelt() }
    if next.kind == .string, let word = checkWord(current) {
      advance()
      switch word {
      case .tcp: return .tcp(stringParser.string())
      case .http: return http(stringParser.string())
      }
    }
    switch current.kind {
    case .word
    where cursor.isWord("tcp") && next.kind == .word && !next.isFirstOnLine
      && cursor.tokens[min(cursor.index + 2, cursor.tokens.count - 1)].kind == .colon:
      advance()
      errors.expected("an address such as \"db-1:5432\"", help: "put text in double quotes")
      while !current.isFirstOnLine, current.form == nil,
        [.word, .colon, .integer].contains(current.kind)
      {
        errors.lose(current)
        advance()
      }
      return .damaged
    case .word
    where cursor.isWord("http") && (cursor.isWord("is", next) || cursor.isWord("says", next)):
      advance()
      errors.expected("a URL such as \"http://db-1:8008/\"")
      _ = http(StringSyntax(pieces: [], range: current.range))
      return .damaged
    case .string where expressionParser.comparisonOperator(next) != nil:
      return .expression(expressionParser.expression())
    case .string:
      let token = current
      let text = file.text(token.range)
      let address = stringParser.string()
      if token.isDamaged { return .damaged }
      errors.report(
        .unexpectedToken, "expected a check, found a string", token.range,
        help: text.contains("://")
          ? "write `http \(text)`" : "put code in backticks: `` `command` ``")
      _ = http(address)
      return .damaged
    case .word, .code, .fence, .integer, .duration, .leftBrace, .rightBrace, .leftParenthesis,
      .rightParenthesis, .leftBracket, .rightBracket, .percentage,
      .comma, .colon, .assign, .equal, .unequal, .less, .lessOrEqual, .greater, .greaterOrEqual,
      .end:
      guard
        cursor.isName() || current.kind == .leftParenthesis
          || current.kind == .integer || current.kind == .duration
      else {
        errors.expected("a check", help: CheckWord.help)
        return nil
      }
      return .expression(expressionParser.expression())
    }
  }

  /// Whether an unknown word precedes code or a string. Only `not`, `tcp` and `http` may.
  private func isMisspelt(_ token: Token, _ following: Token) -> Bool {
    guard token.kind == .word, !following.isFirstOnLine,
      [.code, .fence, .string].contains(following.kind)
    else { return false }
    return !cursor.isWord("not", token) && !isQuestion(token, after: following)
      && !(token.isFirstOnLine && token.form != nil)
  }

  private func misspelt() -> CheckSyntax.Subject? {
    let isCode = next.kind != .string
    let near = Suggestion.nearest(
      to: cursor.text(current), among: isCode ? ["not"] : CheckWord.allCases.map(\.rawValue))
    errors.expected(
      "a check",
      help: near.map { "did you mean `\($0)`?" }
        ?? CheckWord.help)
    errors.lose(current)
    advance()
    if isCode {
      _ = codeParser.code()
      _ = says()
    } else {
      _ = http(stringParser.string())
    }
    return .damaged
  }

  func checkWord(_ token: Token) -> CheckWord? {
    token.kind == .word ? CheckWord(rawValue: cursor.text(token)) : nil
  }

  /// Whether a code, `tcp` or `http` check begins at `token`.
  private func isQuestion(_ token: Token, after following: Token) -> Bool {
    switch token.kind {
    case .code, .fence: true
    case .word:
      following.kind == .string && (checkWord(token) != nil || cursor.isWord("file", token))
    case .string, .integer, .duration, .leftBrace, .rightBrace, .leftParenthesis,
      .rightParenthesis, .leftBracket, .rightBracket, .percentage, .comma, .colon, .assign, .equal,
      .unequal, .less, .lessOrEqual, .greater,
      .greaterOrEqual, .end:
      false
    }
  }

  /// `http "url" [is 200] [says "…"]`
  private func http(_ url: StringSyntax) -> CheckSyntax.Subject {
    var status: LiteralSyntax?
    var words: StringSyntax?
    var options = FormOptions.ofHTTP
    while let option = optionParser.option(&options) {
      if option.name == "says" {
        words = stringParser.requiredString("the text to match")
      } else {
        status = literalParser.requiredInteger("a status code such as 200")
      }
    }
    return .http(url, status: status, says: words)
  }

  private func says() -> StringSyntax? {
    guard current.kind == .word, current.form == nil else { return nil }
    var words: StringSyntax?
    var options = FormOptions.ofSays
    while !isAnyOption, optionParser.option(&options) != nil {
      words = stringParser.requiredString("the text to match")
    }
    return words
  }

  /// Whether the current word is an option of the check, which must not be taken for a misspelt `says`.
  private var isAnyOption: Bool {
    cursor.isWord("for") || cursor.isWord("within") || cursor.isWord("every")
      || cursor.isWord("lasting") || cursor.isWord("else")
  }
}
