import RunbookCore
import RunbookLanguage

/// The file of `--input @FILE`: a JSON object, or flat YAML, TOML or `.env`.
///
/// Nothing is expanded, and what their usual readers would read differently is refused. No message quotes a value.
package struct InputFile {
  private struct Line {
    let number: Int
    let text: String
  }

  private var written: [String: (value: WrittenValue, place: String)] = [:]
  private let path: String

  package init(_ file: SourceFile) throws(CommandError) {
    path = file.name
    let bytes = try file.decoded().bytes
    guard bytes.count <= Limits.inputFileBytes, !bytes.contains(0),
      let text = String(validating: bytes, as: UTF8.self)
    else {
      throw problem("it is not text, or is larger than \(Limits.inputFileBytes >> 20) MiB")
    }
    let lines: [Line] = zip(1..., text.pieces(between: "\n"))
      .map { Line(number: $0, text: SavedText.trimmed($1)) }
      .filter { !$0.text.isEmpty && !$0.text.hasPrefix("#") }
    if SavedText.trimmed(text).hasPrefix("{") {
      try read(json: bytes)
    } else if isYAML(lines) {
      try read(yaml: text)
    } else {
      try read(lines: lines)
    }
    // A failed `<(command)` must not start a run with the defaults.
    if written.isEmpty { throw problem("it has no inputs") }
  }

  /// The values as `--input NAME=VALUE` would give them to these inputs.
  package func values(for inputs: [InputDeclaration]) throws(CommandError) -> [String: String] {
    var values: [String: String] = [:]
    for (name, (value, place)) in written.sorted(by: { $0.key < $1.key }) {
      do {
        values[name] = try value.text(for: inputs.first { $0.name == name }?.type)
      } catch {
        throw problem("`\(name)`\(place) \(error.reason)")
      }
    }
    return values
  }

  private mutating func read(json bytes: [UInt8]) throws(CommandError) {
    let root: JSON
    do {
      root = try JSONReader.parse(bytes)
    } catch {
      let cause: String? = (error as? JSONSyntaxError).map { error in
        ": \(error.reason) in line \(bytes.prefix(error.offset).count { $0 == 0x0A } + 1)"
      }
      throw problem("it is not valid JSON" + (cause ?? ""))
    }
    guard case .object(let members) = root else { return }
    for member in members {
      try set(member.key, in: nil) { () throws(WrittenValue.Refusal) in
        try WrittenValue(member.value)
      }
    }
  }

  /// The first line tells, since a pipe has no extension.
  private func isYAML(_ lines: [Line]) -> Bool {
    lines.first?.text.contains(/^(?:---|%YAML|["']?[-.\w]+["']?[ \t]*:)/) ?? false
  }

  private mutating func read(yaml text: String) throws(CommandError) {
    // Text that was copied from a page has no-break spaces, which YAML does not take for spaces. Nor does it allow a tab
    // on an empty line or before a comment.
    let plain: String = text.replacing(/(?m)^\h*(?:-|\w+:)?\h*/) {
      $0.0.replacing("\u{A0}", with: " ")
    }
    .replacing(/(?m)^\t\h*(?=#|$)/, with: "")
    let entries: [FlatYAML.Entry]
    do {
      entries = try FlatYAML(Array(plain.utf8)).entries
    } catch {
      throw problem(error.reason)
    }
    for entry in entries {
      try set(entry.name, in: entry.line) { () throws(WrittenValue.Refusal) in
        try WrittenValue(entry.value)
      }
    }
  }

  private mutating func read(lines: [Line]) throws(CommandError) {
    var rest: ArraySlice<Line> = lines[...]
    let names: Set<String> = Set(rest.compactMap { assignment(in: $0.text)?.name.lowercased() })
    while let line = rest.popFirst() {
      guard let (name, syntax, start) = assignment(in: line.text) else {
        throw problem("line \(line.number) " + Self.flaw(of: line.text))
      }
      let text: String = syntax == .dotenv ? start : Self.continued(start, by: &rest)
      try set(name, in: line.number) { () throws(WrittenValue.Refusal) in
        try WrittenValue(text, syntax, names: names)
      }
    }
  }

  /// The value is empty if only a comment follows.
  private func assignment(in line: String) -> (
    name: String, syntax: WrittenValue.Syntax, value: String
  )? {
    guard
      let match = line.prefixMatch(of: /(?:export[ \t]+)?(\w+|"\w+"|'\w+')([ \t]*)=/)
    else {
      return nil
    }
    let (value, file): (Substring, String) = (line[match.range.upperBound...], path.lowercased())
    let syntax: WrittenValue.Syntax =
      if file.hasSuffix(".toml") {
        .toml
      } else {
        match.2.isEmpty || file.hasSuffix(".env") ? .dotenv : .spaced
      }
    return (
      String(match.1.filter { $0 != "\"" && $0 != "'" }), syntax,
      value.contains(syntax == .spaced ? /^[ \t]+#(?:\s|$)/ : /^[ \t]+#/)
        ? "" : SavedText.trimmed(String(value))
    )
  }

  /// With the further lines of a list in brackets.
  private static func continued(_ start: String, by rest: inout ArraySlice<Line>) -> String {
    guard start.hasPrefix("["), WrittenValue.split(start) == nil,
      let last = rest.prefix(while: { !$0.text.contains(/^\w+[ \t]*(?:=|: )/) })
        .firstIndex(where: { $0.text.contains("]") && WrittenValue.split("[" + $0.text) != nil })
    else { return start }
    defer { rest = rest[(last + 1)...] }
    return ([start] + rest[...last].map(\.text)).joined(separator: "\n")
  }

  private static func flaw(of line: String) -> String {
    if line.hasPrefix("[") { return "begins a section; inputs stand at the top level" }
    if line.contains(/^\w+:/) { return "has a `:` where the lines before it have `=`" }
    if line.contains(/^\w+[-.][-.\w]+[ \t]*[=:]/) {
      return "has `-` or `.` in its name; the names of inputs use `_`"
    }
    return "sets no input; a value must be on the line of its name"
  }

  /// The names of inputs are in lower case, and those of a `.env` file seldom are.
  private mutating func set(
    _ name: String, in line: Int?, to value: () throws(WrittenValue.Refusal) -> WrittenValue
  ) throws(CommandError) {
    let place: String = line.map { " in line \($0)" } ?? ""
    if written[name.lowercased()] != nil { throw problem("`\(name)`\(place) is given twice") }
    do {
      written[name.lowercased()] = (try value(), place)
    } catch {
      throw problem("`\(name)`\(place) \(error.reason)")
    }
  }

  private func problem(_ reason: String) -> CommandError {
    .usage(
      "--input @\(path): \(reason)",
      help: "write a JSON object, YAML, or one `name=value` per line, without templates")
  }
}
