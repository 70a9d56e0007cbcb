import RunbookReport

/// Text as shells and the lexer see it. To `Character`, a quote with a combining mark after it is not a quote.
extension StringProtocol {
  var lines: [String] {
    utf8.split(separator: 0x0A, omittingEmptySubsequences: false)
      .map { String(decoding: $0, as: UTF8.self) }
  }

  /// The parts between blanks and line breaks.
  var words: [String] {
    utf8.split { $0 == 0x20 || $0 == 0x09 || $0 == 0x0A }.map {
      String(decoding: $0, as: UTF8.self)
    }
  }

  /// The runs of ASCII letters, digits and `_`.
  var identifiers: [String] {
    utf8.split { !$0.isOfIdentifier }.map { String(decoding: $0, as: UTF8.self) }
  }

  func has(_ part: String) -> Bool { Array(utf8).firstRange(of: Array(part.utf8)) != nil }

  func has(anyOf signs: String) -> Bool {
    unicodeScalars.contains(where: signs.unicodeScalars.contains)
  }

  /// The text as a string of the runbook language, with control characters made visible.
  var literal: String {
    var result: String.UnicodeScalarView = "\"".unicodeScalars
    for scalar in unicodeScalars {
      switch scalar {
      case "\\", "\"": result += ["\\", scalar]
      case "$": result += "$$".unicodeScalars
      case "\n": result += "\\n".unicodeScalars
      case "\t": result += "\\t".unicodeScalars
      case " "..."~": result.append(scalar)
      // The caret notation of U+001C has a backslash.
      case "\u{1C}": result += "^\\\\".unicodeScalars
      default: result += Printable.text(String(scalar)).unicodeScalars
      }
    }
    return String(result) + "\""
  }
}

extension UInt8 {
  var isLetter: Bool { (0x61...0x7A).contains(self | 0x20) }
  var isDigit: Bool { (0x30...0x39).contains(self) }
  var isOfIdentifier: Bool { isLetter || isDigit || self == 0x5F }
}
