import RunbookPlan

/// Literals, types, defaults, counts and durations.
struct LiteralParser: Grammar {
  let parser: Parser

  /// Parses a literal of any type. Returns nil, without an error, if there is none.
  func literal() -> LiteralSyntax? {
    let token = current
    switch token.kind {
    case .string:
      let string = stringParser.string()
      guard let text = string.literal else {
        errors.lose(token)
        errors.report(
          .literalNeeded, "variables are not allowed in this string",
          string.nameRange ?? string.range,
          help: "remove the variable, or write `$$` for a dollar sign")
        return LiteralSyntax(value: .string("?"), range: string.range, isDamaged: true)
      }
      return LiteralSyntax(
        value: .string(text), range: string.range, isDamaged: cursor.isDoubtful(token))
    case .leftBracket: return loopParser.list()
    case .integer:
      advance()
      return LiteralSyntax(
        value: .int(integer(token)), range: token.range, isDamaged: token.isDamaged)
    case .duration:
      advance()
      return LiteralSyntax(
        value: .duration(duration(token)), range: token.range, isDamaged: token.isDamaged)
    case .word where cursor.isWord("true") || cursor.isWord("false"):
      defer { advance() }
      return LiteralSyntax(value: .bool(cursor.isWord("true")), range: token.range)
    case .word, .code, .fence, .leftBrace, .rightBrace, .leftParenthesis, .rightParenthesis,
      .rightBracket, .percentage,
      .comma, .colon, .assign, .equal, .unequal, .less, .lessOrEqual, .greater, .greaterOrEqual,
      .end:
      return nil
    }
  }

  /// Whether `literal()` would accept the current token.
  private var beginsLiteral: Bool {
    [.string, .integer, .duration].contains(current.kind) || cursor.isWord("true")
      || cursor.isWord("false")
  }

  private func integer(_ token: Token) -> Int {
    if token.isDamaged { return 1 }
    if let number = Int(cursor.text(token)), number.magnitude <= Limits.integer { return number }
    errors.report(.badNumber, "this number is too large", token.range, help: "write a smaller one")
    return 1
  }

  private func duration(_ token: Token) -> Int {
    if token.isDamaged { return 1000 }
    switch Amounts.duration(cursor.text(token)) {
    case .milliseconds(let count):
      if count >= 0 { return count }
      errors.report(
        .badNumber, "a duration can't be negative", token.range,
        help: "remove the `-`")
    case .badUnit(let unit):
      errors.report(
        .durationUnit, "unknown time unit `\(unit)`", token.range,
        help: "units are `ms`, `s`, `m` and `h`: `500ms`, `30s`, `5m`, `2h`")
    case .tooLarge:
      errors.report(
        .badNumber, "this duration is too long", token.range, help: "write a shorter one")
    }
    return 1000
  }

  /// Parses an integer, or reports that `what` was expected and returns nil.
  func requiredInteger(_ what: String) -> LiteralSyntax? {
    if current.kind == .integer { return literal() }
    errors.expected(what, help: current.kind == .string ? "write it without quotes" : nil)
    _ = stringParser.stepsOverLiteral()
    return nil
  }

  /// A number of something, or the name of an input.
  func count(_ what: String) -> AmountSyntax? {
    if current.kind == .integer, let literal = literal() { return .literal(literal) }
    if current.kind == .duration {
      errors.report(
        .unexpectedToken, "expected \(what), found \(cursor.shown(current))", current.range,
        help: "write it without a unit")
      advance()
      return .literal(LiteralSyntax(value: .int(1), range: cursor.tokens[cursor.index - 1].range))
    }
    return amountName(what, else: .int(1))
  }

  /// A duration, or the name of an input.
  func time(_ what: String) -> AmountSyntax? {
    if current.kind == .duration, let literal = literal() { return .literal(literal) }
    if current.kind == .integer {
      let token = current
      advance()
      if !token.isDamaged {
        errors.report(
          .durationUnit, "a duration needs a unit", token.range,
          help: "write `\(cursor.text(token))s`, or use `ms`, `m` or `h`")
      }
      return .literal(LiteralSyntax(value: .duration(1000), range: token.range))
    }
    return amountName(what, else: .duration(1000))
  }

  /// - Parameter value: the placeholder to use for a literal of the wrong kind.
  private func amountName(_ what: String, else value: Value) -> AmountSyntax? {
    guard cursor.isName(), !cursor.beginsOption else {
      errors.expected(what, help: current.kind == .string ? "write it without quotes" : nil)
      guard stringParser.stepsOverLiteral() else { return nil }
      return .literal(LiteralSyntax(value: value, range: cursor.tokens[cursor.index - 1].range))
    }
    let name = Name(text: cursor.text(current), range: current.range)
    advance()
    return .name(name)
  }

  /// `string`, `int`, `bool`, `duration` or `list`.
  func type(alsoAllowed: [String] = []) -> ValueType? {
    guard current.kind == .word else {
      errors.expected("a type: string, int, bool, duration or list")
      return nil
    }
    let word = cursor.text(current)
    let range = current.range
    advance()
    if let type = ValueType(rawValue: word) { return type }
    let names = ["string", "int", "bool", "duration", "list"] + alsoAllowed
    let nearest = Suggestion.nearest(to: word, among: names)
    errors.report(
      .unexpectedToken, "unknown type `\(word)`", range,
      help: nearest.map { "did you mean `\($0)`?" }
        ?? "types are \(names.map { "`\($0)`" }.joined(separator: ", "))")
    return nearest.flatMap(ValueType.init(rawValue:))
  }

  /// `[: TYPE] [= DEFAULT]`. `isUntyped` means that an error left the type unknown.
  func typeAndDefault(
    _ name: Name
  ) -> (type: ValueType?, value: LiteralSyntax?, isUntyped: Bool) {
    var type: ValueType?
    var isUntyped = false
    let lacksColon =
      current.kind == .word && !current.isFirstOnLine
      && ValueType(rawValue: cursor.text(current)) != nil
    if lacksColon { errors.expected("`:`", help: "write `: \(cursor.text(current))`") }
    if current.kind == .colon || lacksColon {
      if !lacksColon { advance() }
      type = self.type()
      isUntyped = type == nil
    }
    let isBare = !current.isFirstOnLine && (beginsLiteral || current.kind == .equal)
    guard current.kind == .assign || isBare else { return (type, nil, isUntyped) }
    if isBare {
      let isEqual = current.kind == .equal
      errors.report(
        .unexpectedToken, "expected `=` before the default", current.range,
        help: isEqual ? "write `=`" : "write `= \(cursor.text(current))`")
      if isEqual { advance() }
    } else {
      advance()
    }
    if let value = literal() { return (type, value, isUntyped || value.isDamaged) }
    let isName = cursor.isName() && !cursor.isWord("from")
    let near =
      isName ? Suggestion.nearest(to: cursor.text(current).lowercased(), among: Self.truths) : nil
    let same = isName ? Self.truths.first { $0 == cursor.text(current).lowercased() } : nil
    errors.expected(
      "a default",
      help: (same ?? near).map { "did you mean `\($0)`?" }
        ?? (isName
          ? type == .bool
            ? "a bool is `true` or `false`"
            : "a default must be a literal; put text in double quotes"
          : nil))
    if isName || current.kind == .code || current.kind == .fence {
      errors.lose(current)
      advance()
    }
    return (type, nil, type == nil)
  }

  private static let truths = ["true", "false"]
}
