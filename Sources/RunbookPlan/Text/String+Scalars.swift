/// For text that another program will parse. `replacing` and `split` compare whole characters, so they overlook a quote
/// that a combining mark follows, and the line feed of CRLF. These methods compare scalars.
extension StringProtocol {
  /// The text with each of these scalars replaced, in one pass.
  package func escaping(_ replacements: [Unicode.Scalar: String]) -> String {
    var result: String = ""
    for scalar in unicodeScalars {
      if let replacement = replacements[scalar] {
        result += replacement
      } else {
        result.unicodeScalars.append(scalar)
      }
    }
    return result
  }

  /// The pieces between the separators, empty ones included.
  package func pieces(between separator: Unicode.Scalar, maxSplits: Int = .max) -> [String] {
    unicodeScalars.split(maxSplits: maxSplits, omittingEmptySubsequences: false) { $0 == separator }
      .map { String(String.UnicodeScalarView($0)) }
  }
}
