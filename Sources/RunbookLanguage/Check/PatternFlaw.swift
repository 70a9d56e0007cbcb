/// The first thing in an extended regular expression that `grep -E` rejects, or reads otherwise than Perl would.
struct PatternFlaw {
  let summary: String
  let help: String

  private static let classes: Set<String> = [
    "alnum", "alpha", "blank", "cntrl", "digit", "graph", "lower", "print", "punct", "space",
    "upper", "xdigit",
  ]
  /// The letters after a backslash that GNU grep knows.
  private static let escapes: String = "bBsSwW"
  private static let replacements: [Character: String] = [
    "d": "[0-9]", "D": "[^0-9]", "t": "[[:blank:]]", "h": "[[:blank:]]",
  ]

  private init(_ summary: String, help: String) {
    self.summary = summary
    self.help = help
  }

  init?(in pattern: String) {
    var (rest, open, closed) = (pattern[...], 0, 0)
    while let character = rest.popFirst() {
      var flaw: PatternFlaw?
      switch character {
      case "\\": flaw = Self.escape(rest.popFirst(), groups: closed)
      case "[": flaw = Self.brackets(&rest)
      case "{": flaw = Self.interval(rest)
      case "(":
        open += 1
        if rest.first == "?" {
          flaw = .init("`grep -E` has no `(?…)`", help: "use a plain group")
        }
      case ")" where open > 0: (open, closed) = (open - 1, closed + 1)
      default: break
      }
      if let flaw {
        self.init(flaw.summary, help: flaw.help)
        return
      }
    }
    guard open > 0 else { return nil }
    self.init("a `(` in this pattern is never closed", help: "write `[(]` for the character itself")
  }

  private static func escape(_ character: Character?, groups: Int) -> PatternFlaw? {
    guard let character else {
      return .init("this pattern ends with a backslash", help: "remove or double it")
    }
    guard character.isASCII else { return nil }
    if let group = character.wholeNumberValue, group > groups {
      return .init("`\\\(group)` refers to no group", help: "remove the backslash")
    }
    guard character.isLetter, !escapes.contains(character) else { return nil }
    return .init(
      "`grep -E` reads `\\\(character)` as the letter \(character)",
      help: replacements[character].map { "write `\($0)`" }
        ?? "remove the backslash, or use a bracket expression")
  }

  private static func interval(_ rest: Substring) -> PatternFlaw? {
    let bounds = rest.prefix { $0 != "}" }.split(separator: ",").map { Int($0) }
    guard rest.contains("}"), bounds.count == 2, let least = bounds[0], let most = bounds[1],
      least > most
    else { return nil }
    return .init(
      "`{\(least),\(most)}` is an empty range", help: "put the smaller number first")
  }

  /// Consumes a bracket expression after its `[`.
  private static func brackets(_ rest: inout Substring) -> PatternFlaw? {
    let whole = rest.prefix { $0 != "]" }
    if whole.count > 2, whole.first == ":", whole.last == ":",
      classes.contains(String(whole.dropFirst().dropLast()))
    {
      return .init("a character class needs two pairs of brackets", help: "write `[[\(whole)]]`")
    }
    if rest.first == "^" { rest.removeFirst() }
    var isFirst = true
    while let character = rest.popFirst() {
      if character == "]", !isFirst { return nil }
      isFirst = false
      if character == "[", let mark = rest.first, ":.=".contains(mark),
        let end = rest.dropFirst().firstRange(of: "\(mark)]")
      {
        let name = String(rest.dropFirst()[..<end.lowerBound])
        if mark == ":", !classes.contains(name) {
          return .init(
            "there is no character class `[:\(name):]`",
            help: "use one such as `[:space:]` or `[:digit:]`")
        }
        rest = rest[end.upperBound...]
      } else if rest.first == "-", let last = rest.dropFirst().first, last != "]", last != "[" {
        if let low = character.asciiValue, let high = last.asciiValue, low > high {
          return .init(
            "`\(character)-\(last)` is an empty range",
            help: "put a literal `-` last in the brackets")
        }
        rest = rest.dropFirst(2)
      }
    }
    return .init(
      "a `[` in this pattern is never closed", help: "write `[[]` for the character itself")
  }
}
