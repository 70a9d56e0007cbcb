import RunbookPlan

/// `rolling`, `for` and list literals.
struct LoopParser: Grammar {
  let parser: Parser

  /// `rolling GROUP by SIZE, … [in parallel [up to SIZE]] { … }`
  func rolling() -> RollingSyntax? {
    let keyword = current.range
    advance()
    guard let group = nameParser.reference("the name of a group", before: "by"),
      optionParser.require("by"), let sizes = batchSizes()
    else { return blockParser.nameless(block: .rolling, "`rolling`") }
    var width: RollingSyntax.Size?
    if cursor.isWord("in") {
      width = self.width()
      if width == nil { return blockParser.nameless(block: .rolling, "`rolling`") }
    }
    let body = blockParser.block(.rolling, title: "`rolling \(group.text)`")
    return RollingSyntax(keyword: keyword, group: group, sizes: sizes, width: width, body: body)
  }

  private func width() -> RollingSyntax.Size? {
    advance()
    guard optionParser.require("parallel") else { return nil }
    guard cursor.isWord("up") else { return .percent(100) }
    advance()
    return optionParser.require("to") ? size("the number of batches at once") : nil
  }

  private func batchSizes() -> [RollingSyntax.Size]? {
    var sizes: [RollingSyntax.Size] = []
    while let size = size("the batch size") {
      sizes.append(size)
      guard current.kind == .comma else { return sizes }
      advance()
    }
    return nil
  }

  /// A number, a percentage or the name of an input.
  func size(_ what: String) -> RollingSyntax.Size? {
    guard current.kind == .percentage else {
      return literalParser.count(what).map { .hosts($0) }
    }
    defer { advance() }
    if let share = Int(cursor.text(current).dropLast()), (1...100).contains(share) {
      return .percent(share)
    }
    errors.report(
      .outOfRange, "this percentage is out of range", current.range, help: "write 1% to 100%")
    return .percent(100)
  }

  /// `for NAME in LIST { … }`
  func loop() -> ForEachSyntax? {
    let keyword = current.range
    advance()
    guard let variable = nameParser.valueName("the name of a loop variable", before: "in"),
      optionParser.require("in"), let list = source()
    else { return blockParser.nameless(block: .forEach, "`for`") }
    let body = blockParser.block(.forEach, title: "`for \(variable.text)`")
    return ForEachSyntax(keyword: keyword, variable: variable, list: list, body: body)
  }

  private func source() -> ExpressionSyntax? {
    if let literal = literalParser.literal() { return .literal(literal) }
    return nameParser.reference("a list", beforeBlock: true, help: ForEachSyntax.listHelp).map {
      .name($0)
    }
  }

  /// `["a", "b"]`, with an optional comma after the last item.
  func list() -> LiteralSyntax {
    let open = current.range
    var items: [String] = []
    advance()
    while current.kind != .rightBracket {
      guard let item = item() else { return skipList(from: open) }
      items.append(item)
      if current.kind == .rightBracket { break }
      guard current.kind == .comma else {
        errors.expected("`,` or `]`")
        return skipList(from: open)
      }
      advance()
      cursor.mark(.softBreak)
    }
    defer { advance() }
    if let problem = ListText.problem(with: items) {
      errors.report(.badList, problem, open, help: "split the work into several loops")
    }
    return LiteralSyntax(value: .list(items), range: open.through(current.range))
  }

  private func item() -> String? {
    guard current.kind == .string, let literal = literalParser.literal() else {
      errors.expected("an item or `]`", help: "put each item in double quotes")
      return nil
    }
    let item = literal.value.environmentText
    if ListText.lines(of: item) != [item] {
      errors.report(
        .badList, "an item must be one line that is not blank", literal.range,
        help: "remove the item, or split it")
    }
    return item
  }

  private func skipList(from open: SourceRange) -> LiteralSyntax {
    while ![.rightBracket, .leftBrace, .rightBrace, .end].contains(current.kind), !cursor.beginsForm
    {
      errors.lose(current)
      advance()
    }
    if current.kind == .rightBracket { advance() }
    return LiteralSyntax(value: .list([]), range: open, isDamaged: true)
  }
}
