/// A wildcard for a whole name, or after `~` a regular expression for its beginning. Guests write them, so both become
/// `InputPattern`s, which don't backtrack.
struct NameMatcher {
  private var alternatives: [InputPattern] = []

  /// Nil for a plain name.
  init?(_ text: String) throws(HostPattern.Problem) {
    guard text.first == "~" || text.contains(where: "*?[".contains) else { return nil }
    do {
      for source in text.first == "~" ? Self.fromRegex(text.dropFirst()) : [Self.fromWildcard(text)]
      {
        alternatives.append(try InputPattern(source))
      }
    } catch {
      throw .invalid(text, reason: error.summary)
    }
  }

  func matches(_ name: String) -> Bool { alternatives.contains { $0.matches(name) } }

  private static func fromWildcard(_ text: String) -> String {
    var isInBrackets = false
    return text.replacing("[!", with: "[^").map { character -> String in
      defer { if character == "[" || character == "]" { isInBrackets = character == "[" } }
      if isInBrackets || character == "[" || character.isLetter || character.isNumber {
        return String(character)
      }
      return character == "*" ? ".*" : character == "?" ? "." : "\\\(character)"
    }.joined()
  }

  private static func fromRegex(_ text: Substring) -> [String] {
    let classes: [Character: String] = ["d": "0-9", "w": "0-9A-Za-z_"]
    var (rest, source, isInBrackets) = (text.replacing("(?:", with: "("), "", false)
    while let character = rest.popFirst() {
      if character == "\\", let next = rest.popFirst() {
        source += classes[next].map { isInBrackets ? $0 : "[\($0)]" } ?? "\\\(next)"
        continue
      }
      if character == "[" || character == "]" { isInBrackets = character == "[" }
      source.append(character)
    }
    return source.splitOutsideBrackets { $0 == "|" }.map { $0.hasSuffix("$") ? $0 : $0 + ".*" }
  }
}
