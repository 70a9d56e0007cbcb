import RunbookCore

/// Makes text safe to display, so that a host's output can't control the terminal.
package enum Printable {
  /// Shows control characters in caret notation (`^[`) and bidirectional controls as code points. A tab
  /// becomes a blank.
  package static func text(_ text: some StringProtocol) -> String {
    guard text.unicodeScalars.contains(where: isUnfit) else { return String(text) }
    var result = ""
    for scalar in text.unicodeScalars {
      switch scalar.value {
      case 0x09: result += " "
      case 0..<0x20: result += "^" + String(UnicodeScalar(UInt8(scalar.value) + 0x40))
      case 0x7F: result += "^?"
      default:
        if isUnfit(scalar) {
          result += "<" + String(scalar.value, radix: 16, uppercase: true) + ">"
        } else {
          result.unicodeScalars.append(scalar)
        }
      }
    }
    return result
  }

  /// Bytes from a host as text, without colours. What is not UTF-8 is replaced.
  package static func text(bytes: some Collection<UInt8>) -> String {
    text(ColouredText.plain(String(decoding: bytes, as: UTF8.self)))
  }

  /// A line that an action printed. A shell's error message starts with the supervisor's internal file names
  /// and line numbers. They mean nothing to the operator, so they are removed, as are colours.
  ///
  ///     ./run.0000000004294967297.8612: 5: /…/t.0000000004294967297.8612.1: psql: not found
  package static func line(_ bytes: some Collection<UInt8>) -> String {
    line(String(decoding: bytes, as: UTF8.self)[...])
  }

  private static func line(_ printed: Substring) -> String {
    let line: String = ColouredText.plain(printed)
    var parts = line.split(separator: ": ", omittingEmptySubsequences: false)[...]
    guard parts.count > 1, parts.first.map(isOurFile) ?? false else { return text(line) }
    while parts.count > 1, let part = parts.first, isOurFile(part) || isLineNumber(part) {
      parts.removeFirst()
    }
    return text(parts.joined(separator: ": "))
  }

  private static func isOurFile(_ path: Substring) -> Bool {
    let parts = path.drop { $0 == "." }.split(separator: "/").last?.split(separator: ".") ?? []
    return parts.count > 2 && (parts[0] == "run" || parts[0] == "t") && parts[1].count == 19
      && parts.dropFirst().allSatisfy { $0.allSatisfy(\.isNumber) }
  }

  private static func isLineNumber(_ text: Substring) -> Bool {
    (text.hasPrefix("line ") ? text.dropFirst(5) : text).allSatisfy(\.isNumber)
  }

  /// The first non-blank line, and whether there are more.
  package static func firstLine(_ bytes: [UInt8]) -> (text: String, hasMore: Bool) {
    let lines: [Substring] = filledLines(bytes)
    return (line(lines.first ?? ""), lines.count > 1)
  }

  /// All lines that say something, each like `firstLine`.
  static func lines(_ bytes: [UInt8]) -> [String] { filledLines(bytes).map { line($0) } }

  private static func filledLines(_ bytes: [UInt8]) -> [Substring] {
    ColouredText.plain(String(decoding: bytes, as: UTF8.self))
      .split(whereSeparator: \.isNewline)
      .filter { !$0.allSatisfy(\.isWhitespace) }
      // Where a machine's own name is not in its /etc/hosts, sudo says so before anything else.
      .filter { !$0.hasPrefix("sudo: unable to resolve host") }
  }

  /// Columns that a terminal needs.
  package static func width(_ text: some StringProtocol) -> Int {
    if text.utf8.allSatisfy({ $0 < 0x80 }) { return text.utf8.count }
    return text.reduce(0) { $0 + width($1) }
  }

  static func width(_ character: Character) -> Int {
    guard let scalar = character.unicodeScalars.first else { return 0 }
    switch scalar.value {
    case 0x0300...0x036F, 0x200B...0x200D, 0xFE00...0xFE0F: return 0
    case 0x1100...0x115F, 0x2E80...0xA4CF, 0xAC00...0xD7A3, 0xF900...0xFAFF, 0xFE30...0xFE4F,
      0xFF00...0xFF60, 0xFFE0...0xFFE6, 0x1F300...0x1FAFF, 0x20000...0x3FFFD:
      return 2
    default: return 1
    }
  }

  /// The beginning of a text that needs at most `width` columns.
  package static func head(of text: String, width limit: Int) -> String {
    var room = limit
    var result = ""
    for character in text {
      room -= width(character)
      if room < 0 { break }
      result.append(character)
    }
    return result
  }

  /// The whole text if it fits; otherwise the words that do, and `…`.
  package static func words(of text: String, width limit: Int) -> String {
    guard width(text) > limit else { return text }
    let start = head(of: text, width: limit - 1)
    return (start.lastIndex(of: " ").map { start[...$0] } ?? start[...]) + "…"
  }

  /// Replaces non-ASCII characters one for one, for a terminal without UTF-8: `Vérification` becomes
  /// `Verification`.
  static func ascii(_ text: String) -> String {
    if text.utf8.allSatisfy({ $0 < 0x80 }) { return text }
    return String(text.map { $0.isASCII ? $0 : likenesses[$0] ?? "?" })
  }

  /// ASCII look-alikes for our own signs and for accented Latin letters.
  private static let likenesses: [Character: Character] = {
    var result: [Character: Character] = [
      "⊘": "/", "✓": "+", "▶": ">", "▷": ")", "✗": "x", "↩": "<", "·": ".", "→": ">", "…": "~", "–": "-",
      "—": "-",
      "’": "'",
      "‘": "'", "“": "\"", "”": "\"", "«": "\"", "»": "\"", "\u{A0}": " ", "\u{202F}": " ",
    ]
    for (plain, letters) in [
      ("a", "àáâãäå"), ("c", "ç"), ("e", "èéêë"), ("i", "ìíîï"), ("n", "ñ"), ("o", "òóôõöø"),
      ("u", "ùúûü"), ("y", "ýÿ"), ("A", "ÀÁÂÃÄÅ"), ("C", "Ç"), ("E", "ÈÉÊË"), ("I", "ÌÍÎÏ"),
      ("N", "Ñ"), ("O", "ÒÓÔÕÖØ"), ("U", "ÙÚÛÜ"), ("Y", "Ý"),
    ] as [(Character, String)] {
      for letter in letters { result[letter] = plain }
    }
    return result
  }()

  static func isUnfit(_ scalar: UnicodeScalar) -> Bool {
    switch scalar.value {
    case 0..<0x20, 0x7F..<0xA0, 0x061C, 0x200E, 0x200F, 0x2028...0x202E, 0x2066...0x2069, 0xFEFF:
      true
    default: false
    }
  }
}
