import RunbookPlan

/// Braces, and recovery from missing ones.
struct BraceParser: Grammar {
  let parser: Parser

  /// Parses `{`, `content` and `}`. Returns their range, or nil if the block is incomplete.
  func braces(
    _ kind: BlockKind, title: BlockTitle, content: () -> Void
  ) -> SourceRange? {
    if kind == .parallel || kind == .rolling || kind == .forEach || kind == .alternatives {
      _ = blockParser.skipOn(title.shown)
    }
    guard openBrace(title) else { return nil }
    // If `{` is missing, diagnostics point to the token before it.
    let hasBrace = current.kind == .leftBrace
    let open = hasBrace ? current : cursor.tokens[max(0, cursor.index - 1)]
    if hasBrace {
      cursor.mark(.blockOpen)
      advance()
    }
    // A one-line `write` with neither brace: don't consume the `}` of the enclosing block.
    let lacksBoth = kind == .write && !hasBrace && !current.isFirstOnLine && !lacksBraceOnLine
    blocks.push(OpenBlock(brace: open.range, title: title))
    defer { blocks.pop() }
    guard blocks.open.count <= Limits.nestingDepth else {
      errors.report(
        .tooDeep, "blocks are nested more than \(Limits.nestingDepth) deep", open.range,
        help: "move the inner blocks into a part")
      skipBlock()
      return nil
    }
    content()
    return lacksBoth ? nil : closeBrace(open: open)
  }

  /// Whether a block begins here. A missing `{` is reported and then assumed.
  private func openBrace(_ title: BlockTitle) -> Bool {
    if current.kind == .leftBrace { return true }
    if cursor.currentForm == nil, current.kind != .end, !current.isFirstOnLine {
      errors.expected("`{`", help: cursor.isBareTitle ? Self.titleHelp : nil)
      while current.kind != .leftBrace, current.kind != .end, current.kind != .rightBrace,
        !current.isFirstOnLine
      {
        errors.lose(current)
        advance()
      }
      if current.kind == .leftBrace { return true }
    } else {
      errors.expected("`{`", help: "enclose the body of \(title.shown) in `{` and `}`")
    }
    return cursor.currentForm != nil
  }

  static let titleHelp = "put the title in double quotes"

  private func closeBrace(open: Token) -> SourceRange? {
    guard current.kind == .rightBrace else {
      guard current.kind == .end else { return open.range }
      // If both braces are missing, report only the opening one.
      if open.kind != .leftBrace { errors.suppressEndOfFile() }
      errors.reportEnd(expecting: "`}`")
      return nil
    }
    if current.isFirstOnLine,
      cursor.indentation(at: current.start) < cursor.indentation(at: open.start)
    {
      blocks.suspectInnermost()
    }
    cursor.mark(.blockClose)
    let close = current.range
    advance()
    return open.range.through(close)
  }

  /// Whether the rest of this line closes more braces than the whole line opens.
  var lacksBraceOnLine: Bool {
    guard !current.isFirstOnLine else { return false }
    let line = file.line(at: current.start)
    var depth = blocks.open.reduce(0) { $0 + (file.line(at: $1.brace.start) == line ? 1 : 0) }
    var place = cursor.index
    // Bound the search: no hand-written line has more tokens.
    while place < min(cursor.tokens.count, cursor.index + 200), !cursor.tokens[place].isFirstOnLine
    {
      if cursor.tokens[place].kind == .leftBrace { depth += 1 }
      if cursor.tokens[place].kind == .rightBrace { depth -= 1 }
      place += 1
    }
    return depth < 0
  }

  /// Skips a block without parsing it, and without recursion.
  func skipBlock() {
    var depth = 0
    while current.kind != .end {
      if current.kind == .leftBrace { depth += 1 }
      if current.kind == .rightBrace {
        if depth == 0 { return advance() }
        depth -= 1
      }
      errors.lose(current)
      advance()
    }
    errors.suppressEndOfFile()
  }

  /// Reports the open block as unclosed if the current line is not indented deeper than its opening line.
  func isUnclosed() -> Bool {
    guard let open = blocks.open.last, current.isFirstOnLine else { return false }
    guard cursor.indentation(at: current.start) <= cursor.indentation(at: open.brace.start) else {
      return false
    }
    if errors.hasReportedEnd { return true }
    let note = Diagnostic.Note(
      text: "the next statement begins here", place: Place(file, current.range))
    errors.report(
      .unclosedBlock, "the block of \(open.shown) is never closed", open.brace,
      help: "close it with `}`", notes: [note])
    return true
  }
}
