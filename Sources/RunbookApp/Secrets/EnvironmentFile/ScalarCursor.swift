/// A position in a text, with its line number.
struct ScalarCursor {
  private(set) var rest: Substring.UnicodeScalarView
  private(set) var line: Int = 1

  init(_ text: String) { rest = text[...].unicodeScalars }

  var peek: Unicode.Scalar? { rest.first }

  @discardableResult
  mutating func next() -> Unicode.Scalar? {
    guard let scalar = rest.first else { return nil }
    rest = rest.dropFirst()
    if scalar == "\n" { line += 1 }
    return scalar
  }

  /// Consumes the text if it comes next.
  mutating func take(_ text: String) -> Bool {
    guard rest.starts(with: text.unicodeScalars) else { return false }
    for _ in text.unicodeScalars { next() }
    return true
  }

  @discardableResult
  mutating func take(while matches: (Unicode.Scalar) -> Bool) -> String {
    var text = ""
    while let scalar = peek, matches(scalar) {
      text.unicodeScalars.append(scalar)
      next()
    }
    return text
  }

  /// Consumes the name of a shell variable; empty if none comes next.
  mutating func takeName() -> String {
    if let peek, Character(peek).isNumber { return "" }
    return take { $0 == "_" || $0.isASCII && (Character($0).isLetter || Character($0).isNumber) }
  }
}

extension Unicode.Scalar {
  func isOne(of scalars: String) -> Bool { scalars.unicodeScalars.contains(self) }
}
