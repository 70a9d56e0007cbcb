import RunbookCore

/// A piece of HTML. Interpolated strings are always escaped, so text from a host, a file or a person can
/// never become markup:
///
///     let cell: Markup = "<td>\(host.name)</td>"
package struct Markup: ExpressibleByStringInterpolation, Hashable, Sendable {
  package private(set) var text: String

  package init(stringLiteral text: String) { self.text = text }
  package init(stringInterpolation: StringInterpolation) { text = stringInterpolation.text }

  package static func + (a: Markup, b: Markup) -> Markup { "\(a)\(b)" }
  package static func += (a: inout Markup, b: Markup) { a.text += b.text }

  package var isEmpty: Bool { text.isEmpty }

  package func replacing(_ part: Markup, with other: Markup) -> Markup {
    // By bytes: comparing the characters of a page takes longer than rendering it.
    let (bytes, wanted) = (Array(text.utf8), Array(part.text.utf8))
    var (replaced, start, index) = ([UInt8](), 0, 0)
    while let head = wanted.first, index < bytes.count {
      if bytes[index] == head, bytes[index...].starts(with: wanted) {
        replaced += bytes[start..<index] + other.text.utf8
        index += wanted.count
        start = index
      } else {
        index += 1
      }
    }
    if start == 0 { return self }
    return Markup(stringLiteral: String(decoding: replaced + bytes[start...], as: UTF8.self))
  }

  package struct StringInterpolation: StringInterpolationProtocol {
    fileprivate var text = ""

    package init(literalCapacity: Int, interpolationCount: Int) {
      text.reserveCapacity(literalCapacity + 16 * interpolationCount)
    }

    package mutating func appendLiteral(_ literal: String) { text += literal }
    package mutating func appendInterpolation(_ raw: String) { text += Markup.escaped(raw) }
    package mutating func appendInterpolation(_ number: Int) { text += String(number) }
    package mutating func appendInterpolation(_ markup: Markup) { text += markup.text }
    package mutating func appendInterpolation(_ all: [Markup]) {
      for markup in all { text += markup.text }
    }
    /// Nil adds nothing.
    package mutating func appendInterpolation(_ markup: Markup?) { text += markup?.text ?? "" }
  }

  /// Escapes HTML and makes control characters visible, except newlines.
  static func escaped(_ raw: String) -> String {
    if raw.utf8.allSatisfy({ (0x20..<0x7F).contains($0) && !isSpecial[Int($0)] }) { return raw }
    return raw.pieces(between: "\n").map { line in
      let line = Printable.text(line)
      guard line.utf8.contains(where: { special[$0] != nil }) else { return line }
      var result: [UInt8] = []
      for byte in line.utf8 {
        if let entity = special[byte] { result += entity } else { result.append(byte) }
      }
      return String(decoding: result, as: UTF8.self)
    }.joined(separator: "\n")
  }

  private static let isSpecial: [Bool] = (UInt8.min...UInt8.max).map { special[$0] != nil }
  private static let special: [UInt8: [UInt8]] = [
    UInt8(ascii: "&"): Array("&amp;".utf8), UInt8(ascii: "<"): Array("&lt;".utf8),
    UInt8(ascii: ">"): Array("&gt;".utf8), UInt8(ascii: "\""): Array("&quot;".utf8),
    UInt8(ascii: "'"): Array("&#39;".utf8),
  ]
}

extension Markup {
  /// The sub-path under which the current request is served, such as `/reprise`; usually empty.
  package static let root: TaskLocal<String> = TaskLocal(wrappedValue: "")

  /// A percent-encoded path and query, as `reprise serve` parses them.
  package static func address(_ path: String..., query: [(String, String)] = []) -> String {
    address(path, query)
  }

  package static func address(_ path: [String], query: [String: String]) -> String {
    address(path, query.sorted { $0.key < $1.key }.map { ($0.key, $0.value) })
  }

  private static func address(_ path: [String], _ query: [(String, String)]) -> String {
    let query = query.filter { !$0.1.isEmpty }
    let place = path.isEmpty ? "/" : path.map { "/" + $0.percentEncoded() }.joined()
    return root.get() + place + (query.isEmpty ? "" : "?")
      + query.map { "\($0.0.percentEncoded())=\($0.1.percentEncoded())" }.joined(separator: "&")
  }

  /// A state's coloured sign, with a label for screen readers.
  package static func sign(_ shown: ShownState, _ words: ReportWords) -> Markup {
    let glyph = shown.glyph
    return """
      <span class="sign \(glyph.tone.name)" role="img" aria-label="\(words.shown(shown))" \
      title="\(words.shown(shown))">\(glyph.sign)</span>
      """
  }

  /// Lines as a terminal shows them, with their colours.
  package static func lines(_ lines: [Line]) -> Markup {
    let text = lines.map { line -> Markup in
      let spans = line.spans.map { span -> Markup in
        guard let tone = span.tone else { return "\(span.text)" }
        return "<span class=\"\(tone.name)\">\(span.text)</span>"
      }
      return "\(spans)\n"
    }
    return "<pre>\(text)</pre>"
  }
}
