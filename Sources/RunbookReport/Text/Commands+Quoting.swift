import RunbookCore

/// Words for a person to copy into sh, bash or zsh. A screen can't show control characters, so `printf` spells them out;
/// dash has no `$'…'`.
extension Commands {
  /// Quotes a word, if needed. Only `line` can spell out a line break at its end.
  package static func quoted(_ word: String) -> String { quoted(word, lastBreak: "'\n'") }

  /// A command on one printable line.
  package static func line(_ words: [String]) -> String {
    let command: String = words.map { quoted($0, lastBreak: #""${nl%.}""#) }.joined(separator: " ")
    // A command substitution loses the line breaks at its end.
    return words.contains { $0.utf8.last == 0x0A } ? #"nl=$(printf '\n.'); "# + command : command
  }

  private static func quoted(_ word: String, lastBreak: String) -> String {
    guard word.unicodeScalars.contains(where: Printable.isUnfit) else {
      return ShellQuoting.word(word)
    }
    let breaks: Int = word.utf8.reversed().prefix { $0 == 0x0A }.count
    if breaks > 0 {
      return quoted(String(word.unicodeScalars.dropLast(breaks)))
        + String(repeating: lastBreak, count: breaks)
    }
    // A format that starts with a dash would be an option.
    let format: String = word.unicodeScalars.enumerated()
      .map { $0 == 0 && $1 == "-" ? octal($1) : formatted($1) }.joined()
    return "\"$(printf '\(format)')\""
  }

  private static func formatted(_ scalar: Unicode.Scalar) -> String {
    switch scalar {
    case "\n": #"\n"#
    case "\t": #"\t"#
    case "\\": #"\\"#
    case "%": "%%"
    // History expansion does not understand the nested quotes.
    case "'", "\"", "!": octal(scalar)
    default: Printable.isUnfit(scalar) ? octal(scalar) : String(scalar)
    }
  }

  private static func octal(_ scalar: Unicode.Scalar) -> String {
    String(scalar).utf8.map { "\\\($0 >> 6)\($0 >> 3 & 7)\($0 & 7)" }.joined()
  }
}
