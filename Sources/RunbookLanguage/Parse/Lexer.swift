import RunbookPlan

/// Splits a file into tokens and comments. After a mistake it continues with the most likely meaning.
struct Lexer {
  let file: SourceFile
  /// `file.bytes`, kept here for fast access.
  let bytes: [UInt8]
  private(set) var tokens: [Token] = []
  private(set) var comments: [Comment] = []
  var diagnostics: [Diagnostic] = []
  /// Whether an unterminated string or piece of code swallowed a brace or the rest of the file. The parser
  /// then does not report unbalanced blocks.
  private(set) var hasOpenEnd = false
  /// Lines on which a quote is missing, perhaps further to the left than it seems.
  private(set) var brokenLines: Set<Int> = []

  var offset = 0
  private var isFirstOnLine = true
  /// Whether an unterminated `/*` has been seen.
  var hasOpenComment = false
  /// Whether the next token follows a stray character. It is then marked damaged, to avoid a second error.
  var followsStray = false

  init(_ file: SourceFile) {
    self.file = file
    bytes = file.bytes
  }

  /// The whole file; the last token is always `end`.
  static func lex(_ file: SourceFile) -> Lexer {
    var lexer = Lexer(file)
    lexer.run()
    return lexer
  }

  private mutating func run() {
    guard bytes.count <= Limits.textFileBytes else {
      report(
        .tooLarge, "this file is larger than \(Limits.textFileBytes >> 20) MiB", SourceRange(0, 0),
        help: "move the data to a separate file")
      tokens = [Token(.end, SourceRange(0, 0), isFirstOnLine: true)]
      hasOpenEnd = true
      return
    }
    if file.hasWideCharacters, let flaw = file.encodingFlaw {
      report(.notUTF8, "this " + flaw.reason, SourceRange(0, 1), help: "save the file as UTF-8")
      tokens = [Token(.end, SourceRange(0, 0), isFirstOnLine: true)]
      hasOpenEnd = true
      return
    }
    tokens.reserveCapacity(bytes.count / 5 + 1)
    checkEncoding()
    if file.startsWithByteOrderMark { offset = 3 }
    while offset < bytes.count { next() }
    let end = bytes.count
    tokens.append(Token(.end, SourceRange(end, end), isFirstOnLine: isFirstOnLine))
  }

  private mutating func next() {
    let start = offset
    let byte = bytes[offset]
    switch byte {
    case 0x0A:
      offset += 1
      isFirstOnLine = true
      followsStray = false
    case 0x20, 0x09, 0x0D:
      var end = offset + 1
      while end < bytes.count, bytes[end] == 0x20 { end += 1 }
      offset = end
    case 0xC2 where isNoBreakSpace(at: offset): offset += 2
    case UInt8(ascii: "/") where peek(1) == UInt8(ascii: "/"): comment()
    case UInt8(ascii: "\""): string()
    case UInt8(ascii: "`"): code()
    case UInt8(ascii: "{"): sign(.leftBrace, 1)
    case UInt8(ascii: "}"): sign(.rightBrace, 1)
    case UInt8(ascii: "("): sign(.leftParenthesis, 1)
    case UInt8(ascii: ")"): sign(.rightParenthesis, 1)
    case UInt8(ascii: "[") where peek(1) != UInt8(ascii: ":"): sign(.leftBracket, 1)
    case UInt8(ascii: "]"): sign(.rightBracket, 1)
    case UInt8(ascii: ","): sign(.comma, 1)
    case UInt8(ascii: ":"): sign(.colon, 1)
    case UInt8(ascii: "="):
      if peek(1) == UInt8(ascii: "=") { sign(.equal, 2) } else { sign(.assign, 1) }
    case UInt8(ascii: "!") where peek(1) == UInt8(ascii: "="): sign(.unequal, 2)
    case UInt8(ascii: "<"):
      if peek(1) == UInt8(ascii: "=") { sign(.lessOrEqual, 2) } else { sign(.less, 1) }
    case UInt8(ascii: ">"):
      if peek(1) == UInt8(ascii: "=") { sign(.greaterOrEqual, 2) } else { sign(.greater, 1) }
    case UInt8(ascii: "0")...UInt8(ascii: "9"): number()
    case UInt8(ascii: "-") where isDigit(peek(1)): number()
    case _ where isWordStart(byte) && (byte < 0x80 || !startsForeignQuote(at: offset)): word()
    default: unexpected()
    }
    precondition(offset > start, "the lexer stands still at \(start)")
  }

  // MARK: - Tokens

  mutating func append(
    _ kind: Token.Kind, _ range: SourceRange, isDamaged: Bool = false, form: Keyword? = nil
  ) {
    let isDoubtful = isDamaged || followsStray
    tokens.append(
      Token(kind, range, isFirstOnLine: isFirstOnLine, isDamaged: isDoubtful, form: form))
    isFirstOnLine = false
    followsStray = false
  }

  private mutating func sign(_ kind: Token.Kind, _ length: Int) {
    append(kind, SourceRange(offset, offset + length))
    offset += length
  }

  private mutating func word() {
    let start = offset
    var end = start + 1
    while end < bytes.count, isWordPart(bytes[end]), !isNoBreakSpace(at: end) { end += 1 }
    offset = end
    append(.word, SourceRange(start, end), form: Keyword.named(bytes, from: start, to: end))
  }

  /// Text copied from a wiki or a chat often has these in place of spaces.
  private func isNoBreakSpace(at index: Int) -> Bool {
    bytes[index] == 0xC2 && index + 1 < bytes.count && bytes[index + 1] == 0xA0
  }

  /// Reads digits, and a unit if it is a duration. The parser interprets the unit.
  private mutating func number() {
    let start = offset
    offset += 1
    while isDigit(peek(0)) { offset += 1 }
    if peek(0) == UInt8(ascii: "."), isDigit(peek(1)) { return fraction(from: start) }
    if peek(0) == UInt8(ascii: "%") {
      offset += 1
      return append(.percentage, SourceRange(start, offset))
    }
    let unit = offset
    while offset < bytes.count, isWordPart(bytes[offset]), !isNoBreakSpace(at: offset) {
      offset += 1
    }
    let isDuration = offset > unit
    append(isDuration ? .duration : .integer, SourceRange(start, offset))
  }

  private mutating func fraction(from start: Int) {
    while let byte = peek(0), isWordPart(byte) || byte == UInt8(ascii: ".") { offset += 1 }
    let range = SourceRange(start, offset)
    append(isDigit(bytes[offset - 1]) ? .integer : .duration, range, isDamaged: true)
    report(
      .badNumber, "numbers must be integers", range,
      help: "use a smaller unit, such as `1500ms` for 1.5 seconds, or put text in quotes")
  }

  private mutating func comment() {
    let start = offset
    skipToLineEnd()
    var end = offset
    while end > start, [0x0D, 0x20, 0x09].contains(bytes[end - 1]) { end -= 1 }
    let slashes = bytes[start..<end].prefix { $0 == UInt8(ascii: "/") }.count
    comments.append(
      Comment(
        range: SourceRange(start, end), isDocumentation: slashes == 3,
        isFirstOnLine: isFirstOnLine, nextToken: tokens.count))
  }

  private mutating func string() {
    let start = offset
    offset += 1
    while offset < bytes.count, bytes[offset] != 0x0A {
      switch bytes[offset] {
      case UInt8(ascii: "\""):
        offset += 1
        return append(.string, SourceRange(start, offset))
      case UInt8(ascii: "\\") where offset + 1 < bytes.count && bytes[offset + 1] != 0x0A:
        offset += 2
      default: offset += 1
      }
    }
    append(.string, SourceRange(start, offset), isDamaged: true)
    markLostBrace(from: start)
    markBrokenLine()
    report(
      .unclosedString, "unterminated string", SourceRange(start, start + 1),
      help: "close it with `\"`; a line break within a string is written `\\n`")
  }

  // MARK: - Characters

  func peek(_ distance: Int) -> UInt8? {
    let index = offset + distance
    return index < bytes.count ? bytes[index] : nil
  }

  private mutating func skipToLineEnd() {
    while offset < bytes.count, bytes[offset] != 0x0A { offset += 1 }
  }

  private mutating func markOpenEnd() { hasOpenEnd = true }

  /// Records a missing quote and drops this line's stray-character errors: they may belong to a string.
  private mutating func markBrokenLine() {
    let line = file.line(at: offset - 1)
    brokenLines.insert(line)
    while let last = diagnostics.last, last.code == .unexpectedCharacter, let place = last.place,
      file.line(at: place.range.start) == line
    {
      diagnostics.removeLast()
    }
  }

  /// Records whether an unterminated token swallowed an unbalanced brace.
  private mutating func markLostBrace(from start: Int) {
    let depth = bytes[start..<offset].reduce(0) { depth, byte in
      byte == UInt8(ascii: "{") ? depth + 1 : byte == UInt8(ascii: "}") ? depth - 1 : depth
    }
    if depth != 0 { markOpenEnd() }
  }

  mutating func report(
    _ code: DiagnosticCode, _ summary: String, _ range: SourceRange, help: String? = nil
  ) {
    guard diagnostics.count < Limits.diagnostics else { return }
    diagnostics.append(Diagnostic(code, summary, at: Place(file, range), help: help))
  }
}

/// Code between backticks: on one line, or in a fence of three.
extension Lexer {
  private static let backtick = UInt8(ascii: "`")

  mutating func code() {
    if peek(1) == Self.backtick, peek(2) == Self.backtick { return fence() }
    let start = offset
    offset += 1
    while offset < bytes.count, bytes[offset] != 0x0A {
      guard bytes[offset] == Self.backtick else {
        offset += 1
        continue
      }
      let content = SourceRange(start + 1, offset)
      offset += 1
      let isEmpty = isBlank(content)
      append(.code, SourceRange(start, offset), isDamaged: isEmpty)
      if isEmpty { reportEmpty(SourceRange(start, offset)) }
      return
    }
    append(.code, SourceRange(start, offset), isDamaged: true)
    markLostBrace(from: start)
    markBrokenLine()
    report(
      .unclosedCode, "unterminated code", SourceRange(start, start + 1),
      help: "close it with a backtick, or put several lines in a fence of three backticks")
  }

  /// From the opening fence to the line on which the closing one stands alone.
  private mutating func fence() {
    let start = offset
    offset += 3
    let afterOpening = offset
    skipToLineEnd()
    let opening = SourceRange(start, start + 3)
    var isDamaged = false
    if !isBlank(SourceRange(afterOpening, offset)) {
      isDamaged = true
      if let end = closingOnOpeningLine(from: afterOpening) {
        offset = end
        append(.fence, SourceRange(start, end), isDamaged: true)
        return report(
          .fenceLine, "a fence must span several lines", opening,
          help: "use single backticks for one-line code")
      }
      report(
        .fenceLine, "nothing may follow an opening fence on its line", rest(afterOpening, offset),
        help: "begin the code on the next line")
    }
    let contentStart = min(offset + 1, bytes.count)
    while offset < bytes.count {
      offset += 1
      let lineStart = offset
      skipToLineEnd()
      let line = SourceRange(lineStart, offset)
      guard let fence = fenceStart(in: line) else { continue }
      if !isBlank(SourceRange(fence + 3, offset)) {
        isDamaged = true
        report(
          .fenceLine, "a closing fence must be alone on its line", rest(fence + 3, offset),
          help: "put what follows on the next line")
        offset = fence + 3
      }
      let isEmpty = isBlank(SourceRange(contentStart, lineStart))
      append(.fence, SourceRange(start, fence + 3), isDamaged: isDamaged || isEmpty)
      if isEmpty, !isDamaged { reportEmpty(opening) }
      return
    }
    append(.fence, SourceRange(start, bytes.count), isDamaged: true)
    markOpenEnd()
    report(
      .unclosedFence, "this fence is never closed", opening,
      help: "close it with three backticks alone on a line")
  }

  private func closingOnOpeningLine(from start: Int) -> Int? {
    var index = start
    while index + 2 < offset {
      if bytes[index...index + 2].allSatisfy({ $0 == Self.backtick }) { return index + 3 }
      index += 1
    }
    return nil
  }

  /// The offset of three backticks at the start of a line, ignoring indentation.
  private func fenceStart(in line: SourceRange) -> Int? {
    var index = line.start
    while index < line.end, [0x20, 0x09].contains(bytes[index]) { index += 1 }
    guard index + 3 <= line.end else { return nil }
    return bytes[index..<index + 3].allSatisfy { $0 == Self.backtick } ? index : nil
  }

  private func isBlank(_ range: SourceRange) -> Bool {
    bytes[range.start..<max(range.start, range.end)].allSatisfy {
      [0x20, 0x09, 0x0D, 0x0A].contains($0)
    }
  }

  /// The range between two offsets, without surrounding whitespace.
  private func rest(_ start: Int, _ end: Int) -> SourceRange {
    var range = SourceRange(start, end)
    while range.start < range.end, [0x20, 0x09].contains(bytes[range.start]) {
      range.start += 1
    }
    while range.end > range.start, [0x20, 0x09, 0x0D].contains(bytes[range.end - 1]) {
      range.end -= 1
    }
    return range
  }

  private mutating func reportEmpty(_ range: SourceRange) {
    report(.emptyCode, "this code is empty", range, help: "add a command, or remove it")
  }
}

/// Characters that belong to no token, most of them from another language or a word processor.
extension Lexer {
  /// Typographic quotes, in UTF-8: “ ” „ ‘ ’ « ».
  private static let foreignQuotes: [[UInt8]] = ["“", "”", "„", "‘", "’", "«", "»"].map {
    Array($0.utf8)
  }

  private func startsForeignQuote(at index: Int) -> Bool {
    bytes[index] >= 0x80
      && Self.foreignQuotes.contains { bytes[index...].starts(with: $0) }
  }

  mutating func unexpected() {
    let start = offset
    switch bytes[offset] {
    case UInt8(ascii: "#"):
      skipToLineEnd()
      report(
        .unexpectedCharacter, "`#` does not start a comment here", SourceRange(start, start + 1),
        help: "comments start with `//`")
    case UInt8(ascii: "/") where peek(1) == UInt8(ascii: "*"): foreignComment()
    case UInt8(ascii: ";"):
      offset += 1
      report(
        .unexpectedCharacter, "unexpected `;`", SourceRange(start, offset),
        help: "remove it")
    case UInt8(ascii: "'"): foreignString()
    case 0x80...: foreignString()
    case UInt8(ascii: "/"), UInt8(ascii: "~"), UInt8(ascii: "."), UInt8(ascii: "["),
      UInt8(ascii: "@"), UInt8(ascii: "\\"):
      bareString()
    default: strayCharacters()
    }
  }

  /// Reports and skips `/* … */`. If it is unterminated, skips to the end of the line.
  private mutating func foreignComment() {
    let start = offset
    let end = Array("*/".utf8)
    var index = offset + 2
    // After one unterminated comment all later ones are unterminated too, so don't search again.
    while !hasOpenComment, index + 1 < bytes.count,
      bytes[index] != end[0] || bytes[index + 1] != end[1]
    {
      index += 1
    }
    if !hasOpenComment, index + 1 < bytes.count {
      offset = index + 2
    } else {
      hasOpenComment = true
      skipToLineEnd()
    }
    report(
      .unexpectedCharacter, "block comments are not supported", SourceRange(start, start + 2),
      help: "comments start with `//` and run to the end of the line")
  }

  /// Reads text in the wrong kind of quotes as a string, so that it causes only one error.
  private mutating func foreignString() {
    let start = offset
    offset += width(at: offset)
    let opening = SourceRange(start, offset)
    while offset < bytes.count, bytes[offset] != 0x0A {
      let isQuote = bytes[offset] == UInt8(ascii: "'") || startsForeignQuote(at: offset)
      offset += width(at: offset)
      if isQuote || bytes[offset - 1] == UInt8(ascii: "\"") { break }
    }
    append(.string, SourceRange(start, offset), isDamaged: true)
    report(
      .unexpectedCharacter, "strings must be enclosed in `\"`", opening,
      help: "use straight double quotes")
  }

  /// A path or address without its quotes.
  private mutating func bareString() {
    let start = offset
    let ends = Set("{}(),\"` \t\r\n".utf8)
    while let byte = peek(0), !ends.contains(byte) { offset += 1 }
    let range = SourceRange(start, offset)
    append(.string, range, isDamaged: true)
    report(
      .unexpectedCharacter, "strings must be enclosed in `\"`", range,
      help: "put it in double quotes")
  }

  private mutating func strayCharacters() {
    let start = offset
    let first = bytes[offset]
    while let byte = peek(0), byte == first { offset += 1 }
    let shown = first < 0x20 || first == 0x7F ? "this control character" : "`\(glyph(first))`"
    report(
      .unexpectedCharacter, "\(shown) is not valid here", SourceRange(start, offset),
      help: remedy(first))
    followsStray = true
  }

  private func remedy(_ byte: UInt8) -> String {
    switch byte {
    case UInt8(ascii: "&"): "write `and`"
    case UInt8(ascii: "|"): "write `or`"
    case UInt8(ascii: "!"): "write `not`"
    case UInt8(ascii: "$"): "outside strings and code, write names without `$`"
    case UInt8(ascii: "+"), UInt8(ascii: "*"), UInt8(ascii: "%"), UInt8(ascii: "-"):
      "arithmetic is not supported; do it in a step's code"
    default: "remove it"
    }
  }

  private func glyph(_ byte: UInt8) -> String { String(UnicodeScalar(byte)) }

  /// How many bytes the character at an offset takes.
  private func width(at index: Int) -> Int {
    var end = index + 1
    while end < bytes.count, end < index + 4, bytes[end] & 0xC0 == 0x80 { end += 1 }
    return end - index
  }

  /// Reports only the first byte that is not UTF-8: one error is enough for a Latin-1 file.
  private mutating func checkEncoding() {
    var index = 0
    while index < bytes.count {
      let byte = bytes[index]
      if byte < 0x80 {
        index = endOfASCII(from: index)
        continue
      }
      let length = byte >= 0xF0 ? 4 : byte >= 0xE0 ? 3 : 2
      let end = min(index + length, bytes.count)
      if String(validating: bytes[index..<end], as: UTF8.self) == nil {
        return report(
          .notUTF8, "this is not UTF-8", SourceRange(index, index + 1),
          help: "save the file as UTF-8")
      }
      index = end
    }
  }

  /// The offset of the next non-ASCII byte. Tests eight bytes at a time.
  private func endOfASCII(from start: Int) -> Int {
    bytes.withUnsafeBytes { raw in
      var index = start
      while index + 8 <= raw.count,
        raw.loadUnaligned(fromByteOffset: index, as: UInt64.self) & 0x8080_8080_8080_8080 == 0
      {
        index += 8
      }
      while index < raw.count, raw[index] < 0x80 { index += 1 }
      return index
    }
  }
}
