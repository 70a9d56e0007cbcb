import RunbookCore
import RunbookLanguage

/// What follows the name in a file of inputs. It may depend on the input's type: `no` is false for a `bool`, and stays `no`
/// for a `string`.
struct WrittenValue {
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

  /// A value of a `.env` file without quotes. Only an input that is a list takes `[a, b]` for one.
  init(bare written: String) throws(Refusal) {
    text = try Self.plain(SavedText.trimmed(written))
    // `[::1]` is an address, and `[a-z]` a pattern.
    guard text.contains(/^\[\s*(?:["'\]]|[^\[\]:,]*,[^\[\]:]*\]$)/) else { return }
    guard let items = try? FlatYAML(Array("list: \(text)".utf8)).entries.first?.value else {
      list = .failure(Refusal(reason: "is nested, or is not a list like [\"a\", \"b\"]"))
      return
    }
    list = Result { () throws(Refusal) in try WrittenValue(items).text }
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

  static func hasTypographicQuotes(_ text: String) -> Bool { text.contains(/^[“”„‘’«].*[“”‘’»]$/) }
}
