import RunbookPlan

/// Reports each syntax error once, and skips the text that can't be parsed.
///
/// It remembers the skipped words, so that later passes can suppress follow-up errors.
final class SyntaxErrors {
  private let cursor: TokenCursor
  private let blocks: BlockStack
  private(set) var diagnostics: [Diagnostic]
  /// Whether the end of the file has been reported as unexpected.
  private(set) var hasReportedEnd: Bool
  private var lostWords: Set<String> = []
  private var lacksSomething: Bool = false
  private var lacksName: Bool = false

  init(_ lexer: Lexer, _ cursor: TokenCursor, _ blocks: BlockStack) {
    self.cursor = cursor
    self.blocks = blocks
    diagnostics = lexer.diagnostics
    hasReportedEnd = lexer.hasOpenEnd
  }

  private var current: Token { cursor.current }

  func report(
    _ code: DiagnosticCode, _ summary: String, _ range: SourceRange, help: String? = nil,
    notes: [Diagnostic.Note] = []
  ) {
    guard diagnostics.count < Limits.diagnostics else { return }
    if !cursor.brokenLines.isEmpty, cursor.brokenLines.contains(cursor.file.line(at: range.start)) {
      return
    }
    diagnostics.append(
      Diagnostic(code, summary, at: Place(cursor.file, range), help: help, notes: notes))
  }

  /// Reports missing syntax. If the current token starts a new line, the error points to the previous token.
  func expected(_ what: String, help: String? = nil) {
    lacksSomething = true
    if current.kind == .end {
      return reportEnd(expecting: what)
    }
    // The lexer has reported it already.
    if current.isDamaged { return }
    let help = help ?? "write \(what) here"
    if current.isFirstOnLine, cursor.index > 0 {
      let previous = cursor.tokens[cursor.index - 1]
      // An unterminated token may have swallowed the expected text.
      if previous.isDamaged { return }
      report(
        .unexpectedToken, "expected \(what) after \(cursor.shown(previous))", previous.range,
        help: help)
    } else {
      report(
        .unexpectedToken, "expected \(what), found \(cursor.shown(current))", current.range,
        help: help)
    }
  }

  /// Reports that the file ends too early, pointing to the unclosed block if there is one.
  func reportEnd(expecting what: String) {
    guard !hasReportedEnd else { return }
    hasReportedEnd = true
    guard let open = blocks.unclosed else {
      return report(
        .unexpectedToken, "the file ends where \(what) was expected", current.range,
        help: "write \(what)")
    }
    report(
      .unclosedBlock, "the block of \(open.shown) is never closed", open.brace,
      help: "close it with `}`")
  }

  /// Whether a list has ended without its `)`. Reports that at the opening parenthesis.
  func isUnclosedList(_ open: Token) -> Bool {
    guard open.kind == .leftParenthesis, cursor.leavesList else { return false }
    lacksSomething = true
    report(
      .unclosedBlock, "this parenthesis is never closed", open.range, help: "close it with `)`")
    return true
  }

  /// Runs `body` and drops the errors that it reports.
  func suppressing(_ body: () -> Void) {
    let reported = diagnostics.count
    body()
    diagnostics.removeSubrange(reported...)
  }

  func suppressEndOfFile() { hasReportedEnd = true }

  func noteMissingName() { lacksName = true }

  /// Skips to the next form or the end of the block, and adds the skipped words to `lostWords`.
  ///
  /// - Parameter kind: also stop at a line that seems to start with a misspelt keyword of such a block.
  func recover(to kind: BlockKind? = nil) {
    var depth = 0
    while current.kind != .end {
      if depth == 0, current.kind == .rightBrace || cursor.beginsForm { return }
      if depth == 0, let kind, current.kind == .word, current.isFirstOnLine,
        kind.nearestForm(to: cursor.text(current)) != nil
      {
        return
      }
      if current.kind == .leftBrace { depth += 1 }
      if current.kind == .rightBrace { depth -= 1 }
      lose(current)
      cursor.advance()
    }
  }

  /// Gives up on the whole rest of the file.
  func lose(from start: Int) {
    for token in cursor.tokens[start...] { lose(token) }
    cursor.skipToEnd()
  }

  /// Skips the rest of a list in parentheses. Stops early at a form or a brace.
  func loseList() {
    while current.kind != .end, current.kind != .leftBrace, current.kind != .rightBrace,
      !cursor.beginsForm
    {
      let isClosing = current.kind == .rightParenthesis
      lose(current)
      cursor.advance()
      if isClosing { return }
    }
  }

  /// Remembers the words of a token that is left out of the tree.
  func lose(_ token: Token) {
    switch token.kind {
    case .word, .string, .code, .fence:
      for word in CodeWords(cursor.bytes[token.start..<token.end]) { lose(word: word) }
    case .integer, .duration, .leftBrace, .rightBrace, .leftParenthesis, .rightParenthesis,
      .leftBracket, .rightBracket, .percentage, .comma,
      .colon, .assign, .equal, .unequal, .less, .lessOrEqual, .greater, .greaterOrEqual, .end:
      break
    }
  }

  func lose(word: String) { lostWords.insert(word) }

  /// Records in the tree what could not be parsed, so that later passes can suppress follow-up errors.
  func note(in tree: inout FileSyntax) {
    tree.lostWords = lostWords
    tree.lacksSomething = lacksSomething
    tree.lacksName = lacksName
    tree.lacksBrace = hasReportedEnd
  }
}
