import RunbookLanguage

/// A `.env` file of secrets or of inputs, divided into assignments as python-dotenv divides it.
///
/// Nothing in it is executed, and no message contains any part of a value.
package struct EnvironmentFile {
  package enum Lookup: Equatable, Sendable {
    case missing
    case value(String)
    case refused(String, remedy: String)
  }

  struct Entry {
    let line: Int
    /// The entry's first line, as it is written.
    let text: Substring
    /// Nil for a line that is no assignment.
    var name: String?
    var isQuoted: Bool = false
    var value: Result<String, EnvironmentValues.Refusal> = .failure(.commands)
  }

  private(set) var entries: [Entry] = []

  /// - Parameter environment: the variables outside the file. Nil refuses every `${NAME}`.
  init(_ text: String, environment: ((String) -> String?)?) {
    let start: Regex<(Substring, Substring, Substring)> =
      /(?:(?:export|readonly)\h+)?([^=#\s]++)(\h*=\h*)/.matchingSemantics(.unicodeScalar)
    // The first form is how a shell writes a `'` between single quotes, and the second is how python-dotenv does.
    let quoted: Regex<Substring> =
      #/(?s)'[^']*+'(?:(?:\\'|"'")++(?:'[^']*+')?)*+(?![^\s;])|'(?:\\'|[^'])*+'|"(?:\\.|[^"\\])*+"/#
      .matchingSemantics(.unicodeScalar)
    var values: EnvironmentValues = EnvironmentValues(environment: environment)
    var (rest, line): (Substring, Int) = (text[...], 1)
    while !rest.isEmpty {
      rest = Substring(rest.unicodeScalars.drop { $0 != "\n" && SavedText.isInvisible($0) })
      var entry: Entry = Entry(line: line, text: Self.firstLine(of: rest))
      var end: String.Index = entry.text.endIndex
      if let match = entry.text.prefixMatch(of: start) {
        let name: String = String(match.1.filter { $0 != "'" && $0 != "\"" })
        var written: Substring = entry.text[match.range.upperBound...]
        if let quotes = rest[match.range.upperBound...].prefixMatch(of: quoted)?.0,
          case let tail = Self.firstLine(of: rest[quotes.endIndex...]),
          Self.endsAValue(tail, after: match.2)
        {
          (written, end, entry.isQuoted) = (quotes, tail.endIndex, true)
        }
        entry.name = name
        entry.value = values.assign(written, to: name, after: match.2, isQuoted: entry.isQuoted)
      }
      if !entry.text.isEmpty, entry.text.utf8.first != UInt8(ascii: "#") { entries.append(entry) }
      line += 1 + rest[..<end].utf8.count { $0 == 0x0A }
      rest = Substring(rest[end...].unicodeScalars.dropFirst())
    }
  }

  /// The last value of a key. Other lines may have mistakes, but an outdated value never replaces a refused one.
  package static func lookUp(
    _ key: String, in bytes: [UInt8], environment: @escaping (String) -> String?
  ) -> Lookup {
    let file: SourceFile = SourceFile(name: "", bytes: bytes).normalized
    if let flaw = file.encodingFlaw {
      return .refused("line \(flaw.line) \(flaw.reason)", remedy: "save the file as UTF-8")
    }
    let entries: [Entry] = Self(
      String(decoding: file.bytes, as: UTF8.self), environment: environment
    )
    .entries
    guard let entry = entries.last(where: { $0.name == key || mayChange(key, $0) }) else {
      return .missing
    }
    switch entry.name == key ? entry.value : .failure(.commands) {
    case .success(let value): return .value(value)
    case .failure(let refusal):
      return .refused("\(key) in line \(entry.line) \(refusal.reason)", remedy: refusal.remedy)
    }
  }

  /// Whether a shell could set or unset the key in a line that is refused or is no assignment.
  private static func mayChange(_ key: String, _ entry: Entry) -> Bool {
    if case .success = entry.value { return entry.name == key + "+" }
    let words: [Substring] = entry.text.split { $0.isWhitespace || $0 == ";" }
    return words.contains { $0.hasPrefix(key + "=") || $0 == key && words.contains("unset") }
  }

  private static func firstLine(of text: Substring) -> Substring {
    Substring(text.unicodeScalars.prefix { $0 != "\n" })
  }

  /// Whether the text may follow a closing quote. A shell takes a `#` without a space before it for part of the value.
  private static func endsAValue(_ tail: Substring, after sign: Substring) -> Bool {
    let visible: String = SavedText.trimmed(String(tail))
    return visible.isEmpty || visible == ";" && sign == "="
      || visible.hasPrefix("#") && !tail.hasPrefix("#")
  }
}
