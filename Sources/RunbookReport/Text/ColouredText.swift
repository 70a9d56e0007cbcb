import RunbookCore

/// Text with the colours that a program has chosen by `ColourCode`s. The escape character of any other sequence becomes
/// `^[`, so that its remains can't form a new code.
package struct ColouredText {
  package private(set) var spans: [(text: String, tone: Tone?)] = []

  package init(_ text: some StringProtocol) {
    var (tone, isBold): (Tone?, Bool) = (nil, false)
    var rest: ArraySlice<UInt8> = ArraySlice(text.utf8)
    while !rest.isEmpty {
      if case .code(let length) = ColourCode.match(rest) {
        let code: ArraySlice<UInt8> = rest.prefix(length)
        if code.last == UInt8(ascii: "m") {
          Self.apply(String(decoding: code.dropFirst(2).dropLast(), as: UTF8.self), &tone, &isBold)
        }
        rest = rest.dropFirst(length)
        continue
      }
      let end: Int = rest.dropFirst().firstIndex(of: ColourCode.escape) ?? rest.endIndex
      let shown: ArraySlice<UInt8> =
        rest.first == ColourCode.escape
        ? ArraySlice("^[".utf8) + rest[..<end].dropFirst() : rest[..<end]
      spans.append((String(decoding: shown, as: UTF8.self), tone ?? (isBold ? .strong : nil)))
      rest = rest[end...]
    }
  }

  /// What a host printed, without its colours.
  package static func plain(_ text: some StringProtocol) -> String {
    text.utf8.contains(ColourCode.escape) ? ColouredText(text).plain : String(text)
  }

  package var plain: String { spans.map(\.text).joined() }

  package var markup: Markup { markup { "\($0)" } }

  package func markup(_ content: (String) -> Markup) -> Markup {
    "\(spans.map { span -> Markup in span.tone.map { "<span class=\"\($0.name)\">\(content(span.text))</span>" } ?? content(span.text) })"
  }

  private static func apply(_ codes: String, _ tone: inout Tone?, _ isBold: inout Bool) {
    var rest = codes.split(separator: ";", omittingEmptySubsequences: false).map {
      $0.isEmpty ? 0 : Int($0) ?? -1
    }[...]
    while let code = rest.popFirst() {
      switch code {
      case 0: (tone, isBold) = (nil, false)
      case 1: isBold = true
      case 22: (tone, isBold) = (tone == .quiet ? nil : tone, false)
      case 2, 90: tone = .quiet
      case 31, 91: tone = .bad
      case 32, 92: tone = .good
      case 33, 93: tone = .attention
      case 34, 36, 94, 96: tone = .active
      case 35, 95: tone = .doubt
      case 30, 37, 39, 97: tone = nil
      // A colour of a palette, or in RGB: its numbers are no codes.
      case 38, 48, 58: rest = rest.dropFirst(rest.first == 5 ? 2 : 4)
      default: break
      }
    }
  }
}
