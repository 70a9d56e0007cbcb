import RunbookCore
import RunbookLanguage

/// What follows the name in a file of inputs. It may depend on the input's type: `no` is false for a `bool`, and stays `no`
/// for a `string`.
struct WrittenValue {
  enum Syntax {
    case toml, dotenv
    /// `name = value` in a file of no known kind: as in `.env`, but a `$` is text.
    case spaced
  }

  /// Why the value can't be read; follows its name.
  struct Refusal: Error {
    let reason: String
  }

  private let text: String
  /// For an input that is a list, if that differs.
  private var list: Result<String, Refusal>?

  func text(for type: ValueType?) throws(Refusal) -> String {
    switch type {
    case .bool?: Self.truths[text.lowercased()] ?? text
    case .int? where text.wholeMatch(of: /[-+]?[0-9]+(?:_[0-9]+)+/) != nil:
      text.filter { $0 != "_" }
    case .list?: try list?.get() ?? text
    default: text
    }
  }

  private static let truths: [String: String] = [
    "true": "true", "yes": "true", "on": "true", "1": "true",
    "false": "false", "no": "false", "off": "false", "0": "false",
  ]

  init(_ value: JSON) throws(Refusal) {
    guard let elements = value.elements else {
      guard let text = value.text else {
        throw Refusal(reason: value == .null ? "has no value" : "is nested")
      }
      self.text = try Self.plain(text)
      return
    }
    let items: [String] = elements.compactMap(\.text)
    guard items.count == elements.count else {
      throw Refusal(reason: "is nested, or has an item without a value")
    }
    text = try Self.joined(items)
  }

  /// - Parameter names: those that the file sets.
  init(_ written: String, _ syntax: Syntax, names: Set<String>) throws(Refusal) {
    if written.hasPrefix("["), syntax == .toml {
      text = try Self.bracketed(written, syntax)
      return
    }
    if syntax == .dotenv, Self.expands(written, names: names) {
      throw Refusal(
        reason: "refers to a variable or a command; nothing is expanded, so put it in single quotes"
      )
    }
    text = try Self.plain(Self.scalar(written, syntax))
    // `[::1]` is an address, and `[a-z]` a pattern.
    if written.contains(/^\[\s*(?:["'\]]|[^\[\]:,]*,[^\[\]:]*\]\s*(?:#|$))/) {
      list = Result { () throws(Refusal) in try Self.bracketed(written, .spaced) }
    }
  }

  /// The items of `[a, "b"]`, which may span lines; nil while it lacks its `]`.
  static func split(_ written: String) -> (items: [String], rest: Substring)? {
    var (items, item): ([String], String) = ([], "")
    var rest: Substring = written.dropFirst()
    while let next = rest.first {
      let isStart: Bool = item.allSatisfy(\.isWhitespace)
      if isStart, let quoted = rest.prefixMatch(of: /"(?:[^"\\]|\\.)*+"|'(?:[^']|'')*+'/) {
        item += quoted.0
        rest = rest[quoted.range.upperBound...]
      } else if next == "#", isStart || item.last?.isWhitespace == true {
        rest = rest.drop { $0 != "\n" }
      } else if next == "," || next == "]" {
        rest = rest.dropFirst()
        if !isStart { items.append(SavedText.trimmed(item)) }
        if next == "]" { return (items, rest) }
        item = ""
      } else {
        item.append(rest.removeFirst())
      }
    }
    return nil
  }

  private static func bracketed(_ written: String, _ syntax: Syntax) throws(Refusal) -> String {
    guard let (items, rest) = split(written) else { throw Refusal(reason: "lacks its closing `]`") }
    guard rest.wholeMatch(of: /\s*(?:#.*)?/) != nil,
      !items.contains(where: { $0.contains(/^[\[{]/) })
    else {
      throw Refusal(reason: "is nested, or has text after its `]`")
    }
    return try joined(items.map { (item) throws(Refusal) in try scalar(item, syntax) })
  }

  private static func joined(_ items: [String]) throws(Refusal) -> String {
    let text: String = ListText.input(for: items)
    guard ListText.items(ofInput: text) == items else {
      throw Refusal(reason: "has an item that is empty, or has several lines")
    }
    return try plain(text)
  }

  private static func plain(_ text: String) throws(Refusal) -> String {
    guard !text.contains("{{"), !text.contains(/\{%[-+]?\s/) else {
      throw Refusal(reason: "is a template, and nothing is expanded")
    }
    return text
  }

  private static func scalar(_ written: String, _ syntax: Syntax) throws(Refusal) -> String {
    if let quoted = written.wholeMatch(of: /("(?:[^"\\]|\\.)*+")(?:\s*#.*)?/)?.1 {
      if syntax == .toml,
        let text = (try? JSONReader.parse(Array(quoted.replacing("\t", with: "\\t").utf8)))?.text
      {
        return text
      }
      if syntax == .toml {
        throw Refusal(reason: "has an unknown escape; single quotes keep a backslash")
      }
      return String(quoted.dropFirst().dropLast().replacing(/\\([\\"$`])/) { $0.1 })
    }
    if syntax == .toml, let quoted = written.wholeMatch(of: /'''(.*?)'''(?:\s*#.*)?/)?.1 {
      return String(quoted)
    }
    if let quoted = written.wholeMatch(of: /'((?:[^']|'')*+)'(?:\s*#.*)?/)?.1,
      syntax != .toml || !quoted.contains("'")
    {
      return String(quoted).replacing("''", with: "")
    }
    let comment: Range<String.Index>? = written.firstRange(of: syntax == .toml ? /#/ : /[ \t]#/)
    let bare: String = SavedText.trimmed(
      String(written[..<(comment?.lowerBound ?? written.endIndex)]))
    if let reason = flaw(ofBare: bare, syntax) { throw Refusal(reason: reason) }
    return bare
  }

  private static func flaw(ofBare text: String, _ syntax: Syntax) -> String? {
    if text.contains(/^["']/) { return "has quotes that don't enclose it on one line" }
    if hasTypographicQuotes(text) { return "has typographic quotes; use plain ones" }
    if syntax == .toml, text.isEmpty { return "has no value" }
    if syntax == .toml, text.hasPrefix("{") { return "is nested" }
    return nil
  }

  static func hasTypographicQuotes(_ text: String) -> Bool { text.contains(/^[“”„‘’«].*[“”‘’»]$/) }

  /// Whether a shell would evidently put something else in the place of a `$` or of backticks.
  private static func expands(_ written: String, names: Set<String>) -> Bool {
    if written.hasPrefix("'") { return false }
    let value: Substring =
      written.prefixMatch(of: /"(?:[^"\\]|\\.)*+"/)?.0
      ?? written[..<(written.firstRange(of: /[ \t]#/)?.lowerBound ?? written.endIndex)]
    return value.matches(of: /\\.|\$([{(]|\w+)|`[^`]+`/).contains { match in
      if match.0.hasPrefix("`") { return true }
      guard let name = match.1.map(String.init) else { return false }
      return ["{", "("].contains(name) || names.contains(name.lowercased())
        || name.wholeMatch(of: /[A-Z][A-Z0-9_]+/) != nil
    }
  }
}
