import RunbookCore

/// The variables that a POSIX shell sets when it sources a file, as far as that is known without
/// running anything.
struct ShellAssignments {
  private(set) var assignments: [String: EnvironmentFile.Assignment] = [:]
  private var cursor: ScalarCursor
  private let environment: (String) -> String?
  private var budget: Int = Limits.dotenvExpansionBytes
  /// Whether the current line consists of assignments with known values.
  private var isKnown: Bool = true

  init(_ text: String, environment: @escaping (String) -> String?) {
    cursor = ScalarCursor(text)
    self.environment = environment
    while cursor.peek != nil { readLine() }
  }

  /// The shell parses a whole line first, so an error after a `;` also affects what precedes it.
  private mutating func readLine() {
    isKnown = true
    var names: [String] = []
    repeat { names += readCommand() } while cursor.next() == ";"
    for name in names where !isKnown { assignments[name]?.value = nil }
  }

  /// Returns the names that the command assigns.
  private mutating func readCommand() -> [String] {
    var names: [String] = []
    var program: String?
    while let scalar = cursor.peek, !scalar.isOne(of: "\n;") {
      if cursor.take(" ") || cursor.take("\t") || cursor.take("\\\n") { continue }
      if scalar == "#" {
        cursor.take { $0 != "\n" }
        continue
      }
      let line = cursor.line
      let name = cursor.takeName()
      if !name.isEmpty, [nil, "export", "readonly"].contains(program), cursor.take("=") {
        let value = word()
        assignments[name] = .init(value: value, line: line)
        names.append(name)
        continue
      }
      let text = name + word()
      if program == "unset" { assignments[text] = .init(value: nil, line: line) }
      // Assignments before a command apply only to that command.
      if !names.isEmpty { isKnown = false }
      program = program ?? text
    }
    if names.isEmpty, program == nil, cursor.peek == ";" { isKnown = false }
    return names
  }

  private mutating func word() -> String {
    var text = ""
    var previous: Unicode.Scalar = ":"
    while let scalar = cursor.peek, !scalar.isOne(of: " \t\n;") {
      cursor.next()
      switch scalar {
      case "'":
        text += cursor.take { $0 != "'" }
        if !cursor.take("'") { isKnown = false }
      case "\"": text += doubleQuoted()
      case "\\": if !cursor.take("\n") { text.unicodeScalars.append(cursor.next() ?? scalar) }
      case "$": text += expansion()
      case "`", "&", "|", "<", ">", "(", ")": isKnown = false
      case "~" where previous == ":": isKnown = false
      default: text.unicodeScalars.append(scalar)
      }
      previous = scalar
    }
    return text
  }

  private mutating func doubleQuoted() -> String {
    var text = ""
    while let scalar = cursor.next() {
      switch scalar {
      case "\"": return text
      case "$": text += expansion()
      case "`": isKnown = false
      case "\\" where cursor.peek?.isOne(of: "$`\"\\\n") ?? false:
        if let escaped = cursor.next(), escaped != "\n" { text.unicodeScalars.append(escaped) }
      default: text.unicodeScalars.append(scalar)
      }
    }
    isKnown = false
    return text
  }

  /// Reads what follows a `$`: `NAME`, `{NAME}` or `{NAME:-text}`.
  private mutating func expansion() -> String {
    while cursor.take("\\\n") {}
    let isBraced = cursor.take("{")
    let name = cursor.takeName()
    if name.isEmpty {
      if isBraced || cursor.peek?.isOne(of: "(0123456789@*#?-$!") ?? false { isKnown = false }
      return "$"
    }
    var fallback = ""
    if isBraced {
      if cursor.take(":-") { fallback = cursor.take { !$0.isOne(of: "}$`'\"\\~") } }
      if !cursor.take("}") { isKnown = false }
    }
    let known: String? =
      if let own = assignments[name] { own.value } else { environment(name) ?? "" }
    budget -= known?.utf8.count ?? 0
    guard let known, budget >= 0 else {
      isKnown = false
      return ""
    }
    return known.isEmpty ? fallback : known
  }
}
