import RunbookCore

/// Which lines of a configuration belong to which environment. Unlike `ConfigurationFile`, it takes any text, so that a
/// version with a mistake can be compared with the last good one.
struct ConfigurationOutline {
  /// A heading and the lines under it, without comments and without spaces around their first `=`.
  private struct Block {
    /// The words of the heading, in lower case.
    let heading: [String]
    var lines: [String] = []

    /// A mistyped heading counts too, unless it looks like a schedule's or an alert's.
    var isForEnvironment: Bool {
      let others: [String] = ["schedule", "alert"]
      return heading.count > 1 && !others.contains(heading[0])
        && Suggestion.nearest(to: heading[0], among: others) == nil
    }
  }

  private var blocks: [Block] = [Block(heading: [])]

  init(_ text: String) {
    for whole in text.split(whereSeparator: \.isNewline) {
      let line = String(whole).trimmed
      if line.isEmpty || line.hasPrefix("#") { continue }
      // No setting has two words or a bracket without an `=`, so that is a heading which lacks a bracket.
      let isBare = !line.contains("=") && (line.hasSuffix("]") || line.hasPrefix("environment "))
      if line.hasPrefix("[") || isBare {
        let words = line.lowercased().prefix { $0 != "#" }.split {
          !$0.isLetter && !$0.isNumber && $0 != "-" && $0 != "_"
        }
        blocks.append(
          Block(heading: words.map(String.init), lines: [line.filter { !$0.isWhitespace }]))
      } else {
        blocks[blocks.count - 1].lines.append(
          line.pieces(between: "=", maxSplits: 1).map(\.trimmed).joined(separator: "="))
      }
    }
  }

  /// The names in the headings of environments.
  var names: [String] { blocks.filter(\.isForEnvironment).map { $0.heading[1] }.withoutRepeats }

  /// Nil if no heading names the environment.
  func lines(of name: String) -> [String]? {
    let own = blocks.filter {
      $0.isForEnvironment ? $0.heading.dropFirst().contains(name) : $0.heading == [name]
    }
    return own.isEmpty ? nil : own.flatMap(\.lines).sorted()
  }

  /// The windows and freezes that stand in none of these environments, nor in a new one.
  func strayRules(among known: [String]) -> [String] {
    blocks.filter { !$0.isForEnvironment && !known.contains($0.heading.joined(separator: " ")) }
      .flatMap(\.lines).filter { line in
        let (word, rules) = (
          String(line.lowercased().prefix(while: \.isLetter)), ["freeze", "window"]
        )
        return rules.contains(word) || Suggestion.nearest(to: word, among: rules) != nil
      }
  }
}
