import RunbookPlan

/// The position in a file's tokens, with lookahead. It reports nothing.
final class TokenCursor {
  let file: SourceFile
  /// `file.bytes`, kept here for fast access.
  let bytes: [UInt8]
  let tokens: [Token]
  let comments: [Comment]
  /// Lines with a missing quote. No other error is reported on them.
  let brokenLines: Set<Int>
  private(set) var index: Int = 0
  /// What the formatter needs to know about each token.
  private(set) var layout: [TokenLayout]

  init(_ file: SourceFile, _ lexer: Lexer) {
    self.file = file
    bytes = file.bytes
    tokens = lexer.tokens
    comments = lexer.comments
    brokenLines = lexer.brokenLines
    layout = Array(repeating: [], count: lexer.tokens.count)
  }

  /// Records the current token's role for the formatter.
  func mark(_ role: TokenLayout) { layout[index].insert(role) }

  func skipToEnd() { index = tokens.count - 1 }

  var current: Token { tokens[index] }

  var next: Token { tokens[min(index + 1, tokens.count - 1)] }

  func advance() {
    if index < tokens.count - 1 { index += 1 }
  }

  func text(_ token: Token) -> String { file.text(token.range) }

  /// Whether the current token is that word; compares bytes, makes no string.
  func isWord(_ word: StaticString) -> Bool { isWord(word, current) }

  func isWord(_ word: StaticString, _ token: Token) -> Bool {
    guard token.kind == .word, token.end - token.start == word.utf8CodeUnitCount else {
      return false
    }
    return word.stands(in: bytes, at: token.start)
  }

  func isWord(_ word: String, _ token: Token) -> Bool {
    guard token.kind == .word, token.end - token.start == word.utf8.count else { return false }
    var offset = token.start
    for letter in word.utf8 {
      if bytes[offset] != letter { return false }
      offset += 1
    }
    return true
  }

  /// The form that the current word begins, whatever block it belongs to.
  var currentForm: Keyword? { current.form }

  /// Whether code begins this many tokens ahead: backticks, or `file "PATH"`.
  func beginsCode(ahead: Int = 0) -> Bool {
    let token = peek(ahead)
    return token.kind == .code || token.kind == .fence
      || isWord("file", token) && peek(ahead + 1).kind == .string
  }

  func peek(_ ahead: Int) -> Token { tokens[min(index + ahead, tokens.count - 1)] }

  /// Whether a `for` here starts a loop, and is neither a name nor the option of a check.
  var beginsLoop: Bool { currentForm == .for && isWord("in", peek(2)) }

  /// Whether a new form seems to begin here. A heuristic that is good enough for error recovery.
  var beginsForm: Bool {
    current.isFirstOnLine && currentForm != nil && (currentForm != .for || beginsLoop)
  }

  /// Whether the current word is a name, and not the next form after a forgotten name. Line breaks have no
  /// meaning, so if the word could be either, the next token decides.
  ///
  /// - Parameter beforeBlock: whether a block can follow the name.
  func isName(beforeBlock: Bool = false) -> Bool {
    guard current.kind == .word else { return false }
    guard current.isFirstOnLine, let form = currentForm else { return true }
    switch form {
    case .inventory, .lock, .report, .notify, .write, .stash, .upload, .confirm, .mode, .owner, .as:
      return next.kind != .string
    // Runbooks that are older than these keywords may use them as names anywhere.
    case .download, .reboot, .reconnect, .line, .validate, .parents: return true
    case .shell, .run, .apply: return next.kind != .code && next.kind != .fence
    case .content: return ![.code, .fence, .string].contains(next.kind) && !isWord("from", next)
    case .rollback:
      return ![.code, .fence].contains(next.kind) && (next.kind != .leftBrace || beforeBlock)
    case .parallel: return next.kind != .leftBrace || beforeBlock
    case .for: return !beginsLoop
    case .ask: return next.kind != .word || peek(2).kind != .colon
    case .first, .point: return !isWord("of", next)
    case .on: return !isWord("failure", next)
    case .no: return !isWord("rollback", next)
    case .if: return !isWord("interrupted", next)
    case .keep: return !isWord("nothing", next)
    case .input, .secret, .hosts, .step, .phase, .use, .output, .rolling: return !goesOn(next)
    case .retry: return next.kind != .integer && !goesOn(next)
    case .timeout: return next.kind != .duration && !goesOn(next)
    case .require, .unless, .check:
      return ![.code, .fence, .string].contains(next.kind) && !goesOn(next)
    }
  }

  /// Whether this token looks like the argument of a keyword, and not like an option that follows a name.
  private func goesOn(_ token: Token) -> Bool {
    let following: [StaticString] = [
      "and", "or", "in", "on", "after", "when", "as", "by", "from", "for", "within", "every", "up",
      "to", "lasting", "else", "where",
    ]
    return token.kind == .word && !token.isFirstOnLine
      && !following.contains { isWord($0, token) }
  }

  /// Whether the name was forgotten, and the current word is one of the options that should follow it. An
  /// option word without an argument counts as a name.
  ///
  /// - Parameter following: what else can follow the name.
  func isForgotten(
    before options: [StaticString],
    following: [Token.Kind] = [.leftBrace, .rightBrace, .string, .end]
  ) -> Bool {
    guard current.kind == .word, !next.isFirstOnLine, !following.contains(next.kind) else {
      return false
    }
    return options.contains { isWord($0) } && !options.contains { isWord($0, next) }
  }

  func shown(_ token: Token) -> String {
    switch token.kind {
    case .word, .integer, .duration: "`\(text(token))`"
    case .string, .code, .fence, .leftBrace, .rightBrace, .leftParenthesis, .rightParenthesis,
      .leftBracket, .rightBracket, .percentage,
      .comma, .colon, .assign, .equal, .unequal, .less, .lessOrEqual, .greater, .greaterOrEqual,
      .end:
      token.kind.shown
    }
  }

  func formWord(_ range: SourceRange) -> String { file.text(range) }

  /// Whether the current token can't be part of a list in parentheses.
  var leavesList: Bool {
    switch current.kind {
    case .leftBrace, .rightBrace: true
    case .word:
      beginsForm && !isName()
        || (isWord("as") || isWord("when")) && next.kind == .word && !next.isFirstOnLine
    case .string, .code, .fence, .integer, .duration, .leftParenthesis, .rightParenthesis,
      .leftBracket, .rightBracket, .percentage, .comma,
      .colon, .assign, .equal, .unequal, .less, .lessOrEqual, .greater, .greaterOrEqual, .end:
      false
    }
  }

  /// Whether an unquoted word is in the place of the title, right after the name.
  var isBareTitle: Bool {
    let titled: [StaticString] = ["runbook", "part", "phase", "step"]
    return current.kind == .word && index > 1
      && titled.contains { isWord($0, tokens[index - 2]) }
  }

  /// The indentation of the line that contains an offset.
  func indentation(at start: Int) -> Int {
    var lineStart = start
    while lineStart > 0, bytes[lineStart - 1] != 0x0A { lineStart -= 1 }
    var offset = lineStart
    while offset < start, bytes[offset] == 0x20 || bytes[offset] == 0x09 {
      offset += 1
    }
    return offset - lineStart
  }

  /// Whether an option begins here, so that the value before it was forgotten. An option word without its
  /// argument counts as a name.
  var beginsOption: Bool { isOption(at: index) }

  private static let timed: [StaticString] = ["for", "within", "every", "up", "to"]

  func isOption(at index: Int) -> Bool {
    let token = tokens[index]
    let next = tokens[min(index + 1, tokens.count - 1)]
    if isWord("else", token) { return next.kind == .string }
    if isWord("lasting", token) { return ![.equal, .unequal].contains(next.kind) }
    guard Self.timed.contains(where: { isWord($0, token) }), !next.isFirstOnLine else {
      return false
    }
    return [.duration, .integer, .word].contains(next.kind)
  }

  /// Whether a token is unreliable: it is damaged, or on a line with a missing quote.
  func isDoubtful(_ token: Token) -> Bool {
    token.isDamaged
      || !brokenLines.isEmpty && brokenLines.contains(file.line(at: token.start))
  }

  /// The `///` lines right before a token, without their slashes.
  func documentation(before token: Int) -> String {
    var low = 0
    var high = comments.count
    while low < high {
      let middle = (low + high) / 2
      if comments[middle].nextToken < token { low = middle + 1 } else { high = middle }
    }
    guard low < comments.count, comments[low].nextToken == token else { return "" }
    var lines: [String] = []
    while low < comments.count, comments[low].nextToken == token {
      let comment = comments[low]
      low += 1
      guard comment.isDocumentation, comment.isFirstOnLine else { continue }
      let line = file.text(SourceRange(comment.range.start + 3, comment.range.end))
      lines.append(line.hasPrefix(" ") ? String(line.dropFirst()) : line)
    }
    return lines.joined(separator: "\n")
  }
}

/// Where lines begin and may be broken.
struct TokenLayout: OptionSet {
  let rawValue: UInt8
  static let item = TokenLayout(rawValue: 1)
  static let softBreak = TokenLayout(rawValue: 2)
  static let blockOpen = TokenLayout(rawValue: 4)
  static let blockClose = TokenLayout(rawValue: 8)
  /// A parenthesis that belongs to the name before it.
  static let call = TokenLayout(rawValue: 16)
  /// The first of two words that belong together.
  static let pair = TokenLayout(rawValue: 32)
}
