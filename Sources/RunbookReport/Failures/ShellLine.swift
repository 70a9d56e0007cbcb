/// One line of shell code, in which variables can be replaced without changing what it does.
struct ShellLine {
  private let text: String

  init(_ text: String) { self.text = text }

  /// Replaces only what the shell would expand, and no variable that the line sets itself.
  func filled(_ value: (String) -> String?) -> String {
    guard text.contains("$") else { return text }
    let own: Set<Substring> = assigned
    var (result, rest): (String, Substring) = ("", text[...])
    // The quotes and parentheses that are open.
    var open: [Character] = []
    while let character = rest.first {
      if character == "$", open.last != "'",
        let match = rest.prefixMatch(of: #/\$(?:\{([A-Za-z_]\w*)\}|([A-Za-z_]\w*))/#),
        let name = match.1 ?? match.2, !own.contains(name), let known = value(String(name)),
        let written = Self.written(known, isQuoted: open.last == "\""),
        // An assignment does not split its value, and a value must not lengthen the name before it.
        open.last == "\"" || !known.contains(" ") || !result.contains(#/=\S*$/#),
        !result.contains(#/\$\w+$/#)
      {
        result += written
        rest = rest[match.range.upperBound...]
        continue
      }
      var length: Int = 1
      if open.last == "'" {
        if character == "'" { open.removeLast() }
      } else if character == "\\" || rest.hasPrefix("$$") {
        length = 2
      } else if rest.hasPrefix("$(") {
        open.append("(")
        length = 2
      } else if open.last == "\"" {
        if character == "\"" { open.removeLast() }
      } else if "'\"(".contains(character) {
        open.append(character)
      } else if character == ")" {
        _ = open.popLast()
      }
      result += rest.prefix(length)
      rest = rest.dropFirst(length)
    }
    return result
  }

  private var assigned: Set<Substring> {
    let settings: [Substring] = text.matches(
      of: #/(?:^|[;&|({]|\b(?:export|local|readonly|then|else|do) ) *(\w+)=/#
    ).map { $0.1 }
    let loops: [Substring] = text.matches(of: #/\bfor +(\w+) /#).map { $0.1 }
    let reads: [Substring] = text.matches(of: #/\bread +([\w \-]+)/#).flatMap {
      $0.1.split(separator: " ")
    }
    return Set(settings + loops + reads)
  }

  /// Nil if no text means the same there: outside quotes, the shell would take a `;` or a `>` for its own.
  private static func written(_ value: String, isQuoted: Bool) -> String? {
    if isQuoted { return value.map { "\"\\$`".contains($0) ? "\\\($0)" : String($0) }.joined() }
    let isPlain: Bool = value.allSatisfy {
      $0.isLetter || $0.isNumber || " _-+.,:/@%=*?".contains($0)
    }
    return isPlain && !value.isEmpty ? value : nil
  }
}
