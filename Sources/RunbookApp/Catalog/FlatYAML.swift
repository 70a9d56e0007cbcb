import CYAML
import RunbookCore
import RunbookLanguage

/// A YAML mapping whose values are texts or lists of texts, as libyaml reads it.
struct FlatYAML {
  struct Entry {
    let name: String
    let line: Int
    /// A text, or a list of texts.
    let value: JSON
  }

  /// Says where and why, and quotes nothing from the file.
  struct Refusal: Error {
    let reason: String
  }

  private enum Token {
    case text(String, isPlain: Bool)
    case mapping, list, end, document, alias, tagged
  }

  private(set) var entries: [Entry] = []
  private var rest: ArraySlice<(token: Token, line: Int)>

  init(_ bytes: [UInt8]) throws(Refusal) {
    rest = try Self.tokens(of: bytes)[...]
    rest = rest.dropFirst()
    guard let (root, first) = rest.popFirst() else { return }
    if case .text("", _) = root { return }
    guard case .mapping = root else {
      throw Refusal(reason: "line \(first) sets no input; a name needs a `:` and a space after it")
    }
    while let (key, line) = rest.popFirst() {
      if case .end = key { break }
      guard case .text(let name, _) = key, name.wholeMatch(of: /\w+/) != nil else {
        throw Refusal(reason: "line \(line) has no name of an input; those use `_`, not `-` or `.`")
      }
      do {
        entries.append(Entry(name: name, line: line, value: try value()))
      } catch {
        throw Refusal(reason: "`\(name)` in line \(line) \(error.reason)")
      }
    }
    // A last `---` begins an empty document.
    for (token, line) in rest {
      switch token {
      case .document, .text("", _): break
      default: throw Refusal(reason: "line \(line) begins a second document")
      }
    }
  }

  private mutating func value() throws(Refusal) -> JSON {
    guard case .list? = rest.first?.token else { return try text() }
    rest.removeFirst()
    var items: [JSON] = []
    while let token = rest.first?.token {
      if case .end = token { break }
      items.append(try text())
    }
    rest = rest.dropFirst()
    return .array(items)
  }

  private mutating func text() throws(Refusal) -> JSON {
    switch rest.popFirst()?.token {
    case .text(let text, isPlain: false)?: return .string(text)
    case .text(let written, isPlain: true)?:
      let text: String = SavedText.trimmed(written)
      if ["", "null", "~"].contains(text.lowercased()) {
        throw Refusal(reason: "has no value; for an empty one, write \"\"")
      }
      if WrittenValue.hasTypographicQuotes(text) {
        throw Refusal(reason: "has typographic quotes; use plain ones")
      }
      return .string(text)
    case .alias?, .tagged?:
      throw Refusal(reason: "has an anchor or a tag; if it is text, put it in quotes")
    default: throw Refusal(reason: "is nested, or a template; if it is text, put it in quotes")
    }
  }

  private static func tokens(of bytes: [UInt8]) throws(Refusal) -> [(token: Token, line: Int)] {
    // The parser keeps pointers to itself and to its input, so neither may move.
    let parser: UnsafeMutablePointer<yaml_parser_t> = .allocate(capacity: 1)
    let input: UnsafeMutablePointer<UInt8> = .allocate(capacity: bytes.count + 1)
    input.initialize(from: bytes, count: bytes.count)
    yaml_parser_initialize(parser)
    defer {
      yaml_parser_delete(parser)
      parser.deallocate()
      input.deallocate()
    }
    yaml_parser_set_input_string(parser, input, bytes.count)
    var (found, depth): ([(token: Token, line: Int)], Int) = ([], 0)
    // Nothing deeper can be an input, and libyaml takes quadratic time for deep nesting.
    while depth <= 2 {
      var event: yaml_event_t = yaml_event_t()
      guard yaml_parser_parse(parser, &event) == 1 else {
        let cause: String = parser.pointee.problem.map { String(cString: $0) } ?? "it can't be read"
        throw Refusal(
          reason: "line \(parser.pointee.problem_mark.line + 1) is not valid YAML: \(cause)")
      }
      defer { yaml_event_delete(&event) }
      if event.type == YAML_STREAM_END_EVENT { break }
      guard let token = token(of: event) else { continue }
      found.append((token, Int(event.start_mark.line) + 1))
      switch token {
      case .mapping, .list: depth += 1
      case .end: depth -= 1
      case .text, .document, .alias, .tagged: break
      }
    }
    return found
  }

  private static func token(of event: yaml_event_t) -> Token? {
    switch event.type {
    case YAML_SCALAR_EVENT:
      guard event.data.scalar.tag == nil, event.data.scalar.anchor == nil else { return .tagged }
      let bytes: UnsafeBufferPointer<UInt8> = .init(
        start: event.data.scalar.value, count: event.data.scalar.length)
      return .text(
        String(decoding: bytes, as: UTF8.self),
        isPlain: event.data.scalar.style == YAML_PLAIN_SCALAR_STYLE)
    case YAML_MAPPING_START_EVENT: return .mapping
    case YAML_SEQUENCE_START_EVENT: return .list
    case YAML_MAPPING_END_EVENT, YAML_SEQUENCE_END_EVENT: return .end
    case YAML_DOCUMENT_START_EVENT: return .document
    case YAML_ALIAS_EVENT: return .alias
    default: return nil
    }
  }
}
