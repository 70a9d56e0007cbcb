import RunbookCore
import RunbookLanguage

/// The file of `--input @FILE`: a JSON object, or a `name=value` or `name: value` on each line.
///
/// Nothing is expanded, and what Ansible would read differently is refused. No message quotes the file.
package struct InputFile {
  package private(set) var values: [String: String] = [:]
  private let path: String

  package init(_ file: SourceFile) throws(CommandError) {
    path = file.name
    let bytes = file.normalized.bytes
    guard bytes.count <= Limits.inputFileBytes, !bytes.contains(0),
      let text = String(validating: bytes, as: UTF8.self)
    else {
      throw problem("it is not text, or is larger than \(Limits.inputFileBytes >> 20) MiB")
    }
    if SavedText.trimmed(text).hasPrefix("{") {
      guard case .object(let members)? = try? JSONReader.parse(bytes) else {
        throw problem("it is not valid JSON")
      }
      for member in members { try set(member.key, to: Self.text(of: member.value)) }
    } else {
      try read(lines: text.pieces(between: "\n"))
    }
    // A failed `<(command)` must not start a run with the defaults.
    if values.isEmpty { throw problem("it has no inputs") }
  }

  private mutating func read(lines: [String]) throws(CommandError) {
    var rest = zip(1..., lines).map { (number: $0, text: SavedText.trimmed($1)) }
      .filter {
        !$0.text.isEmpty && !$0.text.hasPrefix("#") && $0.text != "---" && $0.text != "..."
      }[...]
    var indentations: Set<Int> = []
    while let (number, line) = rest.popFirst() {
      guard let match = line.prefixMatch(of: /(?:export +)?(\w+)[ \t]*(=|:(?:[ \t]|$))/) else {
        throw problem("line \(number) sets no input")
      }
      let (name, written) = (
        String(match.1), SavedText.trimmed(String(line[match.range.upperBound...]))
      )
      let isYAML = match.2 != "="
      if isYAML { indentations.insert(lines[number - 1].prefix(while: \.isWhitespace).count) }
      if indentations.count > 1 { throw problem("line \(number) is nested") }
      guard isYAML, written.isEmpty || written.hasPrefix("#") else {
        try set(name, to: Self.value(written, isYAML: isYAML))
        continue
      }
      let items = rest.prefix { $0.text.hasPrefix("- ") }.map { String($0.text.dropFirst(2)) }
      rest.removeFirst(items.count)
      try set(name, to: items.isEmpty ? nil : Self.list(items))
    }
  }

  private mutating func set(_ name: String, to value: String?) throws(CommandError) {
    guard let value, !value.contains("{{") else {
      throw problem("`\(name)` is not a plain value or a list of them")
    }
    if values.updateValue(value, forKey: name) != nil { throw problem("`\(name)` is given twice") }
  }

  private static func value(_ written: String, isYAML: Bool) -> String? {
    guard isYAML, written.hasPrefix("[") else { return scalar(written, isYAML: isYAML) }
    guard let inner = written.wholeMatch(of: /\[([^\[\]]*)\](?:\s+#.*)?/)?.1 else { return nil }
    return list(inner.pieces(between: ",").filter { !SavedText.trimmed($0).isEmpty })
  }

  private static func list(_ written: [String]) -> String? {
    let items = written.compactMap { scalar(SavedText.trimmed($0), isYAML: true) }
    return items.count == written.count ? ListText.input(for: items) : nil
  }

  private static func scalar(_ written: String, isYAML: Bool) -> String? {
    if let quoted = written.wholeMatch(of: /("(?:[^"\\]|\\.)*+")(?:\s+#.*)?/)?.1 {
      guard isYAML else {
        return String(quoted.dropFirst().dropLast().replacing(/\\([\\"$`])/) { $0.1 })
      }
      return (try? JSONReader.parse(Array(quoted.utf8)))?.text
    }
    if let quoted = written.wholeMatch(of: /'((?:[^']|'')*+)'(?:\s+#.*)?/)?.1 {
      return String(quoted).replacing("''", with: isYAML ? "'" : "")
    }
    let bare = SavedText.trimmed(
      String(written[..<(written.firstRange(of: /[ \t]#/)?.lowerBound ?? written.endIndex)]))
    if bare.first.map((isYAML ? "\"'|>&*!{[#" : "\"'").contains) == true { return nil }
    return isYAML && (bare.contains(": ") || ["null", "~"].contains(bare.lowercased())) ? nil : bare
  }

  private static func text(of value: JSON) -> String? {
    guard let elements = value.elements else { return value.text }
    let items = elements.compactMap(\.text)
    return items.count == elements.count ? ListText.input(for: items) : nil
  }

  private func problem(_ reason: String) -> CommandError {
    .usage(
      "--input @\(path): \(reason)",
      help: "write a JSON object, or one `name=value` or `name: value` per line, without templates")
  }
}
