import RunbookCore

/// The meaning that a colour gives to text. Colour must never be the only signal.
package enum Tone: String, Hashable, Sendable, Codable {
  case good = "32"
  case active = "36"
  case attention = "33"
  case doubt = "35"
  case bad = "31"
  case quiet = "2"
  case strong = "1"
}

extension Tone {
  /// The CSS class, such as `good`.
  package var name: String { "\(self)" }
}

/// The capabilities of the terminal or other output.
package struct Style: Hashable, Sendable {
  /// False if the locale isn't UTF-8: characters become ASCII look-alikes or `?`. Commands and the output of
  /// actions stay as they are.
  package var isUnicode: Bool
  package var isColored: Bool
  /// The terminal's width, at which prose is wrapped; nil for any other output.
  package var columns: Int?

  package init(isUnicode: Bool, isColored: Bool) {
    self.isUnicode = isUnicode
    self.isColored = isColored
  }

  /// For pipes and golden tests.
  package static let plain = Style(isUnicode: true, isColored: false)

  package func paint(_ text: String, _ tone: Tone?) -> String {
    guard isColored, let tone, !text.isEmpty else { return text }
    return "\u{1B}[\(tone.rawValue)m\(text)\u{1B}[0m"
  }
}
