import RunbookCore
import RunbookLanguage

/// The values of a `.env` file, in the order of its lines.
///
/// A value is what python-dotenv reads. The same files are also written for `sh`, so a value is refused if its author may have
/// meant what `sh` makes of it instead. Nobody means that `a&b` starts a job, that `pa$word` loses its end to an unset variable,
/// or that `DOMAIN\user` loses its backslash, so those stay as they are written.
struct EnvironmentValues {
  struct Refusal: Error {
    /// Follows the name and the line.
    let reason: String
    var remedy: String = "put the value in single quotes, which keep it as it is written"

    static let commands: Refusal = Refusal(
      reason: "is part of several commands or assignments for sh",
      remedy: "give each assignment a line of its own, and put its value in single quotes")
    static let reference: Refusal = Refusal(
      reason: "refers to a variable or a command",
      remedy: "write the value itself, in single quotes")
    static let backslash: Refusal = Refusal(
      reason: "has a backslash that sh and python-dotenv read differently",
      remedy: #"write a line break as it is, a backslash as `\\` in double quotes, "#
        + "and a `$` without a backslash in single quotes")
  }

  private let environment: ((String) -> String?)?
  private var earlier: [String: Result<String, Refusal>] = [:]
  private var budget: Int = Limits.dotenvExpansionBytes

  init(environment: ((String) -> String?)?) { self.environment = environment }

  /// - Parameters:
  ///   - written: the value with its quotes, or else the rest of its line.
  ///   - sign: the `=` with the spaces around it.
  mutating func assign(_ written: Substring, to name: String, after sign: Substring, isQuoted: Bool)
    -> Result<String, Refusal>
  {
    let value: Result<String, Refusal>
    do throws(Refusal) {
      if let text = Self.plain(written, isQuoted: isQuoted) {
        value = .success(text)
      } else if !isQuoted {
        value = .success(try bare(written, after: sign))
      } else if written.utf8.first == UInt8(ascii: "'") {
        value = .success(try singleQuoted(written))
      } else {
        value = .success(try expanded(Self.inner(written), isQuoted: true))
      }
    } catch {
      value = .failure(error)
    }
    earlier[name] = value
    return value
  }

  /// Most values have no character with a meaning, and need none of the slow patterns below.
  private static func plain(_ written: Substring, isQuoted: Bool) -> String? {
    let text: Substring = isQuoted ? inner(written) : written
    let isPlain: Bool = text.utf8.allSatisfy { (byte: UInt8) -> Bool in
      if "\\'\"$`".utf8.contains(byte) { return false }
      return isQuoted || byte > 0x20 && byte < 0x7F && !"#;~".utf8.contains(byte)
    }
    return isPlain ? String(text) : nil
  }

  private mutating func bare(_ written: Substring, after sign: Substring) throws(Refusal) -> String
  {
    if sign.last != "=", written.hasPrefix("#") {
      // An input may be empty, but in place of a secret a comment is a reminder to fill it in.
      if environment == nil, written.contains(/^#(?:\s|$)/) { return "" }
      if sign.first == "=" || written.contains(/^#(?:\s|$)/) {
        throw Refusal(reason: "has a comment in place of a value")
      }
    }
    var scalars: Substring.UnicodeScalarView =
      written[..<(written.firstRange(of: /\s#/)?.lowerBound ?? written.endIndex)].unicodeScalars
    while scalars.last.map(SavedText.isInvisible) == true { scalars = scalars.dropLast() }
    let text: Substring = Substring(scalars)
    if text.contains(/^["']/) {
      throw Refusal(
        reason: "has quotes that don't enclose it",
        remedy: "put one pair of quotes around the value")
    }
    if WrittenValue.hasTypographicQuotes(String(text)) {
      throw Refusal(reason: "has typographic quotes", remedy: "use plain ones")
    }
    // With a space beside the `=`, a shell assigns nothing.
    if sign == "=", let refusal = Self.otherMeaning(inShell: text, of: written) { throw refusal }
    return try expanded(text, isQuoted: false)
  }

  /// - Parameter written: the text with its comment.
  private static func otherMeaning(inShell text: Substring, of written: Substring) -> Refusal? {
    guard let word = written.prefixMatch(of: /(?:"[^"]*+"|'[^']*+'|[^\s;&|<>()"'])*+/)?.0 else {
      return nil
    }
    if word.contains(/\s#/) {
      return Refusal(reason: "has a `#` that only python-dotenv takes for a comment")
    }
    let rest: Substring = text[min(word.endIndex, text.endIndex)...]
    if rest.contains(/^[\s;]++(?:$|#|[A-Za-z_]\w*=|(?:export|unset)\s)/) { return .commands }
    // More words are a command, and a list or JSON is meant with its quotes.
    guard rest.isEmpty, !word.contains(/^[\[{]/) else { return nil }
    if word.contains(/["']/) { return Refusal(reason: "has quotes that only sh would remove") }
    return word.contains(/(?:^|:)~(?:\/|$)/)
      ? Refusal(
        reason: "has a `~` that only sh would expand",
        remedy: "write the full path, or put the value in single quotes") : nil
  }

  private func singleQuoted(_ written: Substring) throws(Refusal) -> String {
    let pieces: Regex<(Substring, Substring?)> = #/'([^']*+)'|\\'|"'"/#.matchingSemantics(
      .unicodeScalar)
    if written.contains(#"\\"#) { throw .backslash }
    // python-dotenv expands even here. Where it would find nothing, the text is evidently meant.
    for match in written.matches(of: /\$\{(\w+)(:-[^}]*+)?\}/) where environment != nil {
      guard match.2 != nil || variable(String(match.1)) != nil else { continue }
      throw Refusal(
        reason: "has a reference in single quotes, which only python-dotenv expands",
        remedy: "use double quotes to expand it, or keep the value in a file of its own")
    }
    guard written.replacing(pieces, with: "").isEmpty else {
      return String(Self.inner(written).replacing(#"\'"#, with: "'"))
    }
    return written.matches(of: pieces).map { String($0.1 ?? "'") }.joined()
  }

  private mutating func expanded(_ text: Substring, isQuoted: Bool) throws(Refusal) -> String {
    let special: Regex<Substring> = #/(?s)\\.?|\$\{[^}]*+\}|\$\(|`[^`]*+`|\$[A-Za-z_][A-Za-z0-9_]*/#
      .matchingSemantics(.unicodeScalar)
    var (result, done): (String, String.Index) = ("", text.startIndex)
    for match in text.matches(of: special) {
      result += text[done..<match.range.lowerBound]
      result += try meaning(of: match.0, isQuoted: isQuoted)
      done = match.range.upperBound
    }
    return result + text[done...]
  }

  private mutating func meaning(of piece: Substring, isQuoted: Bool) throws(Refusal) -> String {
    let tail: String = String(piece.unicodeScalars.dropFirst())
    if piece.utf8.first == UInt8(ascii: "\\") {
      if isQuoted, tail == "\\" || tail == "\"" { return tail }
      let isText: Bool =
        isQuoted
        ? !"'$`\nabfnrtv".contains(tail) : tail.first.map { $0.isLetter || $0.isNumber } ?? false
      guard isText else { throw .backslash }
      return String(piece)
    }
    if piece.hasPrefix("${") { return try reference(piece) }
    guard piece.hasPrefix("$"), tail != "(", variable(tail) == nil,
      tail.wholeMatch(of: /[A-Z][A-Z0-9_]+/) == nil
    else { throw .reference }
    return String(piece)
  }

  /// The value of `${NAME}` or `${NAME:-text}`.
  private mutating func reference(_ piece: Substring) throws(Refusal) -> String {
    guard environment != nil,
      let match = piece.wholeMatch(of: #/\$\{([A-Za-z_]\w*)(?::-([^$`'"\\~]*))?\}/#)
    else { throw .reference }
    let fallback: String? = match.2.map(String.init)
    guard let found = variable(String(match.1)) ?? fallback.map({ .success($0) }) else {
      throw Refusal(
        reason: "refers to an unset variable", remedy: "set it, or write the reference as ${NAME:-}"
      )
    }
    guard case .success(let value) = found else {
      throw Refusal(reason: "refers to a value that is refused", remedy: "correct that value")
    }
    if value.isEmpty, fallback?.isEmpty == false {
      throw Refusal(
        reason: "refers to an empty variable, which only sh replaces by its default",
        remedy: "give that variable a value, or remove it")
    }
    budget -= value.utf8.count
    guard budget >= 0 else {
      throw Refusal(
        reason: "expands to more than \(Limits.dotenvExpansionBytes >> 20) MiB",
        remedy: "use fewer references")
    }
    return value
  }

  private func variable(_ name: String) -> Result<String, Refusal>? {
    earlier[name] ?? environment?(name).map { .success($0) }
  }

  private static func inner(_ quoted: Substring) -> Substring {
    Substring(quoted.unicodeScalars.dropFirst().dropLast())
  }
}
