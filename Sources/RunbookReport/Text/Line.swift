import RunbookCore

/// One line for a screen: pieces of text with their tones, laid out before it is known how wide the
/// screen is and what it can show.
package struct Line: Codable, Hashable, Sendable, ExpressibleByStringLiteral {
  package struct Span: Codable, Hashable, Sendable {
    package var text: String
    package var tone: Tone?
    /// Never converted to ASCII, whatever the locale.
    var isExact = false
  }
  package private(set) var spans: [Span] = []
  var isProse: Bool = false
  var fold: Fold?
  /// Its last span is a command, which a narrow terminal puts on a line of its own.
  var endsWithCommand: Bool = false

  package init() {}
  package init(_ text: String, _ tone: Tone? = nil) { append(text, tone) }
  package init(stringLiteral text: String) { append(text) }

  /// Adds text with its control characters made visible, since it may come from a host or a file.
  package mutating func append(_ text: String, _ tone: Tone? = nil) {
    spans.append(Span(text: Printable.text(text), tone: tone))
  }

  /// Adds a command that is to be copied, or what an action printed: no letter of it may change.
  package mutating func append(exact text: String, _ tone: Tone? = nil) {
    spans.append(Span(text: Printable.text(text), tone: tone, isExact: true))
  }

  package mutating func append(_ glyph: StateGlyph) {
    spans.append(Span(text: glyph.sign, tone: glyph.tone))
  }

  package mutating func append(_ line: Line) { spans += line.spans }

  /// Blanks up to a column, and at least `gap` of them.
  package mutating func pad(to column: Int, gap: Int = 0) {
    spans.append(
      Span(text: String(repeating: " ", count: max(gap, column - width)), tone: nil))
  }

  package var width: Int { spans.reduce(0) { $0 + Printable.width($1.text) } }

  /// The text as it is written out, cut at `width` columns where it is given.
  package func rendered(_ style: Style, width: Int? = nil) -> String {
    var room = width ?? .max
    let isCut = width.map { self.width > $0 } ?? false
    if isCut { room -= 1 }
    var result = ""
    for span in spans {
      let text = isCut ? Printable.head(of: span.text, width: room) : span.text
      room -= isCut ? Printable.width(text) : 0
      result += style.paint(
        style.isUnicode || span.isExact ? text : Printable.ascii(text), span.tone)
      if isCut, text != span.text { break }
    }
    if isCut { result += style.isUnicode ? "…" : "~" }
    return result
  }
}

extension [Line] {
  /// All lines with a line end after each.
  package func rendered(_ style: Style, width: Int? = nil) -> String {
    let columns: Int = width == nil ? style.columns ?? .max : .max
    return flatMap { $0.wrapped(at: columns) }.map { $0.rendered(style, width: width) + "\n" }.joined()
  }
}

extension Line {
  /// A run's title followed by `facts`. If the line is too long, the title is cut rather than the facts.
  package init(title: String, _ facts: Line, width: Int?) {
    let width = width ?? .max
    let room = max(8, min(24, width / 3), width - facts.width)
    let isCut = Printable.width(title) > room
    self.init(isCut ? Printable.head(of: title, width: room - 1) + "…" : title, .strong)
    append(facts)
  }

  /// Appends a text that may have several lines. The further ones are indented, so that none of them can pass
  /// for a line of ours.
  package func continued(by text: String, _ tone: Tone? = nil, indent: Int = 4) -> [Line] {
    let parts: [String] = text.utf8.split(separator: 10, omittingEmptySubsequences: false).map {
      String(decoding: $0, as: UTF8.self)
    }
    var first: Line = self
    first.append(parts[0], tone)
    return [first]
      + parts.dropFirst().map { $0.isEmpty ? Line() : Line(String(repeating: " ", count: indent) + $0, tone) }
  }

  /// The screen width to assume when the real one is not known.
  static let usualWidth = 80

  /// Appends a command to copy, or puts it on a second line if it does not fit.
  package func ending(with command: String, onOwnLine: Bool = false, tone: Tone? = .strong) -> [Line] {
    var line = self
    if !onOwnLine, width + Printable.width(command) < Self.usualWidth {
      line.append(exact: command, tone)
      line.endsWithCommand = true
      return [line]
    }
    while line.spans.last?.text.last == " " { line.spans[line.spans.count - 1].text.removeLast() }
    var below = Line()
    below.append(exact: "  " + command, tone)
    return [line.asProse, below]
  }

  /// The two lines for a terminal that is narrower than `ending(with:)` has assumed.
  var withCommandBelow: [Line] {
    var lead: Line = Line()
    lead.spans = Array(spans.dropLast())
    return lead.ending(with: spans.last?.text ?? "", onOwnLine: true, tone: spans.last?.tone)
  }
}
