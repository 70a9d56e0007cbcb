import RunbookCore
import RunbookLanguage
import RunbookSystem

/// The file of `--input @FILE`: a JSON object, or flat YAML, TOML or `.env`.
///
/// Nothing is expanded, and what their usual readers would read differently is refused. No message quotes a value.
package struct InputFile {
  private var written: [String: (value: WrittenValue, place: String)] = [:]
  private let path: String

  package init(_ file: SourceFile) throws(CommandError) {
    path = file.name
    let bytes = try file.decoded().bytes
    guard bytes.count <= Limits.inputFileBytes else {
      throw problem("it is larger than \(Limits.inputFileBytes >> 20) MiB")
    }
    let text: String = String(decoding: bytes, as: UTF8.self)
    // The first line tells the format, since a pipe has no extension.
    let first: String =
      text.pieces(between: "\n").lazy.map(SavedText.trimmed)
      .first { !$0.isEmpty && !$0.hasPrefix("#") } ?? ""
    if first.hasPrefix("{") {
      try read(json: bytes)
    } else if first.contains(/^(?:---|%YAML|["']?[-.\w]+["']?[ \t]*:)/) {
      try read(yaml: text)
    } else if let document = try toml(text, beginning: first) {
      try read(document.entries)
    } else {
      try read(EnvironmentFile(text, environment: nil))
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
    try read(entries)
  }

  /// A file without an extension is TOML if it is written as such, unless a `\` or a `#` could mean something else in `.env`.
  private func toml(_ text: String, beginning first: String) throws(CommandError) -> FlatTOML? {
    guard path.lowercased().hasSuffix(".toml") else {
      let mayBeTOML: Bool =
        !Path.name(of: path).contains(".") && first.contains(/^\S+\h+=/)
        && !text.contains(/\\|[^\s#]#/)
      return mayBeTOML ? try? FlatTOML(text) : nil
    }
    do {
      return try FlatTOML(text)
    } catch {
      throw problem(error.reason)
    }
  }

  private mutating func read(_ entries: [FlatYAML.Entry]) throws(CommandError) {
    for entry in entries {
      try set(entry.name, in: entry.line) { () throws(WrittenValue.Refusal) in
        try WrittenValue(entry.value)
      }
    }
  }

  private mutating func read(_ file: EnvironmentFile) throws(CommandError) {
    for entry in file.entries {
      guard let name = entry.name, name.wholeMatch(of: /\w+/) != nil else {
        throw problem("line \(entry.line) " + Self.flaw(of: entry.text))
      }
      switch entry.value {
      case .success(let text):
        try set(name, in: entry.line) { () throws(WrittenValue.Refusal) in
          try entry.isQuoted ? WrittenValue(JSON.string(text)) : WrittenValue(bare: text)
        }
      case .failure(let refusal):
        throw .usage(
          "--input @\(path): `\(name)` in line \(entry.line) \(refusal.reason)",
          help: refusal.remedy)
      }
    }
  }

  /// Why a line among `name=value` lines sets no input.
  static func flaw(of line: Substring) -> String {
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
