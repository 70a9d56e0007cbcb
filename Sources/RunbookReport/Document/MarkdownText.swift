import RunbookCore

/// Escapes text so that CommonMark and GitHub render it as typed.
enum MarkdownText {
  /// One line, which also fits a heading or a table cell.
  static func inline(_ raw: String) -> String {
    // By scalar: a combining mark must not hide the character before it.
    let scalars = Array(printable(raw).unicodeScalars)
    let mayBeMath = scalars.count { $0 == "$" } > 1
    func isAlphanumeric(_ index: Int) -> Bool {
      guard scalars.indices.contains(index) else { return false }
      return Character(scalars[index]).isLetter || Character(scalars[index]).isNumber
    }
    var result = String.UnicodeScalarView()
    for (index, scalar) in scalars.enumerated() {
      let isMarkup =
        switch scalar {
        case "\\", "|", "<", ">", "`", "*", "[", "~": true
        case "_": !(isAlphanumeric(index - 1) && isAlphanumeric(index + 1))
        case "&": isAlphanumeric(index + 1) || scalars[(index + 1)...].first == "#"
        case "#": !isAlphanumeric(index + 1)
        case "$": mayBeMath
        default: false
        }
      if isMarkup { result.append("\\") }
      result.append(scalar == "\n" ? " " : scalar)
    }
    return String(result)
  }

  /// Several lines, none of which starts a list, a heading or a code block.
  static func paragraphs(_ raw: String) -> String {
    raw.pieces(between: "\n").map { line -> String in
      var text = inline(String(line.drop(while: \.isWhitespace))).unicodeScalars
      if let mark = text.firstIndex(where: { !Character($0).isNumber }),
        (mark == text.startIndex ? "-+=:" : ".)").unicodeScalars.contains(text[mark])
      {
        text.insert("\\", at: mark)
      }
      return String(text)
    }.joined(separator: "\n")
  }

  /// A code span, for use outside tables.
  static func code(_ raw: String) -> String {
    let ticks = backticks(around: raw, atLeast: 1)
    let padding = ticks.count > 1 ? " " : ""
    return "\(ticks)\(padding)\(printable(raw).replacing("\n", with: " "))\(padding)\(ticks)"
  }

  /// A fenced block. Each line is indented by one space, which renderers remove, so that no line can be
  /// mistaken for the marker that ends the report's section in a user's file.
  static func fenced(_ raw: String) -> [String] {
    let fence = backticks(around: raw, atLeast: 3)
    let lines = printable(raw).split(separator: "\n", omittingEmptySubsequences: false)
    return ([fence] + lines.map(String.init) + [fence]).map { " " + $0 }
  }

  private static func backticks(around text: String, atLeast minimum: Int) -> String {
    let longest = text.utf8.split { $0 != UInt8(ascii: "`") }.map(\.count).max() ?? 0
    return String(repeating: "`", count: max(minimum, longest + 1))
  }

  /// Replaces control characters with visible symbols.
  private static func printable(_ text: String) -> String {
    let scalars = text.unicodeScalars.map { scalar -> Unicode.Scalar in
      if scalar == "\n" || scalar == "\t" { return scalar }
      if scalar.value < 0x20 { return Unicode.Scalar(0x2400 + scalar.value) ?? " " }
      return (0x7f...0x9f).contains(scalar.value) ? "\u{fffd}" : scalar
    }
    return String(String.UnicodeScalarView(scalars))
  }
}
