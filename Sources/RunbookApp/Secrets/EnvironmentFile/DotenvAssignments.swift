import RunbookCore

/// The values that python-dotenv reads from a file.
struct DotenvAssignments {
  struct Entry {
    var assignment: EnvironmentFile.Assignment
    /// The text of the value, without its quotes.
    var source: String?
    /// The value with nothing expanded; nil if it is evidently not meant literally.
    var literal: String?
    var hasUnsetReference: Bool = false
  }

  private typealias Escapes = [Unicode.Scalar: String]
  private static let singleQuoted: Escapes = ["\\": "\\", "'": "'"]
  private static let doubleQuoted: Escapes = [
    "\\": "\\", "'": "'", "\"": "\"", "a": "\u{7}", "b": "\u{8}", "f": "\u{C}", "n": "\n",
    "r": "\r", "t": "\t", "v": "\u{B}",
  ]
  private static let shellEscapes: Escapes = ["\\": "\\", "\"": "\"", "$": "$", "`": "`"]

  private(set) var entries: [String: Entry] = [:]
  private var cursor: ScalarCursor
  private let environment: (String) -> String?
  private var budget: Int = Limits.dotenvExpansionBytes

  init(_ text: String, environment: @escaping (String) -> String?) {
    cursor = ScalarCursor(text)
    self.environment = environment
    while cursor.peek != nil {
      cursor.take { $0.properties.isWhitespace || $0 == "\u{FEFF}" }
      readEntry()
      cursor.take { $0 != "\n" }
    }
  }

  private mutating func readEntry() {
    var entry = Entry(assignment: .init(value: nil, line: cursor.line))
    var key = readKey()
    if key == "export", cursor.peek != "=" { key = readKey() }
    guard cursor.take("=") else { return }
    // A malformed line still replaces earlier ones: an outdated secret must not be used instead.
    defer { entries[key] = entry }
    let isSpaced = skipBlanks()
    let quote = cursor.peek.flatMap { $0.isOne(of: "'\"") ? $0 : nil }
    let found: String? = if let quote { quoted(by: quote) } else { unquoted() }
    guard let source = found else { return }
    entry.source = source
    let escapes = quote.map { $0 == "'" ? Self.singleQuoted : Self.doubleQuoted } ?? [:]
    let value = expanded(Self.unescaped(source, escapes), isUnset: &entry.hasUnsetReference)
    entry.assignment.value = value
    let isComment = quote == nil && isSpaced && source.hasPrefix("#")
    if quote == "'" || !isComment && !needsShell(source) {
      entry.literal = quote == "\"" ? Self.unescaped(source, Self.shellEscapes) : source
    }
  }

  private mutating func readKey() -> String {
    defer { skipBlanks() }
    return cursor.take { !$0.isOne(of: "=#") && !$0.properties.isWhitespace }
  }

  @discardableResult
  private mutating func skipBlanks() -> Bool {
    !cursor.take { $0 != "\n" && $0.properties.isWhitespace }.isEmpty
  }

  private mutating func unquoted() -> String {
    var text = ""
    while true {
      text += cursor.take { !$0.properties.isWhitespace }
      let blanks = cursor.take { $0 != "\n" && $0.properties.isWhitespace }
      if cursor.peek?.isOne(of: "#\n") ?? true { return text }
      text += blanks
    }
  }

  /// The value ends at the first quote that follows no backslash, or else at the last quote.
  private mutating func quoted(by quote: Unicode.Scalar) -> String? {
    cursor.next()
    let start = cursor.rest
    var ahead = cursor
    var end: ScalarCursor?
    while true {
      let piece = ahead.take { $0 != quote }
      if ahead.peek == nil { break }
      end = ahead
      ahead.next()
      if piece.unicodeScalars.last != "\\" { break }
    }
    guard let end else { return nil }
    cursor = end
    cursor.next()
    skipBlanks()
    return cursor.peek?.isOne(of: "#\n") ?? true ? String(start[..<end.rest.startIndex]) : nil
  }

  private static func unescaped(_ text: String, _ escapes: Escapes) -> String {
    var rest = ScalarCursor(text)
    var result = ""
    while let scalar = rest.next() {
      if scalar == "\\", let replacement = rest.peek.flatMap({ escapes[$0] }) {
        rest.next()
        result += replacement
      } else {
        result.unicodeScalars.append(scalar)
      }
    }
    return result
  }

  /// Substitutes `${NAME}` and `${NAME:-text}`, which python-dotenv does in single quotes too.
  private mutating func expanded(_ text: String, isUnset: inout Bool) -> String? {
    var rest = ScalarCursor(text)
    var result = ""
    while let scalar = rest.next() {
      guard scalar == "$", rest.take("{") else {
        result.unicodeScalars.append(scalar)
        continue
      }
      let name = rest.take { !$0.isOne(of: "}:") }
      let fallback = rest.take(":-") ? rest.take(while: { $0 != "}" }) : nil
      guard rest.take("}") else {
        result += "${" + name + (fallback.map { ":-" + $0 } ?? "")
        continue
      }
      let value = entries[name]?.assignment.value ?? environment(name) ?? fallback
      if value == nil { isUnset = true }
      budget -= value?.utf8.count ?? 0
      if budget < 0 { return nil }
      result += value ?? ""
    }
    return result
  }

  /// Whether the text is a command substitution, or has a `$NAME` that the file itself defines.
  private func needsShell(_ text: String) -> Bool {
    if text.hasPrefix("$(") && text.hasSuffix(")") || text.hasPrefix("`") && text.hasSuffix("`") {
      return true
    }
    var rest = ScalarCursor(text)
    while let scalar = rest.next() {
      if scalar == "\\" { rest.next() }
      if scalar == "$", entries[rest.takeName()] != nil { return true }
    }
    return false
  }
}
