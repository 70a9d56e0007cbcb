import RunbookPlan

/// Names, where they are declared and where they are referred to.
struct NameParser: Grammar {
  let parser: Parser

  private static let reserved: [StaticString] = ["and", "or", "not", "in", "true", "false"]

  /// `[a-z][a-z0-9_]*`: the name of a value or group. These names become variables.
  ///
  /// - Parameter options: the option words that may follow the name.
  func valueName(
    _ what: String, before options: StaticString..., following: [Token.Kind] = []
  ) -> Name? {
    let isForgotten = cursor.isForgotten(before: options, following: following)
    return name(what, separator: UInt8(ascii: "_"), isForgotten: isForgotten)
  }

  /// `[a-z][a-z0-9-]*`: a step, phase, part or runbook.
  func stepName(_ what: String, before options: StaticString...) -> Name? {
    name(what, separator: UInt8(ascii: "-"), isForgotten: cursor.isForgotten(before: options))
  }

  /// Parses a reference to a name. The spelling is not checked here: a bad one fails the lookup.
  func reference(
    _ what: String, before options: StaticString..., beforeBlock: Bool = false,
    help: String? = nil
  ) -> Name? {
    guard cursor.isName(beforeBlock: beforeBlock), !cursor.isForgotten(before: options) else {
      errors.expected(what, help: help)
      return nil
    }
    let name = Name(text: cursor.text(current), range: current.range)
    if cursor.isDoubtful(current) { errors.lose(current) }
    advance()
    return name
  }

  private func name(
    _ what: String, separator: UInt8, isForgotten: Bool
  ) -> Name? {
    guard current.kind == .word, !isForgotten else {
      errors.noteMissingName()
      let isQuoted = current.kind == .string
      errors.expected(what, help: isQuoted ? "write the name without quotes" : nil)
      return nil
    }
    let token = current
    let name = Name(text: cursor.text(token), range: token.range)
    advance()
    if Self.reserved.contains(where: { cursor.isWord($0, token) }) {
      errors.lose(word: name.text)
      errors.report(
        .reservedName, "`\(name.text)` is a reserved word", name.range,
        help: "choose another name")
    } else if !isWellFormed(token, separator: separator) {
      let better = Self.wellFormed(name.text, separator: separator)
      errors.lose(word: name.text)
      errors.lose(word: better)
      errors.report(
        .badName, "`\(name.text)` can't be \(what)", name.range,
        help: (separator == UInt8(ascii: "_")
          ? "names of values and groups use lower-case letters, digits and `_`"
          : "names of steps, phases, parts and runbooks use lower-case letters, digits and `-`")
          + (better.isEmpty || !name.text.utf8.allSatisfy { $0 < 0x80 } ? "" : ": `\(better)`"))
    }
    return name
  }

  private func isWellFormed(_ token: Token, separator: UInt8) -> Bool {
    guard isLowerLetter(cursor.bytes[token.start]) else { return false }
    for offset in token.start..<token.end {
      let byte = cursor.bytes[offset]
      if !isLowerLetter(byte), !isDigit(byte), byte != separator { return false }
    }
    return true
  }

  private static func wellFormed(_ text: String, separator: UInt8) -> String {
    let separator = Character(UnicodeScalar(separator))
    let cleaned = text.lowercased().map { character in
      character.isASCII && (character.isLetter || character.isNumber) ? character : separator
    }
    return String(cleaned.drop { !("a"..."z").contains($0) })
  }

  /// Help for a host name written in place of a group; nil if the text can't be a host name.
  static func help(forHost name: String) -> String? {
    let group = wellFormed(name, separator: UInt8(ascii: "_"))
    guard !group.isEmpty, !name.contains(where: { " \"\\$".contains($0) }) else { return nil }
    return "for a single host, declare `hosts \(group) is \"\(name)\"` and write `\(group)` here"
  }
}
