import RunbookCore

/// Keeps the text of hosts and people from becoming markup or a mention in a chat.
///
/// These functions work on Unicode scalars, as the chats' parsers do: a combining mark after `<`
/// must not hide it.
enum ChatText {
  /// U+2060 WORD JOINER is invisible, and ends a token for a parser.
  private static let joiner: Unicode.Scalar = "\u{2060}"
  private static let broadcasts: [String] = ["all", "channel", "everyone", "here"]

  /// Breaks up mentions, tags, labelled links and placeholders without changing how the text looks.
  static func inert(_ text: String) -> String {
    let scalars = Array(text.unicodeScalars)
    var result = ""
    for (position, scalar) in scalars.enumerated() {
      result.unicodeScalars.append(scalar)
      if opensMarkup(scalar, after: scalars[..<position], before: scalars[(position + 1)...]) {
        result.unicodeScalars.append(joiner)
      }
    }
    return result
  }

  /// Undoes `inert`, so that a command can be copied from the text.
  static func withoutJoiners(_ text: String) -> String {
    String(text.unicodeScalars.filter { $0 != joiner })
  }

  /// For a receiver whose syntax is unknown: `<URL|label>` loses its separator.
  static func withoutLinkLabels(_ text: String) -> String {
    var isInBrackets = false
    let scalars = Array(text.unicodeScalars)
    let lastClosing = scalars.lastIndex(of: ">") ?? 0
    var result = ""
    for (position, scalar) in scalars.enumerated() {
      if scalar == "<" || scalar == ">" { isInBrackets = scalar == "<" && position < lastClosing }
      result.unicodeScalars.append(scalar == "|" && isInBrackets ? "¦" : scalar)
    }
    return result
  }

  /// Slack decodes these three entities and no others.
  static func withEntities(_ text: String) -> String {
    text.unicodeScalars.map { entities[$0] ?? String($0) }.joined()
  }

  /// Escapes Markdown, except inside a plain URL, which a backslash would break.
  static func withMarkdownEscapes(_ text: String) -> String {
    text.unicodeScalars.split(separator: " ", omittingEmptySubsequences: false).map { word in
      if isPlainURL(word) { return String(word) }
      return word.map { scalar -> String in
        // `inert` spares the `@` after a masked password, but Mattermost would see a mention there.
        if scalar == "*" { return "\\*" + String(joiner) }
        if "\\`_~[]#|$".unicodeScalars.contains(scalar) { return "\\" + String(scalar) }
        return entities[scalar] ?? String(scalar)
      }.joined()
    }.joined(separator: " ")
  }

  /// Drops the middle of a long text, because a question and its warnings stand at the end.
  static func shortened(_ text: String, toScalars limit: Int) -> String {
    let scalars = text.unicodeScalars
    guard scalars.count > limit else { return text }
    let tail = limit * 2 / 5
    let (start, end) = (scalars.prefix(limit - tail), scalars.suffix(tail))
    // Only a very long word is cut.
    return String(start.suffix(100).lastIndex(where: isBlank).map { start[..<$0] } ?? start) + " … "
      + String(end.prefix(100).firstIndex(where: isBlank).map { end[$0...].dropFirst() } ?? end)
  }

  private static func isBlank(_ scalar: Unicode.Scalar) -> Bool { scalar == " " || scalar == "\n" }

  private static let entities: [Unicode.Scalar: String] = ["&": "&amp;", "<": "&lt;", ">": "&gt;"]

  private static func opensMarkup(
    _ scalar: Unicode.Scalar, after head: ArraySlice<Unicode.Scalar>,
    before tail: ArraySlice<Unicode.Scalar>
  ) -> Bool {
    guard let next = tail.first, next != " ", next != joiner else { return false }
    switch scalar {
    case "<": return true
    case "]": return next == "("
    case "{": return next == "{"
    case "&": return next == "#" || tail.starts(with: "commat;".unicodeScalars)
    case "@":
      let name = String(String.UnicodeScalarView(tail.prefix(8))).lowercased()
      if broadcasts.contains(where: name.hasPrefix) { return true }
      // `ada@desk` and `app:***@db` are addresses.
      let isAddress = head.last.map { $0.isASCII && isAlphanumeric($0) } ?? false
      return !isAddress && !head.suffix(4).elementsEqual(":***".unicodeScalars)
    default: return false
    }
  }

  private static func isPlainURL(_ word: Substring.UnicodeScalarView) -> Bool {
    ["http://", "https://"].contains { word.starts(with: $0.unicodeScalars) }
      && word.allSatisfy { isAlphanumeric($0) || "-._/:?=&%#+,".unicodeScalars.contains($0) }
  }

  private static func isAlphanumeric(_ scalar: Unicode.Scalar) -> Bool {
    scalar.properties.isAlphabetic || ("0"..."9").contains(scalar)
  }
}
