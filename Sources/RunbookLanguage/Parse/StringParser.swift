import RunbookPlan

/// Strings, with their escapes and `$name` references.
struct StringParser: Grammar {
  let parser: Parser

  /// Parses a string, or reports an error. A wrong literal or a bare word yields the placeholder "?", which
  /// later checks skip. Anything else yields nil.
  func requiredString(_ what: String) -> StringSyntax? {
    guard current.kind == .string else {
      errors.expected(what, help: help(forTextIn: current))
      guard stepsOverLiteral() || stepsOverBareWord() else { return nil }
      let range = cursor.tokens[cursor.index - 1].range
      return StringSyntax(pieces: [.init(content: .text("?"), range: range)], range: range)
    }
    return string()
  }

  private func help(forTextIn token: Token) -> String? {
    if token.kind == .code || token.kind == .fence || token.kind == .rightBrace {
      return "put text in double quotes"
    }
    guard token.kind == .word, !token.isFirstOnLine, token.form == nil else {
      return nil
    }
    return "put text in double quotes: `\"\(cursor.text(token))\"`"
  }

  /// Skips a literal of the wrong kind as if it were the expected one, to avoid follow-up errors.
  func stepsOverLiteral() -> Bool {
    switch current.kind {
    case .string, .code, .fence, .integer, .duration:
      guard !current.isFirstOnLine else { return false }
      errors.lose(current)
      advance()
      return true
    case .word, .leftBrace, .rightBrace, .leftParenthesis, .rightParenthesis, .leftBracket,
      .rightBracket, .percentage, .comma, .colon,
      .assign, .equal, .unequal, .less, .lessOrEqual, .greater, .greaterOrEqual, .end:
      return false
    }
  }

  /// Words that can follow a string. Finding one in its place means that the string was forgotten.
  private static let followers: [StaticString] = [
    "to", "is", "says", "key", "section", "language", "from", "else", "lasting", "after", "when",
    "as",
  ]

  /// Skips a word that was probably meant as a string but has no quotes.
  private func stepsOverBareWord() -> Bool {
    guard current.kind == .word, !current.isFirstOnLine, cursor.currentForm == nil,
      !cursor.beginsOption,
      !Self.followers.contains(where: { cursor.isWord($0) })
    else { return false }
    errors.lose(current)
    advance()
    return true
  }

  /// The current token, which is a string.
  func string() -> StringSyntax {
    let token = current
    advance()
    guard !cursor.isDoubtful(token) else {
      errors.lose(token)
      let piece = StringSyntax.Piece(content: .text("?"), range: token.range)
      return StringSyntax(pieces: [piece], range: token.range)
    }
    let end = token.end - 1
    let inner = SourceRange(token.start + 1, end)
    let isPlain = !cursor.bytes[inner.start..<inner.end].contains {
      $0 == UInt8(ascii: "$") || $0 == UInt8(ascii: "\\") || $0 == 0x0D
    }
    if isPlain {
      let piece = StringSyntax.Piece(content: .text(file.text(inner)), range: inner)
      return StringSyntax(pieces: inner.isEmpty ? [] : [piece], range: token.range)
    }
    var pieces: [StringSyntax.Piece] = []
    var text: [UInt8] = []
    var textStart = inner.start
    var offset = inner.start
    func flush(_ pieces: inout [StringSyntax.Piece]) {
      guard !text.isEmpty else { return }
      pieces.append(
        StringSyntax.Piece(
          content: .text(String(decoding: text, as: UTF8.self)),
          range: SourceRange(textStart, offset)))
      text = []
    }
    while offset < end {
      let start = offset
      switch cursor.bytes[offset] {
      case UInt8(ascii: "\\"): text.append(escape(at: &offset, end))
      case 0x0D: offset += 1
      case UInt8(ascii: "$"):
        switch dollar(at: start, end) {
        case .sign:
          text.append(UInt8(ascii: "$"))
          offset += 2
        case .name(let name, let range):
          flush(&pieces)
          pieces.append(.init(content: .name(name), range: range))
          offset = range.end
          textStart = offset
        case .damaged(let next):
          text.append(UInt8(ascii: "?"))
          offset = next
        }
      default:
        text.append(cursor.bytes[offset])
        offset += 1
      }
    }
    flush(&pieces)
    return StringSyntax(pieces: pieces, range: token.range)
  }

  private func escape(at offset: inout Int, _ end: Int) -> UInt8 {
    let start = offset
    offset += 2
    switch cursor.bytes[start + 1] {
    case UInt8(ascii: "\""): return UInt8(ascii: "\"")
    case UInt8(ascii: "\\"): return UInt8(ascii: "\\")
    case UInt8(ascii: "n"): return 0x0A
    case UInt8(ascii: "t"): return 0x09
    default:
      while offset < end, cursor.bytes[offset] & 0xC0 == 0x80 { offset += 1 }
      errors.report(
        .badEscape, "invalid escape sequence `\(file.text(SourceRange(start, offset)))`",
        SourceRange(start, offset),
        help: cursor.bytes[start + 1] == UInt8(ascii: "$")
          ? "write `$$` for a dollar sign"
          : "escapes are `\\\"`, `\\\\`, `\\n` and `\\t`; a backslash itself is `\\\\`")
      return UInt8(ascii: "?")
    }
  }

  private enum Dollar {
    case sign
    case name(String, SourceRange)
    /// Invalid and already reported. Holds the offset at which the text continues.
    case damaged(Int)
  }

  /// `$name`, `${name}` or `$$`.
  private func dollar(at start: Int, _ end: Int) -> Dollar {
    let text = cursor.bytes[start..<end]
    if text.starts(with: "$$".utf8) { return .sign }
    let reference = VariableReference(text, isLowerCase: true)
    if let after = reference.end {
      return .name(file.text(reference.name), SourceRange(start, after))
    }
    let nameStart = reference.name.start
    var offset = reference.name.end
    while offset < end, isWordPart(cursor.bytes[offset]) { offset += 1 }
    for word in CodeWords(cursor.bytes[nameStart..<offset]) { errors.lose(word: word) }
    let help =
      reference.isBraced && !reference.name.isEmpty
      ? "close it: `${\(file.text(SourceRange(nameStart, offset)))}`"
      : "write `$$` for a dollar sign; `$name` and `${name}` refer only to the runbook's names"
    errors.report(
      .badDollar, "expected a name after `$`", SourceRange(start, offset), help: help)
    return .damaged(offset)
  }
}
