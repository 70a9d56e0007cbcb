/// Text with the colours that a program has chosen by SGR sequences (`ESC [ 31 m`). Other control sequences remain part of
/// the text, for `Printable` to make them harmless.
package struct ColouredText {
  package private(set) var spans: [(text: String, tone: Tone?)] = []

  package init(_ text: some StringProtocol) {
    var (tone, isBold): (Tone?, Bool) = (nil, false)
    let pieces = text.unicodeScalars.split(separator: "\u{1B}", omittingEmptySubsequences: false)
    for (position, piece) in pieces.enumerated() {
      var shown = String(String.UnicodeScalarView(piece))
      let codes = piece.dropFirst().prefix { "0"..."9" ~= $0 || $0 == ";" || $0 == ":" }
      let rest = piece.dropFirst(1 + codes.count)
      // `K` erases the rest of the line; grep and gcc add it to every colour.
      if position > 0, piece.first == "[", rest.first == "m" || rest.first == "K" && codes.isEmpty {
        if rest.first == "m" { Self.apply(String(String.UnicodeScalarView(codes)), &tone, &isBold) }
        shown = String(String.UnicodeScalarView(rest.dropFirst()))
      } else if position > 0, piece.starts(with: "(B".unicodeScalars) {
        // `tput sgr0` also selects the ASCII character set.
        shown = String(String.UnicodeScalarView(piece.dropFirst(2)))
      } else if position > 0 {
        shown = "\u{1B}" + shown
      }
      if !shown.isEmpty { spans.append((shown, tone ?? (isBold ? .strong : nil))) }
    }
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
