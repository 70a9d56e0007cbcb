import RunbookCore
import RunbookLanguage

/// A TOML document without tables, whose values are texts or lists of texts.
struct FlatTOML {
  typealias Refusal = WrittenValue.Refusal

  private(set) var entries: [FlatYAML.Entry] = []
  private var rest: Substring

  init(_ text: String) throws(Refusal) {
    rest = text[...]
    var (line, counted): (Int, String.Index) = (1, text.startIndex)
    while skipComments() {
      line += text[counted..<rest.startIndex].utf8.count { $0 == 0x0A }
      counted = rest.startIndex
      guard let key = take(/(?:\w+|"\w+"|'\w+')\h*=\h*/) else {
        throw Refusal(reason: "line \(line) " + InputFile.flaw(of: rest.prefix { $0 != "\n" }))
      }
      let name: String = String(key.filter { $0.isLetter || $0.isNumber || $0 == "_" })
      do throws(Refusal) {
        entries.append(FlatYAML.Entry(name: name, line: line, value: try value()))
      } catch {
        throw Refusal(reason: "`\(name)` in line \(line) \(error.reason)")
      }
    }
  }

  private mutating func value() throws(Refusal) -> JSON {
    let value: JSON = take(/\[/) == nil ? try scalar() : try list()
    let tail: String = SavedText.trimmed(String(rest.prefix { $0 != "\n" }))
    guard tail.isEmpty || tail.hasPrefix("#") else {
      throw Refusal(reason: "has text after its end; put one pair of quotes around a text")
    }
    return value
  }

  private mutating func list() throws(Refusal) -> JSON {
    var items: [JSON] = []
    while skipComments(), rest.first != "]" {
      items.append(try scalar())
      guard skipComments(), take(/,/) != nil else { break }
    }
    guard take(/\]/) != nil else { throw Refusal(reason: "lacks a `,` or its closing `]`") }
    return .array(items)
  }

  private mutating func scalar() throws(Refusal) -> JSON {
    if let quoted = take(/(?s)'''.*?'''(?!')/) { return .string(String(Self.lines(in: quoted))) }
    if let quoted = take(/(?s)"""(?:[^\\]|\\.)*?"""(?!")/) {
      // A backslash at the end of a line takes the whitespace after it.
      let text: Substring = Self.lines(in: quoted).replacing(/\\[ \t]*\n[ \t\n]*|\\.|["\n]/) {
        found in
        found.0 == "\""
          ? "\\\"" : found.0 == "\n" ? "\\n" : found.0.contains("\n") ? "" : String(found.0)
      }
      return try Self.unescaped("\"" + String(text) + "\"")
    }
    if rest.hasPrefix("'''") || rest.hasPrefix("\"\"\"") {
      throw Refusal(reason: "lacks its three closing quotes")
    }
    if let quoted = take(/'[^'\n]*+'/) { return .string(String(quoted.dropFirst().dropLast())) }
    if let quoted = take(/"(?:[^"\\\n]|\\.)*+"/) { return try Self.unescaped(String(quoted)) }
    // A number or a date keeps its spelling, so that the version 1.10 does not become 1.1.
    if let word = take(/(?i:true|false)|[-+]?[0-9][-+:.\w]*+(?: [0-9]{2}:[-+:.\w]++)?/) {
      return .string(String(word))
    }
    if rest.first == "[" || rest.first == "{" { throw Refusal(reason: "is nested") }
    throw Refusal(reason: "has no value, or is a text that needs plain quotes on one line")
  }

  /// The text between triple quotes, without a line break right after the first.
  private static func lines(in quoted: Substring) -> Substring {
    let text: Substring = quoted.dropFirst(3).dropLast(3)
    return text.first == "\n" ? text.dropFirst() : text
  }

  /// TOML has the escapes of JSON.
  private static func unescaped(_ quoted: String) throws(Refusal) -> JSON {
    guard let text = try? JSONReader.parse(Array(quoted.replacing("\t", with: "\\t").utf8)) else {
      throw Refusal(reason: "has an unknown escape; single quotes keep a backslash")
    }
    return text
  }

  /// Also skips spaces and empty lines. Returns whether anything is left.
  private mutating func skipComments() -> Bool {
    while true {
      rest = rest.drop { $0.unicodeScalars.allSatisfy(SavedText.isInvisible) }
      guard rest.first == "#" else { return !rest.isEmpty }
      rest = rest.drop { $0 != "\n" }
    }
  }

  private mutating func take(_ pattern: Regex<Substring>) -> Substring? {
    guard let found = rest.prefixMatch(of: pattern)?.0 else { return nil }
    rest = rest[found.endIndex...]
    return found
  }
}
